/** What a commit does about erased documents. docs/internals/erasure.md. */

import { DocumentNotFoundError } from '../../common/errors.ts';
import { limits } from '../../common/limits.ts';
import { namedAttachments } from '../crdt/attachments.ts';
import { millisecondsOf } from '../crdt/clock.ts';
import type { DocumentName, DocumentOperations, Numbers } from '../crdt/delta.ts';
import { documentExists, valueAt } from '../crdt/document.ts';
import { nodeAt } from '../crdt/node.ts';
import { pause } from '../environment/timers.ts';
import { each, type Steps } from '../environment/turns.ts';
import { assigning, type StateReader } from '../sites/records.ts';
import type { Prefix } from '../state/prefix/prefix.ts';
import type { ReplicaState } from '../state/state.ts';
import {
  erasedFilesCollection,
  erasuresCollection,
  hubTombstonesCollection,
  isWhole,
  type OwnersOf,
  type Tombstone,
  tombstoneAt,
  tombstoneId,
  tombstoneOf,
  tombstonesCollection,
} from '../tombstones.ts';
import { isSystemCollection } from '../values/collections.ts';
import type { ClientSight } from './client-sight.ts';
import type { PrivateView } from './private-view.ts';

type Written = readonly DocumentOperations[];

const notCreated =
  'it was erased before this client heard of that: to create it anew, reconnect and write it again, or use another id';

export class ErasedWrites {
  readonly #logged: Prefix;
  readonly #staged: StateReader;
  readonly #view: PrivateView;
  readonly #ownersOf: OwnersOf;
  /** The documents that have no erased owner. */
  readonly #harmless = new Set<string>();

  constructor(
    { prefix, staging }: Pick<ReplicaState, 'prefix' | 'staging'>,
    view: PrivateView,
    ownersOf: OwnersOf = () => [],
  ) {
    this.#logged = prefix;
    this.#staged = staging.pending;
    this.#view = view;
    this.#ownersOf = ownersOf;
  }

  /** X4. Postpones a run that creates a document that the job is about to erase. */
  *awaitErasures(written: Written): Steps<void> {
    for (const touched of written) {
      yield;
      const record = this.#isCreated(touched) && this.#logged.state(erasuresCollection, tombstoneId(touched));
      if (record && Number(valueAt(record, ['time'])) > (tombstoneOf(this.#logged, touched)?.time ?? 0))
        this.#view.postpone({ run: (timers) => pause(timers, limits.erasure.lookMilliseconds), end() {} });
    }
  }

  /**
   * X5. Leaves out what a client wrote to erased documents, and below them, before it heard of the erasure.
   * @throws {DocumentNotFoundError} without `erased`, so that the client keeps the values for its user
   */
  *withoutLate(written: Written, sight: ClientSight): Steps<Written> {
    const kept: DocumentOperations[] = [];
    const files = new Map<string, string>();
    for (const touched of written) {
      yield;
      const { collection, id } = touched;
      const own = isSystemCollection(collection) ? undefined : this.#unseen(touched, sight);
      if (own && this.#mayBeNew(touched, own, sight)) throw new DocumentNotFoundError(collection, id, notCreated);
      const erasure = (own ?? (yield* this.#unseenAbove(touched, sight)))?.erasure;
      if (erasure === undefined) {
        kept.push(touched);
        continue;
      }
      const state = this.#view.stored(collection, id)?.state;
      for (const file of state ? namedAttachments(state) : []) files.set(file, erasure);
      if (own) continue;
      // The client's next writes may depend on this document.
      const operations = assigning(Object.entries({ collection, id, erasure, time: this.#view.time }));
      kept.push({ collection, id, operations: [{ kind: 'remove', path: [], floors: [] }] });
      kept.push({ collection: tombstonesCollection, id: tombstoneId(touched), operations });
    }
    for (const [id, erasure] of files)
      kept.push({
        collection: erasedFilesCollection,
        id,
        operations: assigning(Object.entries({ erasure, isLate: true })),
      });
    return kept;
  }

  /** X10. Tells the hub which of its tombstones a write of this spoke has seen. */
  *withSeenTombstones(written: Written, observed: Numbers): Steps<Numbers> {
    const numbers = new Map(observed);
    yield* each(written, ({ collection, id }) => {
      const document = this.#view.stored(collection, id);
      // A remnant of an erased document consists of late writes that the hub has yet to drop.
      if (document && !isWhole(document.state)) return;
      for (const name of [{ collection, id }, ...(document ? this.#ownersOf(document) : [])]) {
        const dot = tombstoneOf(this.#logged, name, hubTombstonesCollection)?.dot;
        if (dot) numbers.set(dot.origin, Math.max(dot.number, numbers.get(dot.origin) ?? 0));
      }
    });
    return numbers;
  }

  #isCreated({ collection, id }: DocumentName): boolean {
    const view = this.#view;
    return (
      !documentExists(view.formerOf(collection, id)) &&
      !isWhole(this.#logged.state(collection, id)) &&
      view.stored(collection, id) !== undefined
    );
  }

  /** An upsert from after the erasure may edit a stale row, or mean a new document. Only its user knows. */
  #mayBeNew(name: DocumentName, tombstone: Tombstone, sight: ClientSight): boolean {
    const erasedAt = millisecondsOf((this.#requestOf(name) ?? tombstone).time);
    return this.#isCreated(name) && millisecondsOf(sight.earlierAt(this.#view.time).time) > erasedAt;
  }

  #requestOf(name: DocumentName) {
    return nodeAt(this.#logged.state(erasuresCollection, tombstoneId(name))?.root, ['time'])?.registers[0]?.stamp;
  }

  #unseen(name: DocumentName, sight: ClientSight): Tombstone | undefined {
    const { time } = sight.earlierAt(this.#view.time);
    const tombstone = tombstoneAt(this.#staged, name, time);
    if (tombstone === undefined) return undefined;
    // A token moves only with the client's rows, which may have lost the document before it got its tombstone.
    const request = this.#requestOf(name);
    const isAfter = millisecondsOf(time) >= millisecondsOf(tombstone.time);
    const removal = isAfter ? this.#logged.removed.get(name.collection, name.id) : undefined;
    const dots = [
      tombstone.arrival,
      request,
      removal && { log: this.#logged.head.log, position: removal.position, origin: '-', number: 1 },
    ];
    return dots.some((dot) => dot && sight.hasSeen(name.collection, dot, (request ?? tombstone).time))
      ? undefined
      : tombstone;
  }

  /** Follows the owners of a new document, also through other new documents. */
  *#unseenAbove(first: DocumentName, sight: ClientSight): Steps<Tombstone | undefined> {
    const reached = new Map([[tombstoneId(first), first]]);
    for (const [key, name] of reached) {
      const document = !this.#harmless.has(key) && this.#isCreated(name) && this.#view.stored(name.collection, name.id);
      for (const owner of document ? this.#ownersOf(document) : []) {
        const tombstone = this.#unseen(owner, sight);
        if (tombstone) return tombstone;
        reached.set(tombstoneId(owner), owner);
      }
      yield;
    }
    for (const key of reached.keys()) this.#harmless.add(key);
    return undefined;
  }
}
