/** A process that opens an embedded site, appends the transactions named by its arguments, and waits to be killed. */

import { batch, transactions } from '../../../replica/contracts/transactions.ts';
import { openDataFolder } from '../../../replica/lmdb/folder.ts';
import { turns } from '../../../replica/store/machine.ts';

const [path = '', origin = '', first = '', last = ''] = process.argv.slice(2);
const { log } = await openDataFolder({ turns, path, kind: 'EMBEDDED', namespace: 'test' });
const head = await log?.head();
if (log === undefined || head === undefined) throw new Error('no log');
await log.append(batch(...transactions(origin, Number(first), Number(last))), head, 'secret');
process.stdout.write('acknowledged\n');
setInterval(() => undefined, 1_000);
