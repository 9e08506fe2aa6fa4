/** Sinks at simulated replicas, and their events as JSON. */
import { documentValue } from '../../replica/crdt/document.ts';
import type { EventLimit, SinkEvent, SinkSelection } from '../../replica/events.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { jsonFromValue } from '../../replica/values/json.ts';
import { type SimulatedReplica, type SiteOptions, simulate } from './site.ts';

export const everything: EventLimit = { events: Number.POSITIVE_INFINITY, bytes: Number.POSITIVE_INFINITY };

export const mail: SinkSelection = { name: 'mail', collections: ['cars'], before: true, isPulled: false };

/** A site of two replicas that have declared a sink. */
export async function siteWith(selection: SinkSelection, options: SiteOptions) {
  const site = await simulate(options);
  for (const { replica } of [site.a, site.b]) await site.world.until(replica.events.declare([selection]));
  await site.settle();
  return site;
}

/** All events that a replica stores for a sink. */
export function storedAt({ replica: { events } }: SimulatedReplica, sink = 'mail'): readonly SinkEvent[] {
  const status = events.status(sink);
  return (status && events.read(sink, status.oldest, everything)) ?? [];
}

const json = (document: StoredDocument | undefined): string =>
  document ? JSON.stringify(jsonFromValue(documentValue(document.state))) : '-';

/** One line for each event: `id kind before after` of each change. */
export const linesOf = (events: readonly SinkEvent[]): readonly string[] =>
  events.map((event) =>
    event.kind === 'gap'
      ? `gap of ${event.missed}`
      : event.changes.map(({ id, kind, before, after }) => `${id} ${kind} ${json(before)} ${json(after)}`).join(', '),
  );

/** The ids of the changed documents, a line for each event. */
export const idsOf = (events: readonly SinkEvent[]): readonly string[] =>
  events.map((event) => (event.kind === 'gap' ? `gap of ${event.missed}` : event.changes.map(({ id }) => id).join()));
