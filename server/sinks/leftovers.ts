/**
 * The notes and dead letters of a sink go once the site has dropped the sink. Letters hold the values of
 * documents, and no command reaches those of a sink that the definitions lack.
 */
import { eventLimits } from '../../common/limits/sinks.ts';
import { wait } from '../jobs/waiting.ts';
import { SinkRecords, sinksWithRecords } from './records.ts';
import type { SinkOptions } from './sink.ts';

/** Looks at the start, and whenever the site has other sinks. Ends when the signal aborts; never rejects. */
export async function removeLeftovers(
  { replica, definitions, timers, logger }: Pick<SinkOptions, 'replica' | 'definitions' | 'timers' | 'logger'>,
  signal: AbortSignal,
): Promise<void> {
  const own = (definitions.sinks ?? []).map(({ name }) => name);
  let lookedWith: string | undefined;
  do {
    try {
      const kept = [...own, ...replica.events.sinks()];
      if (!replica.status.connected || kept.join() === lookedWith) continue;
      for (const sink of sinksWithRecords(replica))
        if (!kept.includes(sink)) await new SinkRecords(replica, sink).removeAll();
      lookedWith = kept.join();
    } catch (err) {
      if (!signal.aborted) logger.warn({ err }, 'the dead letters of a removed sink cannot be removed yet');
    }
  } while (await wait(timers, eventLimits.tidyMilliseconds, signal));
}
