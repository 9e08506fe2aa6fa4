/** What a commit does about erased documents. */

import { DocumentNotFoundError } from '../../common/errors.ts';
import { erasureLimits } from '../../common/limits/erasure.ts';
import { namedAttachments } from '../crdt/attachments.ts';
import { millisecondsOf } from '../crdt/clock.ts';
import type { DocumentName, DocumentOperations, Numbers } from '../crdt/delta.ts';
import { documentExists } from '../crdt/document.ts';
import { nodeAt } from '../crdt/node.ts';
import { pause } from '../environment/timers.ts';
import { each, type Steps } from '../environment/turns.ts';
import {
  awaitsErasure,
  droppedWritesCollection,
  erasedFilesCollection,
  erasuresCollection,
  hubTombstonesCollection,
  isWhole,
  type OwnersOf,
  tombstoneAt,
  tombstoneId,
  tombstoneOf,
  tombstonesCollection,
} from '../erasure/tombstones.ts';
import { assigning, type StateReader } from '../sites/records.ts';
import type { Prefix } from '../state/prefix/prefix.ts';
import type { ReplicaState } from '../state/state.ts';
import { isSystemCollection } from '../values/collections.ts';
import type { ClientSight } from './client-sight.ts';
import type { PrivateView } from './private-view.ts';

type Written = readonly DocumentOperations[];

/** An erased document of whose erasure the client had not heard. */
interface UnseenErasure extends DocumentName {
  readonly erasure: string;
  readonly precedesWrite: boolean;
}

const notReferred =
  'it was erased before this client heard of that: dismiss this write, or create that document anew and write again';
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

  /** Postpones a run that creates a document that the job is about to erase. */
  *awaitErasures(written: Written): Steps<void> {
    for (const touched of written) {
      yield;
      if (this.#isCreated(touched) && awaitsErasure(this.#logged, touched))
        this.#view.postpone({ run: (timers) => pause(timers, erasureLimits.lookMilliseconds), end() {} });
    }
  }

  /**
   * X5. Leaves out what a client wrote to erased documents, and below them, before it heard of the erasure.
   * @throws {DocumentNotFoundError} if the write may mean a new document, or nothing of it is left
   */
  *withoutLate(written: Written, sight: ClientSight): Steps<Written> {
    const kept: DocumentOperations[] = [];
    const files = new Map<string, string>();
    const dropped = new Map<string, UnseenErasure>();
    for (const touched of written) {
      yield;
      const { collection, id } = touched;
      const own = isSystemCollection(collection) ? undefined : this.#unseen(touched, sight);
      const erased = own ?? (yield* this.#unseenAbove(touched, sight));
      if (erased === undefined) {
        kept.push(touched);
        continue;
      }
      sight.noteRead(erased.collection, erased.id);
      // A creation from after the erasure may concern a stale row, or a new document. Only its user knows.
      if (erased.precedesWrite && this.#isCreated(touched))
        throw new DocumentNotFoundError(erased.collection, erased.id, own ? notCreated : notReferred);
      const { erasure } = erased;
      const state = this.#view.stored(collection, id)?.state;
      if (state) dropped.set(tombstoneId(erased), erased);
      for (const file of state ? namedAttachments(state) : []) files.set(file, erasure);
      if (own) continue;
      // The client's next writes may depend on this document.
      const operations = assigning(Object.entries({ collection, id, erasure, time: this.#view.time }));
      kept.push({ collection, id, operations: [{ kind: 'remove', path: [], floors: [] }] });
      kept.push({ collection: tombstonesCollection, id: tombstoneId(touched), operations });
    }
    // A slow clock makes a new document look like a late write, so somebody must hear of each drop.
    const [first] = dropped.values();
    if (first && files.size === 0 && kept.every(({ collection }) => isSystemCollection(collection))) {
      const erased = first.precedesWrite ? undefined : 'whole write';
      throw new DocumentNotFoundError(first.collection, first.id, notCreated, undefined, erased);
    }
    for (const [key, { collection, id }] of dropped) {
      const operations = assigning(Object.entries({ collection, id, time: this.#view.time }));
      kept.push({ collection: droppedWritesCollection, id: key, operations });
    }
    for (const [id, erasure] of files)
      if (!documentExists(this.#staged.state(erasedFilesCollection, id)))
        kept.push({
          collection: erasedFilesCollection,
          id,
          operations: assigning(Object.entries({ erasure, isLate: true })),
        });
    return kept;
  }

  /** Tells the hub which of its tombstones a write of this spoke has seen. */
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

  #requestOf(name: DocumentName) {
    return nodeAt(this.#logged.state(erasuresCollection, tombstoneId(name))?.root, ['time'])?.registers[0]?.stamp;
  }

  #unseen(name: DocumentName, sight: ClientSight): UnseenErasure | undefined {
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
    const erasedAt = (request ?? tombstone).time;
    if (dots.some((dot) => dot && sight.hasSeenEnd(name, dot, erasedAt))) return undefined;
    return { ...name, erasure: tombstone.erasure, precedesWrite: millisecondsOf(erasedAt) < millisecondsOf(time) };
  }

  /** Follows the owners of a new document, also through other new documents. */
  *#unseenAbove(first: DocumentName, sight: ClientSight): Steps<UnseenErasure | undefined> {
    const reached = new Map([[tombstoneId(first), first]]);
    for (const [key, name] of reached) {
      const document = !this.#harmless.has(key) && this.#isCreated(name) && this.#view.stored(name.collection, name.id);
      for (const owner of document ? this.#ownersOf(document) : []) {
        const erased = this.#unseen(owner, sight);
        if (erased) return erased;
        reached.set(tombstoneId(owner), owner);
      }
      yield;
    }
    for (const key of reached.keys()) this.#harmless.add(key);
    return undefined;
  }
}
