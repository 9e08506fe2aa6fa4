/** Drops the hub's notes of the documents that have left a scope, once every spoke has long heard of that. */
import { expiryLimits } from '../../common/limits/jobs.ts';
import { siteLimits } from '../../common/limits/linked-sites.ts';
import type { Timers } from '../../replica/environment/timers.ts';
import { cursorOf } from '../../replica/query/pages/cursor.ts';
import { readPage } from '../../replica/query/pages/page.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { Replica } from '../../replica/replica.ts';
import { departuresCollection, notesIn } from '../../replica/sites/departures.ts';
import type { DocumentWriter } from '../../replica/transaction.ts';
import type { Links } from '../../resolvers/link-status.ts';
import { wait } from '../jobs/waiting.ts';

export interface DepartureSweepOptions {
  readonly replica: Pick<Replica, 'read' | 'begin' | 'commit' | 'turns'>;
  readonly links: Pick<Links, 'spokes'>;
  readonly timers: Timers;
}

/** The work of the lease `departures`. */
export async function sweepDepartures(options: DepartureSweepOptions, signal: AbortSignal): Promise<void> {
  while (await wait(options.timers, siteLimits.departureSweepMilliseconds, signal))
    await dropOldDepartures(options, signal);
}

export async function dropOldDepartures(options: DepartureSweepOptions, signal: AbortSignal): Promise<void> {
  const { replica, links, timers } = options;
  const longestLag = links.spokes().reduce((most, { lagSeconds }) => Math.max(most, lagSeconds * 1_000), 0);
  const before = timers.now() - longestLag - siteLimits.departureMilliseconds;
  for (let after: string | undefined; !signal.aborted;) {
    const records = await recordsAfter(replica, after);
    const last = records.at(-1);
    if (last === undefined) return;
    after = cursorOf(last, []);
    const transaction = replica.begin();
    try {
      transaction.request((writer) => {
        for (const { id } of records) dropNotes(writer, id, before);
        return [];
      });
      (await replica.commit(transaction)).again?.close();
    } finally {
      transaction.close();
    }
  }
}

async function recordsAfter(
  replica: DepartureSweepOptions['replica'],
  after: string | undefined,
): Promise<readonly StoredDocument[]> {
  using view = replica.read();
  const request = { collection: departuresCollection, filter: undefined, order: [], first: expiryLimits.batch, after };
  return (await replica.turns.inBackground(readPage(view, request))).documents;
}

function dropNotes(writer: DocumentWriter, id: string, before: number): void {
  const notes = notesIn(writer.get(departuresCollection, id)?.state);
  const kept = new Set(notes.filter(({ atMilliseconds }) => atMilliseconds >= before).map(({ key }) => key));
  const removals = notes
    .filter(({ key }) => !kept.has(key))
    .map(({ key }) => ({ kind: 'remove', path: [key] }) as const);
  if (kept.size === 0) writer.remove(departuresCollection, id);
  else if (removals.length > 0) writer.update(departuresCollection, id, removals, () => false);
}
