/**
 * Stored events as a sink's receiver gets them: with documents as own code sees them, as far as some rights allow.
 *
 * Under limited rights, a change is made of what these show of the document before and after. A document that comes
 * into sight is created, one that leaves it is removed, and a change of hidden fields is left out.
 *
 * A user who pulls the events reads the past, so they get former values only under the rule `access.history` (H7).
 */
import type { FormerParents } from '../../access/former-parents.ts';
import type { GuardedReader } from '../../access/guarded-reader.ts';
import type { CollectionDefinition, Definitions, FieldDefinition } from '../../definitions/definitions.ts';
import type { SinkDefinition } from '../../definitions/sinks.ts';
import { fieldAt } from '../../definitions/values.ts';
import { documentValue } from '../../replica/crdt/document.ts';
import { mapped, type Steps } from '../../replica/environment/turns.ts';
import type { EventChange, SinkEvent } from '../../replica/events.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { formatKeypath, readKeypath } from '../../replica/values/keypath.ts';
import { equalValues } from '../../replica/values/value.ts';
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
  /** The sink's own receiver, or a user who pulls the events. The latter gets what the sink's filter keeps. */
  readonly shownTo: 'receiver' | 'user';
}

const changesAtOnce = 32;

/** The event may have no changes left. */
export function* shownEvent(event: SinkEvent, sight: Sight): Steps<ShownEvent> {
  const { sink, definitions, shownTo } = sight;
  const { id } = event;
  const time = new Date(event.time).toISOString();
  if (event.kind === 'gap') return { id, time, subject: null, changes: [], gap: event.missed };
  const changeFor = shownTo === 'user' ? changeForUser : changeForReceiver;
  const show = (stored: EventChange) => {
    const definition = definitions.get(stored.collection);
    if (definition === undefined || !sink.collections.includes(stored.collection)) return [];
    return changeFor(event, stored, definition, sight) ?? [];
  };
  const changes = (yield* mapped(event.changes, show, changesAtOnce)).flat();
  return { id, time, subject: event.subject ?? null, changes, ...(event.undoes && { undoes: event.undoes }) };
}

/** No rule can judge an erased document. The receiver may have a copy of it, so it learns of each erasure. */
function changeForReceiver(
  event: SinkEvent,
  stored: EventChange,
  definition: CollectionDefinition,
  { sink, reader, parentsAt }: Sight,
): ShownChange | undefined {
  const seen = stored.isErased ? stored : reader.seenChange(stored, event.time, parentsAt(event, stored));
  return seen && shownChange({ ...stored, ...seen }, definition, sink.before);
}

function changeForUser(
  event: SinkEvent,
  stored: EventChange,
  definition: CollectionDefinition,
  { sink, reader, parentsAt }: Sight,
): ShownChange | undefined {
  const parents = parentsAt(event, stored);
  const seen = reader.seenChange(stored, event.time, parents);
  const whole = seen && shownChange({ ...stored, ...seen }, definition, sink.before);
  if (whole === undefined || !isKept(whole, sink)) return undefined;
  const open = reader.sidesInHistory(stored, event.time, parents);
  const { before: _, ...withoutBefore } = whole;
  if (seen?.after && !open.after && !isPresent(seen.after, reader))
    return { ...withoutBefore, paths: [], ...(sink.before && { before: null }), after: null, valuesLeftOut: true };
  // A null would say that there was no document.
  return seen?.before && !open.before ? withoutBefore : whole;
}

function isPresent({ collection, id, state }: StoredDocument, reader: GuardedReader): boolean {
  const present = reader.get(collection, id);
  return present !== undefined && equalValues(documentValue(present.state), documentValue(state));
}

/** Undefined if nothing is left of the event. @throws whatever the sink's filter throws */
export function filteredEvent(event: ShownEvent, sink: SinkDefinition): ShownEvent | undefined {
  if (event.gap !== undefined) return event;
  const changes = event.changes.filter((change) => isKept(change, sink));
  return changes.length === 0 ? undefined : { ...event, changes };
}

function isKept(change: ShownChange, { filter }: SinkDefinition): boolean {
  // A filter cannot judge a change without its values.
  const verdict = filter === undefined || change.valuesLeftOut === true || change.erased === true || filter(change);
  if (!(verdict instanceof Promise)) return Boolean(verdict);
  verdict.catch(() => undefined);
  throw new Error('the filter of a sink must not be async');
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
