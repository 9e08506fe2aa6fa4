/** Votes once without a storage, while the server is away. It never closes its client. */
import { WebSocket } from 'ws';
import { createClient } from '../../../clients/client/client.ts';
import { appOptions, customVote } from './site-app.ts';

const [url = '', token, card] = process.argv.slice(2);
const client = createClient({ ...appOptions, url, accessToken: () => token, webSocketImpl: WebSocket });

/** A listener keeps no process alive, so only the client's own work can. */
const until = (holds: () => boolean) =>
  new Promise<void>((resolve) => client.status.subscribe(() => holds() && resolve()));

await client.synced();
console.log('synced');
await until(() => !client.status.get().isConnected);
await client.execute(customVote, { card });
console.log('queued');
await until(() => client.status.get().waiting === 0);
process.exit(0);
