/**
 * Live queries whose readers also see documents behind references.
 * L64. A document of the result is updated when a document changes that it shows by a reference, in the event of the same
 *      transaction.
 */
import type { GraphQLResolveInfo } from 'graphql';
import type { GuardedReplica } from '../../access/guarded-replica.ts';
import { afterEvent, type ReadFrom, watching } from '../../access/joined-live.ts';
import type { CollectionDefinition } from '../../definitions/definitions.ts';
import { type FieldReader, fieldReader } from '../../replica/query/filters/fields.ts';
import type { DocumentList } from '../../replica/query/live/document-list.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { LiveEvent, OpenLiveQuery } from '../../replica/replica.ts';
import type { Value } from '../../replica/values/value.ts';
import type { OpenLive } from '../live.ts';
import { isSelected, selectedFields } from '../selection.ts';

interface ShownReference {
  readonly read: FieldReader;
  /** The collection to which it leads. */
  readonly to: string;
}

/**
 * The references whose documents a client selects.
 * @param paths to the documents, below the root field
 */
export function shownReferences(
  { fields }: CollectionDefinition,
  info: GraphQLResolveInfo,
  paths: readonly (readonly string[])[],
): readonly ShownReference[] {
  const selected = new Set(paths.flatMap((path) => [...selectedFields(info, path)]));
  return Object.entries(fields).flatMap(([key, field]) =>
    field.kind === 'reference' && isSelected(selected, key, field) ? [{ read: fieldReader([key]), to: field.to }] : [],
  );
}

const documentsBehind = ({ to }: ShownReference, values: readonly string[]): ReadFrom => ({
  collection: to,
  filter: { kind: 'in', path: ['_id'], values },
});

/** A14. What to prepare before the live query is opened: the rules of these collections may need a search. */
export const sourcesOf = (references: readonly ShownReference[]): readonly ReadFrom[] =>
  references.map((reference) => documentsBehind(reference, []));

/** @returns a function that opens the live query, and reports changes of the shown documents, too */
export const withReferences = (
  replica: GuardedReplica,
  references: readonly ShownReference[],
  open: OpenLive,
): OpenLive =>
  references.length === 0 ? open : (next, ended) => new LiveWithReferences({ replica, references, open, next, ended });

/** Some documents behind a reference, and the last event of them that was taken into account. */
interface WatchedDocuments {
  readonly live: OpenLiveQuery;
  seen: LiveEvent;
}

/** Above so many live queries for one reference, one takes the place of all. */
const mostQueries = 16;

/** The documents to which a reference leads from the documents of a result. */
class WatchedReference {
  readonly #reference: ShownReference;
  readonly #open: (ids: readonly string[]) => OpenLiveQuery;
  #watched: WatchedDocuments[] = [];
  readonly #ids = new Set<string>();

  /** @param changed called if one of the documents changes */
  constructor(replica: GuardedReplica, reference: ShownReference, changed: () => void, ended: (error: Error) => void) {
    this.#reference = reference;
    this.#open = (ids) => replica.live(watching(documentsBehind(reference, ids)), changed, ended);
    // A14. This one finds nothing, but keeps what the rules have found until there are ids.
    this.#add([]);
  }

