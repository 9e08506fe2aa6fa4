/** Votes once with the storage of a folder. Then it is killed, or it syncs and closes. */
import { WebSocket } from 'ws';
import { createClient } from '../../../clients/client/client.ts';
import { fileStorage } from '../../../clients/client/node.ts';
import { appOptions, customVote } from './site-app.ts';

const [folder = '', url = '', token, card, end] = process.argv.slice(2);
const storage = fileStorage(folder);
const client = createClient({ ...appOptions, url, accessToken: () => token, webSocketImpl: WebSocket, storage });
await client.execute(customVote, { card });
if (end === 'kill') process.kill(process.pid, 'SIGKILL');
await client.synced();
await client.close();
