/** Decides what an undo writes: for each document, and then as far as definitions and references allow. */

import { authorOfJob } from '../../access/author.ts';
import { referenceAt } from '../../access/dependents.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { expiringPaths, expiryAt } from '../../definitions/expiry.ts';
import { refersTo } from '../../definitions/reference-paths.ts';
import { fieldLost } from '../../definitions/required.ts';
import { millisecondsOf } from '../../replica/crdt/clock.ts';
import { type DocumentName, keyOf } from '../../replica/crdt/delta.ts';
import { stampsInNode, valueAt } from '../../replica/crdt/document.ts';
import type { DocumentNode } from '../../replica/crdt/document-node.ts';
import { each, type Steps } from '../../replica/environment/turns.ts';
import {
  anyTombstoneOf,
  awaitsErasure,
  erasuresCollection,
  hubTombstonesCollection,
  statesOf,
  tombstonesCollection,
} from '../../replica/erasure/tombstones.ts';
import { cascadesJob } from '../../replica/hub-records/pending-cascades.ts';
import { matching } from '../../replica/query/plans/matching.ts';
import { asStored, type StoredDocument } from '../../replica/query/stored-document.ts';
import type { DocumentWriter } from '../../replica/transaction.ts';
import { leftToHub, withMoves } from '../../replica/undo/completed-moves.ts';
import { ConcurrentRemovals } from '../../replica/undo/concurrent-removals.ts';
import { DocumentUndo, type SkipReason } from '../../replica/undo/document-undo.ts';
import { Lineages } from '../../replica/undo/lineage.ts';
import { overlaps, type Path } from '../../replica/values/keypath.ts';
import type { DocumentVersion, Versions } from '../../replica/versions.ts';
import { type Link, linksIn, parentsFirst, referencesOf } from './links.ts';
import { serverWritesSince } from './server-writes.ts';
import { SinkReferences } from './sink-references.ts';

/** Documents in one step: a millisecond or two. */
export const undoneAtOnce = 32;

export class PlannedUndo extends DocumentUndo {
  /** The links that the whole undo would add, and take away. */
  gained: readonly Link[] = [];
  lost: readonly Link[] = [];
  /** The links by which `onRemove` ties this document to another that comes back, or that goes. */
  readonly causes = new Map<Link, PlannedUndo>();
  /** The links without which the document comes back. */
  readonly cleared = new Set<Link>();
  /** The links of sinks whose `onRemove` runs if the document goes. */
  readonly followers: { readonly referrer: DocumentName; readonly link: Link }[] = [];
  /** What follows if the document is skipped. */
  readonly ifSkipped: (() => void)[] = [];

  writes(path: Path = []): boolean {
    return this.changes.some((change) => overlaps(change.path, path));
  }
}

/** By key, documents that an undo would remove, each with the planned removals that take it. */
type Going = Map<string, { readonly name: DocumentName; readonly causes: PlannedUndo[] }>;

export class UndoPlan {
  readonly #writer: DocumentWriter;
  readonly #definitions: Definitions;
  readonly #versions: Versions;
  readonly #cascades: (collection: string) => boolean;
  readonly #hasErasures: boolean;
  readonly #byKey = new Map<string, PlannedUndo>();
  /** The documents that stay as they are. */
  readonly #left = new Set<PlannedUndo>();

