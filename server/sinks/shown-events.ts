/**
 * Stored events as a sink's receiver gets them: with documents as own code sees them, as far as some rights allow.
 *
 * Under limited rights, a change is made of what these show of the document before and after. A document that comes
 * into sight is created, one that leaves it is removed, and a change of hidden fields is left out.
 */
import type { FormerParents } from '../../access/former-parents.ts';
import type { GuardedReader } from '../../access/guarded-reader.ts';
import type { CollectionDefinition, Definitions, FieldDefinition } from '../../definitions/definitions.ts';
import type { SinkDefinition } from '../../definitions/sinks.ts';
import { fieldAt } from '../../definitions/values.ts';
import { mapped, type Steps } from '../../replica/environment/turns.ts';
import type { EventChange, SinkEvent } from '../../replica/events.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { formatKeypath, readKeypath } from '../../replica/values/keypath.ts';
import { resolverDocument } from '../../resolvers/typed/resolver-documents.ts';

/** definitions/sink-language.ts describes these two for users. */
export interface ShownChange extends Pick<EventChange, 'collection' | 'id' | 'kind' | 'paths'> {
  readonly before?: object | null;
  readonly after: object | null;
  readonly valuesLeftOut?: true;
  readonly erased?: true;
}

export interface ShownEvent {
  readonly id: string;
  readonly time: string;
  readonly subject: string | null;
  readonly changes: readonly ShownChange[];
  readonly undoes?: string;
  readonly gap?: number;
}

export interface Sight {
  readonly sink: SinkDefinition;
  readonly definitions: Definitions;
  /** The present version, in which rules follow references. */
  readonly reader: GuardedReader;
  parentsAt(event: SinkEvent, change: EventChange): FormerParents;
  /** No rule can judge an erased document. The sink's own receiver may have a copy; a user must not learn its id. */
  readonly learnsAllErasures: boolean;
}

const changesAtOnce = 32;

/** The event may have no changes left. */
export function* shownEvent(
  event: SinkEvent,
  { sink, definitions, reader, parentsAt, learnsAllErasures }: Sight,
): Steps<ShownEvent> {
  const [id, time] = [event.id, new Date(event.time).toISOString()];
  if (event.kind === 'gap') return { id, time, subject: null, changes: [], gap: event.missed };
  const show = (stored: EventChange): readonly ShownChange[] => {
    const definition = definitions.get(stored.collection);
    if (definition === undefined || !sink.collections.includes(stored.collection)) return [];
    const seen =
      stored.isErased && learnsAllErasures ? stored : reader.seenChange(stored, event.time, parentsAt(event, stored));
    return seen === undefined ? [] : [shownChange({ ...stored, ...seen }, definition, sink.before)];
  };
  const changes = (yield* mapped(event.changes, show, changesAtOnce)).flat();
  return { id, time, subject: event.subject ?? null, changes, ...(event.undoes && { undoes: event.undoes }) };
}

/** Undefined if nothing is left of the event. @throws whatever the sink's filter throws */
export function filteredEvent(event: ShownEvent, { filter }: SinkDefinition): ShownEvent | undefined {
  if (event.gap !== undefined) return event;
  const keeps = (change: ShownChange) => {
    // A filter cannot judge a change without its values.
    const verdict = filter === undefined || change.valuesLeftOut === true || change.erased === true || filter(change);
    if (!(verdict instanceof Promise)) return Boolean(verdict);
    verdict.catch(() => undefined);
    throw new Error('the filter of a sink must not be async');
  };
  const changes = event.changes.filter(keeps);
  return changes.length === 0 ? undefined : { ...event, changes };
}

function shownChange(change: EventChange, definition: CollectionDefinition, hasBefore: boolean): ShownChange {
  const own = (document: StoredDocument | undefined) =>
    document === undefined ? null : resolverDocument({ definition, document }).toJSON();
  const { collection, id, kind } = change;
  return {
    collection,
    id,
    kind,
    paths: [...new Set(change.paths.map((text) => shownPath(text, definition)))],
    ...(hasBefore && { before: own(change.before) }),
    after: own(change.after),
    ...(change.valuesLeftOut && { valuesLeftOut: true }),
    ...(change.isErased && { erased: true }),
  };
}

/** With the present names of renamed fields. The members of a set have no keypaths of their own. */
export function shownPath(text: string, { fields }: CollectionDefinition): string {
  const shown: string[] = [];
  let field: FieldDefinition | undefined = { kind: 'map', fields };
  for (const key of readKeypath(text)) {
    if (field?.kind === 'map') field = fieldAt(field.fields, key);
    else if (field?.kind === 'mapOf') field = field.of;
    else if (field !== undefined && 'of' in field) break;
    else field = undefined;
    shown.push(field?.renamed ?? key);
  }
  return formatKeypath(shown);
}
