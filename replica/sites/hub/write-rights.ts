/**
 * S7. Decides whether a spoke had the right to write to a document when it did.
 *
 * A disconnected spoke may edit a document that has left its scope meanwhile. The hub accepts that if its notes show
 * that the document was once inside, or if the edit cannot change anybody else's data. It judges by the scope that the
 * spoke has when the write arrives.
 */
import type { DocumentName, DocumentOperations } from '../../crdt/delta.ts';
import { applyOperations, documentExists, stampsInNode, valueAt } from '../../crdt/document.ts';
import type { DocumentState } from '../../crdt/document-node.ts';
import type { Stamp } from '../../crdt/stamp.ts';
import { isRemnant } from '../../crdt/unsettled.ts';
import type { LogId } from '../../crdt/version.ts';
import { DraftWriter } from '../../crdt/writers.ts';
import { spokeOf } from '../../names/spoke-names.ts';
import type { HubCollections } from '../../sites.ts';
import { overlaps } from '../../values/keypath.ts';
import { formerFieldsIn, isBarOf, notesOn, type Transition } from '../departures.ts';
import type { StateReader } from '../records.ts';
import type { Scope } from './scope.ts';

const anyWriter = new DraftWriter('hub', 1, 1);

/** So does an upsert of nothing but the `_id`, which is no creation. */
export const beginsLikeCreation = ({ operations: [first] }: DocumentOperations): boolean =>
  first?.kind === 'makeMap' && first.path.length === 0;

export class WriteRights {
  readonly #spoke: string;
  readonly #scope: Scope;
  readonly #states: StateReader;
  readonly #logs: readonly LogId[];
  readonly #testedPaths: HubCollections['testedPaths'] | undefined;

  /** @param logs the hub's, oldest first */
  constructor(
    spoke: string,
    scope: Scope,
    states: StateReader,
    logs: readonly LogId[],
    collections: HubCollections | undefined,
  ) {
    this.#spoke = spoke;
    this.#scope = scope;
    this.#states = states;
    this.#logs = logs;
    this.#testedPaths = collections?.testedPaths;
  }

  /** @returns undefined if the spoke had the right */
  reasonToRefuse(touched: DocumentOperations, transition: Transition): string | undefined {
    if (this.#scope.get(touched.collection)?.filter === undefined || this.#allows(touched, transition))
      return undefined;
    const [id, collection] = [touched.id, touched.collection].map((text) => JSON.stringify(text));
    const isOrphaned = !documentExists(transition.former) && !beginsLikeCreation(touched);
    const problem = isOrphaned ? 'was created by a write that the hub refused' : 'is outside the scope of the spoke';
    return `document ${id} of collection ${collection} ${problem}`;
  }

  /** Whether the spoke lacked the document, and made it within its filter. */
  isCreation(touched: DocumentOperations): boolean {
    if (!beginsLikeCreation(touched) || this.#scope.get(touched.collection)?.filter === undefined) return false;
    return this.#scope.has(touched, applyOperations(undefined, touched.operations, anyWriter));
  }

  /**
   * An upsert of nothing but the `_id` would make a lost document anew, outside every scope. Without its first
   * operation, it leaves a remnant like any other edit.
   * @param hasSeenLost whether the transaction drops a dot that the hub lacks
   */
  asEdit(touched: DocumentOperations, hasSeenLost: boolean): DocumentOperations {
    const tested = this.#testedPaths?.get(touched.collection) ?? [];
    if (tested.length === 0 || !beginsLikeCreation(touched)) return touched;
    const former = this.#states.state(touched.collection, touched.id);
    const isLost = documentExists(former)
      ? this.#isOwnRemnant(former) || this.#isOwnerless(touched, former)
      : hasSeenLost;
    if (!isLost) return touched;
    if (this.#scope.has(touched, applyOperations(former, touched.operations, anyWriter))) return touched;
    const operations = touched.operations.slice(1);
    const namesScope = operations.some(({ path }) => tested.some((one) => overlaps(one, path)));
    return namesScope || this.#pastOf(touched) !== 'unknown' ? touched : { ...touched, operations };
  }

  #allows(touched: DocumentOperations, { former, state }: Transition): boolean {
    const isThere = documentExists(former);
    if (!isThere && !documentExists(state)) return true;
    if (this.#scope.has(touched, isThere ? former : state)) return true;
    // Otherwise a user could take over the document of another spoke by its id.
    if (isThere && !isRemnant(former) && this.isCreation(touched)) return false;
    const past = this.#pastOf(touched);
    if (past !== 'unknown') return past === 'held';
    if (!isThere) return !beginsLikeCreation(touched);
    // A remnant of the spoke's own fields takes nothing from anybody.
    if (this.#isOwnRemnant(former)) return true;
    // Several spokes may have held a document that the hub has lost. None may bring the others' edits into a scope.
    return [former, state].filter(documentExists).every((one) => this.#isOwnerless(touched, one));
  }

  /** Whether spokes alone have written this remnant, and neither it nor a note has a field that a filter tests. */
  #isOwnerless(document: DocumentName, state: DocumentState): boolean {
    const tested = this.#testedPaths?.get(document.collection) ?? [];
    if (tested.length === 0 || !isRemnant(state) || tested.some(([key]) => key === '_id')) return false;
    if (stampsInNode(state.root).some(({ origin }) => spokeOf(origin) === undefined)) return false;
    const states = [state, ...notesOn(this.#states, document).flatMap((note) => formerFieldsIn(note) ?? [])];
    return states.every((one) => tested.every((path) => valueAt(one, path) === undefined));
  }

  /** The last note in the log that concerns the spoke decides. */
  #pastOf(document: DocumentName): 'held' | 'barred' | 'unknown' {
    const rankOf = ({ log = '' }: Stamp) => this.#logs.indexOf(log);
    const last = notesOn(this.#states, document)
      .toSorted((a, b) => rankOf(a.stamp) - rankOf(b.stamp) || a.stamp.position - b.stamp.position)
      .findLast((note) => isBarOf(this.#spoke, note) || this.#scope.hasNoted(document, formerFieldsIn(note)));
    if (last === undefined) return 'unknown';
    return isBarOf(this.#spoke, last) ? 'barred' : 'held';
  }

  #isOwnRemnant(state: DocumentState): boolean {
    return isRemnant(state) && stampsInNode(state.root).every(({ origin }) => spokeOf(origin) === this.#spoke);
  }
}