  /** The documents of a result that lead to one that changed since the last call. */
  *touched(result: DocumentList): Generator<StoredDocument> {
    const changed = new Set<Value | undefined>();
    for (const watched of this.#watched) {
      const event = watched.live.since(afterEvent(watched.seen));
      if (event === undefined) continue;
      watched.seen = event;
      const { inserted, updated, removed } = event.change;
      for (const { document } of [...inserted, ...updated]) changed.add(document.id);
      for (const { id } of removed) changed.add(id);
    }
    if (changed.size === 0) return;
    for (const document of result) if (changed.has(this.#reference.read(document))) yield document;
  }

  /** Call it after `touched`. @param written the documents of the result that are new, or changed */
  watch(written: Iterable<StoredDocument>, result: DocumentList): void {
    const added = this.#newIdsOf(written);
    if (added.length === 0) return;
    if (this.#watched.length < mostQueries) {
      this.#add(added);
      return;
    }
    const former = this.#watched;
    this.#watched = [];
    this.#ids.clear();
    this.#add(this.#newIdsOf(result));
    for (const { live } of former) live[Symbol.dispose]();
  }

  [Symbol.dispose](): void {
    for (const { live } of this.#watched) live[Symbol.dispose]();
  }

  #newIdsOf(documents: Iterable<StoredDocument>): readonly string[] {
    const added: string[] = [];
    for (const document of documents) {
      const id = this.#reference.read(document);
      if (typeof id !== 'string' || this.#ids.has(id)) continue;
      this.#ids.add(id);
      added.push(id);
    }
    return added;
  }

  #add(ids: readonly string[]): void {
    const live = this.#open(ids);
    this.#watched.push({ live, seen: live.first() });
  }
}

interface NumberedEvent extends LiveEvent {
  /** How many events there were before. */
  readonly number: number;
}

interface WithReferencesOptions {
  readonly replica: GuardedReplica;
  readonly references: readonly ShownReference[];
  readonly open: OpenLive;
  readonly next: (event: LiveEvent) => void;
  readonly ended: (error: Error) => void;
}

class LiveWithReferences implements OpenLiveQuery {
  readonly #live: OpenLiveQuery;
  readonly #references: readonly WatchedReference[];
  readonly #next: (event: LiveEvent) => void;
  #last: LiveEvent;
  #count = 0;
  /**
   * By `_id` in the result: the number of the last event in which a shown document of it had changed, or in which it came into the
   * result. A client that did not read may have it from before it left, with what it showed then.
   */
  readonly #changedIn = new Map<string, number>();

  constructor({ replica, references, open, next, ended }: WithReferencesOptions) {
    this.#next = next;
    const changed = () => this.#changed();
    // First, as it may be refused: nothing else must then stay open.
    this.#live = open(changed, ended);
    this.#last = this.#live.first();
    this.#references = references.map((reference) => new WatchedReference(replica, reference, changed, ended));
    this.#watch(this.#last);
  }

  /** What the documents behind references showed at the version of a token is not known: the event is the whole result. */
  first(): LiveEvent {
    return this.#numbered(this.#live.first());
  }

  since(missed: LiveEvent): LiveEvent | undefined {
    const number = 'number' in missed && typeof missed.number === 'number' ? missed.number : 0;
    const touched = new Set<string>();
    for (const [id, changedIn] of this.#changedIn) if (changedIn >= number) touched.add(id);
    return this.#withUpdated(this.#live.since(missed), missed.change.before, touched);
  }

  preferAsBase(): void {
    this.#live.preferAsBase();
  }

  [Symbol.dispose](): void {
    for (const reference of this.#references) reference[Symbol.dispose]();
    this.#live[Symbol.dispose]();
  }

  #changed(): void {
    const own = this.#live.since(afterEvent(this.#last));
    const touched = new Set<string>();
    const { after: result } = (own ?? this.#last).change;
    for (const reference of this.#references)
      for (const document of reference.touched(result)) touched.add(document.id);
    if (own !== undefined) this.#watch(own);
    const event = this.#withUpdated(own, this.#last.change.after, touched);
    if (event === undefined) return;
    for (const id of touched) this.#changedIn.set(id, this.#count);
    for (const { document } of event.change.inserted) this.#changedIn.set(document.id, this.#count);
    for (const { id } of event.change.removed) this.#changedIn.delete(id);
    this.#last = event;
    this.#count += 1;
    this.#next(event);
  }

  #watch({ change: { inserted, updated, after } }: LiveEvent): void {
    const written = [...inserted, ...updated].map(({ document }) => document);
    for (const reference of this.#references) reference.watch(written, after);
  }

  /** The event with more updated documents; undefined if nothing changed. */
  #withUpdated(
    event: LiveEvent | undefined,
    before: LiveEvent['change']['before'],
    touched: ReadonlySet<string>,
  ): LiveEvent | undefined {
    if (touched.size === 0) return event && this.#numbered(event);
    const present = this.#live.first();
    const { after } = present.change;
    const change = event?.change ?? { before, after, inserted: [], updated: [], removed: [], moved: [] };
    const known = new Set([...change.inserted, ...change.updated].map(({ document }) => document.id));
    const updated = [...change.updated];
    for (const [index, document] of [...after].entries())
      if (touched.has(document.id) && !known.has(document.id)) updated.push({ index, document });
    updated.sort((a, b) => a.index - b.index);
    const writes = { after: this.#last.writes.upTo, upTo: present.writes.upTo };
    const whole = event ?? { ...present, initial: false, writes };
    return this.#numbered({ ...whole, change: { ...change, updated } });
  }

  #numbered(event: LiveEvent): NumberedEvent {
    return { ...event, number: this.#count };
  }
}
