/** After a large import, the server has still to finish the indexes that it deferred. */
import { setTimeout as sleep } from 'node:timers/promises';
import * as z from 'zod';
import { count } from '../client/progress.ts';
import { RefusedError, type Server, UnusableServerError } from '../client/server.ts';

const askEveryMilliseconds = 100;
const lineEveryMilliseconds = 2_000;
/** Another import may keep indexes waiting, and a full disk may stop them. */
const patienceMilliseconds = 30_000;

/** Only the admin learns the number. */
const status = z.object({ replica: z.object({ unindexedCount: z.number() }) });

/** Settles once all indexes are whole, or have stopped advancing. The documents are written in any case. */
export async function awaitIndexes(server: Server, stopped: AbortSignal, say: (line: string) => void): Promise<void> {
  let least = Number.POSITIVE_INFINITY;
  let [advancedAt, saidAt] = [performance.now(), performance.now()];
  for (let left = await unindexed(server); left > 0 && !stopped.aborted; left = await unindexed(server)) {
    const now = performance.now();
    if (left < least) [least, advancedAt] = [left, now];
    if (now - advancedAt > patienceMilliseconds) return say('the server builds the rest of the indexes later');
    if (now - saidAt >= lineEveryMilliseconds) {
      saidAt = now;
      say(`building indexes: ${count(left)} documents left`);
    }
    await sleep(askEveryMilliseconds);
  }
}

/** 0 if the server does not tell. */
async function unindexed(server: Server): Promise<number> {
  try {
    return status.safeParse(await server.ask('{ replica { unindexedCount } }', {})).data?.replica.unindexedCount ?? 0;
  } catch (error) {
    if (error instanceof RefusedError || error instanceof UnusableServerError) return 0;
    throw error;
  }
}
