/**
 * A spoke's operation names only the entries that the spoke had. If a device has moved between sites, the hub
 * may have other entries that the operation must replace, or a later write that has replaced the operation.
 *
 * Timestamps cannot order a device's writes, because it takes its time from whichever site it uses. So it sends the
 * place of each write in its queue. The operation covers an earlier entry of the same client, leaves a later one, and
 * writes no value where a later write has assigned or removed its keypath.
 */
import type { Delta, DocumentOperations, DotName, Floor, WireOperation } from '../../crdt/delta.ts';
import type { DocumentNode } from '../../crdt/document-node.ts';
import { floorsOf } from '../../crdt/floors.ts';
import { nodeAt } from '../../crdt/node.ts';
import { distinctDots, isAmong, isSameDot } from '../../crdt/observed.ts';
import { forEachStamp } from '../../crdt/seen-part.ts';
import type { Stamp } from '../../crdt/stamp.ts';
import type { Dot, Writer } from '../../crdt/version.ts';
import type { Steps } from '../../environment/turns.ts';
import { spokeOf } from '../../names/spoke-names.ts';
import type { Path } from '../../values/keypath.ts';
import type { StateReader } from '../records.ts';
import { type OrderedWrite, WritesSince } from '../requests/client-writes.ts';
import { type Runs, runsOn } from '../requests/second-runs.ts';
import { removalsAfter } from '../requests/seen-elsewhere.ts';

export interface SpokeWrite {
  readonly spoke: string;
  readonly delta: Delta;
  readonly writer: Writer;
  readonly ordered: OrderedWrite | undefined;
  /** Whether the user had seen an entry at another site. */
  readonly wasSeen?: ((dot: Dot) => boolean) | undefined;
}

/** The transaction with other operations on each document. */
export function* rewritten(
  states: StateReader,
  write: SpokeWrite,
  operationsOf: (moved: MovedWrite) => readonly WireOperation[],
): Steps<Delta> {
  const { delta } = write;
  const documents: DocumentOperations[] = [];
  for (const touched of delta.operations) {
    yield;
    const operations = operationsOf(new MovedWrite(states, write, touched));
    if (operations.length === 0) continue;
    const removals = removalsAfter(states, delta, { ...touched, operations });
    documents.push({ ...touched, operations: [...operations, ...removals] });
  }
  // Only a transaction that was made earlier may have operations that name dots.
  const namesDots = documents.some(({ operations }) => operations.some(({ observed }) => observed));
  const earlier = delta.earlier ?? (namesDots ? { time: delta.time, client: undefined } : undefined);
  return { ...delta, operations: documents, earlier };
}

/** Serves the operations of one transaction on one document. */
class MovedWrite {
  readonly #write: SpokeWrite;
  readonly #operations: readonly WireOperation[];
  readonly #root: DocumentNode | undefined;
  readonly #runs: readonly Runs[];
  /** Undefined unless the device has numbered the write. */
  readonly #later: WritesSince | undefined;

  constructor(states: StateReader, write: SpokeWrite, touched: DocumentOperations) {
    const { spoke, ordered } = write;
    this.#write = write;
    this.#operations = touched.operations;
    this.#root = states.state(touched.collection, touched.id)?.root;
    this.#runs = runsOn(states, spoke, touched);
    this.#later = ordered && new WritesSince(states, ordered, touched, spoke);
  }