  /** @param cascades whether the hub's cascade follows if the undo removes a document of a collection */
  constructor(
    writer: DocumentWriter,
    definitions: Definitions,
    versions: Versions,
    cascades: (collection: string) => boolean,
  ) {
    this.#cascades = cascades;
    this.#writer = writer;
    this.#definitions = definitions;
    this.#versions = versions;
    this.#hasErasures = [erasuresCollection, tombstonesCollection, hubTombstonesCollection].some(
      (name) => writer.count(name) > 0,
    );
  }

  /**
   * @param collection only its documents, and their dependents
   * @returns the documents, each after those to which it refers
   */
  *of(first: DocumentVersion, collection: string | undefined): Steps<readonly PlannedUndo[]> {
    const lineages = new Lineages(this.#versions);
    const [undone = first.undoes] = this.#versions.undosOf(first.transaction);
    // Two passes, as each reads its own part of the history's index, which remembers only its last leaf.
    const versions: DocumentVersion[] = [];
    yield* each(this.#versions.ofTransaction(first.transaction) ?? [], (one) => versions.push(one), undoneAtOnce);
    const concurrent = new ConcurrentRemovals(this.#versions);
    for (const logged of versions) {
      const present = this.#writer.stored(logged.collection, logged.id);
      const version = yield* withMoves(yield* concurrent.completed(logged, present), lineages);
      const undo = new PlannedUndo(version, present, serverWritesSince(version, this.#definitions));
      // The history still has a document whose erasure is requested, until its tombstone is in the log.
      if (this.#isErasedSince(version, undo)) continue;
      yield* undo.plan(lineages, undone === undefined);
      if (present && !this.#writer.decides(present, []))
        for (const path of leftToHub(version)) undo.skipped.push({ path, reason: 'UNCERTAIN' });
      this.#holdToDefinition(undo);
      if (this.#byKey.set(keyOf(version), undo).size % undoneAtOnce === 0) yield;
    }
    yield* each(this.#byKey.values(), (undo) => this.#link(undo), undoneAtOnce);
    const chosen = this.#chosen(collection);
    yield* each(chosen, (undo) => this.#needTargets(undo), undoneAtOnce);
    const removals = chosen.filter((undo) => undo.kind === 'removed' && undo.writes());
    yield* this.#keepReferred(removals, new SinkReferences(first, lineages, this.#definitions));
    yield* this.#keepTextEdits(removals);
    for (const undo of this.#left) yield* each(undo.ifSkipped, (follow) => follow(), undoneAtOnce);
    return chosen;
  }

  #holdToDefinition(undo: PlannedUndo): void {
    const { present, version } = undo;
    const restored = undo.merged ?? undo.before;
    const definition = this.#definitions.get(version.collection);
    if (definition === undefined || restored === undefined) return;
    for (const path of expiringPaths(definition))
      if (expiryAt(restored, path) <= millisecondsOf(this.#writer.time)) undo.skip(path, 'EXPIRED');
    for (const path of undo.kind === 'updated' ? (definition.required ?? []) : [])
      if (fieldLost([path], present, restored)) undo.skip(path, 'REQUIRED');
  }

  #link(undo: PlannedUndo): void {
    undo.gained = undo.merged
      ? linksIn(this.#definitions, undo.merged, undo.present)
      : linksIn(this.#definitions, undo.before, undo.after);
    undo.lost = linksIn(this.#definitions, undo.after, undo.before);
    const onRemove = undo.kind === 'updated' ? 'clear' : 'removeDependents';
    for (const kind of ['created', 'removed'])
      for (const link of kind === 'created' ? undo.gained : undo.lost) {
        const target = this.#byKey.get(keyOf(link));
        if (target?.kind === kind && link.reference.onRemove === onRemove) undo.causes.set(link, target);
      }
  }

  #chosen(collection: string | undefined): readonly PlannedUndo[] {
    const targetsOf = ({ gained, lost }: PlannedUndo) =>
      [...gained, ...lost].flatMap((link) => this.#byKey.get(keyOf(link)) ?? []);
    const causesOf = ({ causes }: PlannedUndo) => [...causes.values()];
    const chosen = new Set<PlannedUndo>();
    // In a cycle of references, `onRemove` decides the order.
    for (const undo of parentsFirst(parentsFirst([...this.#byKey.values()], targetsOf), causesOf)) {
      const isNamed = collection === undefined || undo.version.collection === collection;
      if (isNamed || causesOf(undo).some((cause) => chosen.has(cause))) chosen.add(undo);
      else undo.changes = [];
      if (!undo.writes()) this.#left.add(undo);
    }
    return [...chosen];
  }

  #skip(undo: PlannedUndo, path: Path, reason: SkipReason): void {
    undo.skip(undo.kind === 'updated' ? path : [], reason);
    if (!undo.writes()) this.#left.add(undo);
  }

  /** A restored document obeys the `onRemove` of each target that stays removed, so no reference dangles. */
  #needTargets(undo: PlannedUndo): void {
    for (const link of undo.gained) {
      const { onRemove, mustExist } = link.reference;
      if (!onRemove && !mustExist) continue;
      const giveUp = () => {
        if (undo.kind !== 'created' || onRemove !== 'clear') return this.#skip(undo, link.path, 'TARGET_MISSING');
        if (undo.writes()) undo.skipped.push({ path: link.path, reason: 'TARGET_MISSING' });
        undo.cleared.add(link);
      };
      const target = this.#byKey.get(keyOf(link));
      if (target?.kind === 'created' && target.writes()) target.ifSkipped.push(giveUp);
      // Another document may have the id by now.
      else if ((target?.kind === 'created' && target.skipped.length > 0) || this.#isGone(link, undo)) giveUp();
    }
    // A removal that is made again takes no dependents from a document that stays.
    for (const [link, cause] of undo.version.undoes ? undo.causes : [])
      if (cause.kind === 'removed' && cause.present)
        cause.ifSkipped.push(() => this.#skip(undo, link.path, 'WRITTEN_SINCE'));
  }

  /** A reference that led nowhere before the transaction comes back as it was. */
  #isGone(target: Link, undo: PlannedUndo): boolean {
    if (this.#isErasedSince(target, undo)) return true;
    if (this.#writer.stored(target.collection, target.id)) return false;
    const [newest] = this.#versions.removalsOf(target);
    return newest !== undefined && newest.number >= undo.version.firstNumber;
  }

  #isErasedSince(document: DocumentName, { before }: PlannedUndo): boolean {
    if (!this.#hasErasures) return false;
    const states = statesOf(this.#writer);
    if (awaitsErasure(states, document)) return true;
    const erased = anyTombstoneOf(states, document);
    if (!erased || before === undefined) return false;
    const [{ log, position }, touch] = [erased.arrival, before.state.lastStamp];
    return log === undefined || (log === touch.log ? position > touch.position : erased.time > touch.time);
  }

  /** The undo of a creation keeps the document if a person has referred to it since, or to a sink's dependent of it. */
  *#keepReferred(removals: readonly PlannedUndo[], ofSinks: SinkReferences): Steps<void> {
    const met = new Set<string>();
    let going: Going = new Map(removals.map((undo) => [keyOf(undo.version), { name: undo.version, causes: [undo] }]));
    while (going.size > 0) {
      const next: Going = new Map();
      for (const found of this.#referrersOf([...going.values()].map(({ name }) => name))) {
        for (const { referrer, link } of found)
          for (const cause of going.get(keyOf(link))?.causes ?? []) {
            const key = keyOf(referrer);
            const pair = JSON.stringify([cause.version.number, key]);
            if (met.has(pair) || !(yield* this.#follows(referrer, link, cause, ofSinks))) continue;
            cause.followers.push({ referrer, link });
            if (link.reference.onRemove === 'clear') continue;
            met.add(pair);
            if (!next.has(key)) next.set(key, { name: referrer, causes: [] });
            next.get(key)?.causes.push(cause);
          }
        yield;
      }
      going = next;
    }
  }

  /** In batches, the links that may lead to some documents. */
  *#referrersOf(targets: readonly DocumentName[]): Generator<readonly { referrer: StoredDocument; link: Link }[]> {
    for (const definition of this.#definitions.collections)
      for (const reference of referencesOf(definition)) {
        const ids = targets.flatMap(({ collection, id }) => (collection === reference.to ? id : []));
        // A reference with `onRemove` or `reverse` has an index. For any other, one scan serves all ids.
        const filters =
          reference.onRemove || reference.reverse || ids.length <= 1
            ? ids.map((id) => refersTo(reference.queried, id))
            : [undefined];
        const met = new Set<string>();
        const look = (referrer: StoredDocument) => {
          const links = met.has(referrer.id) ? [] : linksIn(this.#definitions, referrer);
          if (filters.length > 1) met.add(referrer.id);
          return links.filter((link) => link.reference === reference).map((link) => ({ referrer, link }));
        };
        for (const filter of filters)
          for (const documents of matching(this.#writer, definition.name, filter)) yield documents.flatMap(look);
      }
  }

  /** Keeps a removal from happening if a link is in its way. @returns whether the link's `onRemove` must run instead */
  *#follows(referrer: StoredDocument, link: Link, removal: PlannedUndo, ofSinks: SinkReferences): Steps<boolean> {
    const { onRemove, queried } = link.reference;
    if (!removal.writes() || !isSince(referenceAt(referrer, queried, link.id), removal)) return false;
    const own = this.#byKey.get(keyOf(referrer));
    const keep = () => this.#skip(removal, [], 'REFERRED_TO');
    if (own?.writes(link.path)) own.ifSkipped.push(keep);
    else if (yield* ofSinks.has(referrer, link)) return Boolean(onRemove);
    else if (!(onRemove && this.#cascades(link.collection) && this.#isBackFromCascade(referrer))) keep();
    return false;
  }

  /** Whether the last write to a document was the undo of a cascade. */
  #isBackFromCascade(document: DocumentName): boolean {
    const [newest] = this.#versions.ofDocument(document);
    const [undone] = (newest?.undoes && this.#versions.ofTransaction(newest.undoes)) || [];
    return undone?.author === authorOfJob(cascadesJob);
  }

  /** Keeps an update of a Yjs text if later updates follow it: they build on it, and would not show without it. */
  *#keepTextEdits(removals: readonly PlannedUndo[]): Steps<void> {
    const isContinued = new Map<string, boolean>();
    for (const undo of removals) {
      const [text, update] = ['text', 'update'].map((key) => undo.present && valueAt(undo.present.state, [key]));
      if (typeof text !== 'string' || typeof update !== 'string') continue;
      const { collection } = undo.version;
      const key = keyOf({ collection, id: text });
      const isLater = (other: StoredDocument) =>
        !this.#byKey.has(keyOf(other)) && isSince(asStored(other).state.root, undo);
      for (const others of isContinued.has(key) ? [] : matching(this.#writer, collection, refersTo(['text'], text))) {
        isContinued.set(key, isContinued.get(key) || others.some(isLater));
        yield;
      }
      if (isContinued.get(key)) this.#skip(undo, [], 'REFERRED_TO');
    }
  }
}

/** Whether a node has an entry that may be of the undone transaction, or later. */
function isSince(node: DocumentNode, { after }: PlannedUndo): boolean {
  const made = after?.state.lastStamp;
  return stampsInNode(node).some(({ log, position }) => !made || log !== made.log || position >= made.position);
}