  /** The operations for the hub's log. */
  operations(): readonly WireOperation[] {
    const { undoes, earlier } = this.#write.delta;
    const mayHaveMoved = earlier?.client !== undefined || this.#runs.length > 0;
    if (!mayHaveMoved || undoes !== undefined) return this.#operations;
    return this.#operations.flatMap((operation) => {
      if (operation.backfill) return operation;
      return this.#isReplaced(operation) ? this.#asRemoval(operation) : this.#widened(operation);
    });
  }

  /**
   * What is left of a second run. The first run could not drop the values that only the spoke had, although the user
   * had seen them.
   */
  operationsAfter(first: DotName): readonly WireOperation[] {
    return this.#operations
      .filter((operation) => !operation.backfill && this.#isReplaced(operation))
      .flatMap((operation) => this.#asRemoval(operation, first));
  }

  #isReplaced({ path }: WireOperation): boolean {
    const { earlier, time } = this.#write.delta;
    return this.#later?.hasReplaced(path, earlier?.time ?? time) ?? false;
  }

  /** Writes nothing, but still drops what the operation had replaced: the later write may not have known that. */
  #asRemoval(operation: WireOperation, kept?: DotName): readonly WireOperation[] {
    const covered = this.#stampsWithin(operation).filter((stamp) => this.#covers(operation, stamp));
    const observed = distinctDots(covered.filter((stamp) => kept === undefined || !isSameDot(stamp, kept)));
    if (observed.length === 0) return [];
    return [{ observed, kind: 'remove', path: operation.path, floors: 'floors' in operation ? operation.floors : [] }];
  }

  #widened(sent: WireOperation): readonly WireOperation[] {
    const operation = 'floors' in sent ? { ...sent, floors: [...sent.floors, ...this.#furtherFloors(sent)] } : sent;
    const gained = this.#stampsWithin(sent).filter((stamp) => !this.#names(sent, stamp) && this.#covers(sent, stamp));
    if (gained.length === 0) return [operation];
    if (sent.observed) return [{ ...operation, observed: distinctDots([...sent.observed, ...gained]) }];
    // An operation that names no dots covers by its context, so a copy before it drops the further ones.
    const observed = distinctDots(gained);
    if (sent.kind !== 'increment') return [{ ...sent, observed }, operation];
    return [{ observed, kind: 'makeCounter', path: sent.path, base: undefined, isDefault: false }, operation];
  }

  /** Only an operation with floors reaches below its node. */
  #stampsWithin(operation: WireOperation): readonly Stamp[] {
    const node = nodeAt(this.#root, operation.path);
    return node ? stampsOf(node, 'floors' in operation) : [];
  }

  /** Whether the operation, as the spoke made it, covers a dot. */
  #names({ observed }: WireOperation, { origin, number }: DotName): boolean {
    const dot = { origin, number, log: undefined, position: 0 };
    return observed ? isAmong(observed, dot) : this.#write.writer.covers(dot);
  }

  #covers(operation: WireOperation, stamp: Stamp): boolean {
    if (this.#names(operation, stamp) || this.#isOwnEarlier(operation, stamp)) return true;
    if (this.#write.wasSeen?.(stamp)) return true;
    return this.#runs.some(({ first, second }) => isSameDot(first, stamp) && this.#names(operation, second));
  }

  /** Whether the same client wrote an entry before this write, at another site. */
  #isOwnEarlier({ kind }: WireOperation, stamp: Stamp): boolean {
    const { spoke, delta } = this.#write;
    const { earlier } = delta;
    if (earlier?.client === undefined || stamp.client !== earlier.client) return false;
    if (spokeOf(stamp.origin) === spoke) return false;
    if (this.#later) return !this.#later.notes.some((note) => isSameDot(note.stamp, stamp));
    if (stamp.isEarlier) return stamp.time <= earlier.time;
    // A value that the server set has the time of its arrival. It must not be all that a removal leaves.
    return kind === 'remove' || stamp.time <= delta.time;
  }

  /** A reset that covers all presence of a counter has seen all its increments, at whichever site. */
  #furtherFloors(reset: Extract<WireOperation, { floors: unknown }>): readonly Floor[] {
    const node = nodeAt(this.#root, reset.path);
    if (node === undefined) return [];
    const named = new Map(reset.floors.map((floor) => [cellNameOf(floor), floor]));
    const isNamed = (floor: Floor) => {
      const { up = -1, down = -1 } = named.get(cellNameOf(floor)) ?? {};
      return up >= floor.up && down >= floor.down;
    };
    const floors = floorsOf(node, reset.path, reset.kind === 'remove');
    return floors.filter((floor) => !isNamed(floor) && this.#coversCounter(reset, floor.path));
  }

  #coversCounter(reset: WireOperation, path: Path): boolean {
    const node = nodeAt(this.#root, path);
    if (!node?.counter?.presence.length) return false;
    return stampsOf(node, false).every((stamp) => this.#covers(reset, stamp));
  }
}

const cellNameOf = ({ path, origin, birth }: Floor): string => JSON.stringify([path, origin, birth]);

function stampsOf(node: DocumentNode, isDeep: boolean): readonly Stamp[] {
  const stamps: Stamp[] = [];
  forEachStamp(node, (stamp) => stamps.push(stamp), isDeep);
  return stamps;
}
