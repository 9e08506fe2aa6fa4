/** Turns users' writes into wire operations, based on what the writer sees. */

import { isSameAmount } from '../../common/amounts.ts';
import { BadUserInputError, IdImmutableError } from '../../common/errors.ts';
import { counterLimits } from '../../common/limits/counters.ts';
import { isWithin, type Path, pathBelow } from '../values/keypath.ts';
import { equalValues, isValueObject, levelsOf, type Value, type ValueObject } from '../values/value.ts';
import { applyEffect, applyOperation } from './apply.ts';
import type { Backfill, Backfilling } from './backfill.ts';
import { counterValue, emptyCounter } from './counter.ts';
import { countFor } from './counting.ts';
import type { Intent, WireOperation } from './delta.ts';
import type { DocumentNode, DocumentState } from './document-node.ts';
import { floorsOf } from './floors.ts';
import { Edit } from './map.ts';
import { counterIsLive, emptyNode, isLive, mapIsLive, nodeAt, shownType } from './node.ts';
import type { SeenPart } from './seen-part.ts';
import { shownValue } from './shown.ts';
import { RegisterNode } from './tree.ts';
import { type IsCounter, isKept, type UpsertOptions } from './upsert-options.ts';
import type { Writer } from './version.ts';
import {
  checkLevels,
  checkNotWithinRegister,
  checkPath,
  isNumber,
  mismatch,
  nameOf,
  tooLarge,
} from './write-checks.ts';

export type WriteStrategy = 'MERGE' | 'INSERT_IF_ABSENT' | 'INSERT_DEFAULT_IF_ABSENT' | 'UPDATE_DIFFERENT';

interface SetOperation extends Backfilling {
  readonly kind: 'set';
  readonly path: Path;
  readonly value: Value;
  readonly as: 'REGISTER' | 'MAP' | undefined;
  /** M15. Whether the value is default data. */
  readonly isDefault?: boolean;
}

export type UpdateOperation =
  | SetOperation
  | ({ readonly kind: 'remove'; readonly path: Path } & Backfilling)
  | { readonly kind: 'replaceWithCounter'; readonly path: Path }
  | { readonly kind: 'keep'; readonly path: Path; readonly type: 'MAP' | 'COUNTER' }
  | { readonly kind: 'increment'; readonly path: Path; readonly by: number };

const nothing: readonly never[] = [];

/** An export or a device may have a counter's value with the noise of a float. */
const isSameCount = (count: Value | undefined, given: number | bigint): boolean =>
  typeof count === 'number' && typeof given === 'number' ? isSameAmount(count, given) : equalValues(count, given);

/** A document while one transaction writes to it. Each write is based on the current state and applied at once. */
export class DocumentDraft {
  readonly writer: Writer;
  /** The state before the transaction. */
  readonly former: DocumentState | undefined;
  #operations: WireOperation[] | undefined;
  #state: DocumentState | undefined;
  #root: DocumentNode | undefined;
  #edit: Edit;
  /** Undefined in an ordinary transaction. */
  readonly #seen: SeenPart | undefined;
  /** The state with so many operations, each as if it had covered everything. */
  #won: { readonly state: DocumentState | undefined; readonly operations: number } | undefined;
  /** While this is set, a backdated transaction makes ordinary writes, which replace all current values (W4). */
  isAsOfNow = false;
  /** C61. While this is set, each write of a backdated transaction becomes the shown value. */
  mustShow = false;
  /**
   * While this is set, the removal of a missing field is logged, so that the undo of an earlier removal sees that
   * somebody else wanted it gone too.
   */
  keepsHistory = false;
  /** While this is set, the operations on its node are marked as this backfill (M39). */
  backfill: Backfill | undefined;

  /**
   * @param writer covers everything, as a transaction has seen all that its staging sees
   * @param seen what the client had seen of this state, if the transaction was made earlier
   */
  constructor(state: DocumentState | undefined, writer: Writer, seen?: SeenPart) {
    this.#seen = seen;
    this.writer = writer;
    this.former = state;
    this.#state = state;
    this.#root = state?.root;
    this.#edit = new Edit(writer);
  }

  get operations(): readonly WireOperation[] {
    return this.#operations ?? nothing;
  }

  /** The current state, an immutable value: later writes of the draft do not change it. */
  get state(): DocumentState | undefined {
    if (this.#root !== this.#state?.root) {
      this.#state = this.#edit.end(this.#root);
      this.#root = this.#state?.root;
    }
    return this.#state;
  }

  /** The state as if each backdated write had won all its conflicts (W4), or undefined if there were none. */
  get stateIfWon(): DocumentState | undefined {
    if (this.#seen?.isWhole !== false) return undefined;
    const { state, operations } = this.#won ?? { state: this.former, operations: 0 };
    const edit = new Edit(this.writer);
    const root = this.operations.slice(operations).reduce((at, one) => applyEffect(at, one, edit), state?.root);
    this.#won = { state: edit.end(root), operations: this.operations.length };
    return this.#won.state;
  }

  /** Whether the transaction is backdated, and its client had not seen all of the document. */
  get hasUnseen(): boolean {
    return this.#seen?.isWhole === false;
  }

  /** Undefined if the next write sees the whole document, and covers it. */
  get #earlier(): SeenPart | undefined {
    return this.isAsOfNow ? undefined : this.#seen;
  }

  /** The tree against which the next write is drafted. */
  get #seenRoot(): DocumentNode | undefined {
    return this.#earlier ? this.#earlier.rootIn(this.#root) : this.#root;
  }

  /** @returns what takes back all later writes */
  savepoint(): () => void {
    const [{ state }, { length }] = [this, this.operations];
    return () => {
      this.#operations?.splice(length);
      this.#state = state;
      this.#root = state?.root;
      this.#edit = new Edit(this.writer);
      this.#seen?.restart(state);
      this.#won = undefined;
    };
  }

  /**
   * @param fields the document without `_id`
   * @param isCounter whether a definition declares a counter at a path
   * @param isAbsent whether the writer sees no document; true also for an evicted one, whose state is kept but hidden
   * @param defaults are written as default data beside the fields of an absent document
   * @throws {TypeMismatchError} @throws {IdImmutableError} if `_id` is among the fields
   */
  upsert(
    fields: ValueObject,
    strategy: WriteStrategy,
    isCounter: IsCounter,
    isAbsent = !isLive(this.#root),
    defaults?: ValueObject,
  ): void {
    if (Object.hasOwn(fields, '_id')) throw new IdImmutableError('document._id');
    checkLevels([], levelsOf(fields), 'document');
    const isDefault = strategy === 'INSERT_DEFAULT_IF_ABSENT';
    if ((isDefault || strategy === 'INSERT_IF_ABSENT') && !isAbsent) return;
    if (isDefault && isLive(this.#root)) {
      // An evicted document still exists elsewhere: add the default data beside it, and touch it so that it is shown
      // here.
      this.#apply({ kind: 'makeMap', path: [], isDefault: false });
      this.#upsertObject([], fields, { isCounter, isDefault, keeps: 'SHOWN' });
    } else {
      const keeps = strategy === 'UPDATE_DIFFERENT' && !isAbsent ? 'EQUAL' : 'NOTHING';
      this.#upsertObject([], fields, { isCounter, isDefault, keeps });
    }
    if (isAbsent && defaults) this.#upsertObject([], defaults, { isCounter, isDefault: true, keeps: 'SHOWN' });
  }

  /**
   * @throws {TypeMismatchError} @throws {IdImmutableError}
   * @throws {BadUserInputError} if the path is too deep, or an amount is too large to add
   */
  update(operation: UpdateOperation, isCounter: IsCounter): void {
    const { kind, path } = operation;
    checkPath(kind, path, kind === 'set' ? levelsOf(operation.value) : 0);
    if (kind === 'set') this.#set(operation, isCounter);
    else if (kind === 'remove') this.#remove(path);
    else if (kind === 'replaceWithCounter') this.#replaceWithCounter(path);
    else if (kind === 'keep') this.#keep(path, operation.type);
    else {
      this.#convertForCounting(path, isCounter);
      this.#increment(path, operation.by);
    }
  }

  /**
   * Removes the whole document.
   * @param endsCreation makes what a backdated removal leaves a remnant (R1), even if the client had not seen the
   * creation
   */
  remove(endsCreation = false): void {
    if (endsCreation && this.#earlier?.isWhole === false) {
      this.isAsOfNow = true;
      this.#apply({ kind: 'makeMap', path: [], isDefault: false });
      this.isAsOfNow = false;
    }
    this.#remove([]);
  }

  /** Makes an operation of another transaction anew. Like merging, it refuses no type. */
  redo(intent: Intent): void {
    // No other replica could decode an operation with an invalid path.
    if (intent.path.length > 0) checkPath(intent.kind, intent.path, 0);
    const node = this.#nodeAt(intent.path);
    if ('observed' in intent) this.#apply(intent);
    else if (intent.kind === 'assign') this.#assign(intent.path, node, intent.value, intent.isDefault);
    else if (intent.kind === 'increment') this.#count(intent.path, node, intent.by);
    else if (intent.kind !== 'remove') this.#apply(intent);
    else if (node) this.#reset(intent.path, node);
  }

  /** Writes one member of an upserted object. */
  #upsertMember(path: Path, value: Value, options: UpsertOptions): void {
    if (isValueObject(value)) this.#upsertObject(path, value, options);
    else if (isNumber(value)) this.#upsertNumber(path, value, options);
    else this.#upsertRegister(path, value, options);
  }

  #upsertObject(path: Path, value: ValueObject, options: UpsertOptions): void {
    const node = this.#nodeAt(path);
    const isMap = node !== undefined && shownType(node) === 'MAP';
    const keys = Object.keys(value);
    if (options.keeps !== 'NOTHING' && node && isMap && keys.length === 0) return;
    if (!isMap && isKept(node, value, options)) return;
    if (!isMap || keys.length === 0) this.#apply({ kind: 'makeMap', path, isDefault: options.isDefault });
    for (const key of keys) this.#upsertMember(pathBelow(path, key), value[key] ?? null, options);
  }

  /** A document that was read, edited and written back must not turn its counters into numbers. */
  #upsertNumber(path: Path, value: number | bigint, options: UpsertOptions): void {
    const node = this.#nodeAt(path);
    const type = node && shownType(node);
    if (options.keeps === 'SHOWN' && type !== undefined) return;
    const counted = this.#earlier?.countedUnseen(options.isReset ? this.former?.root : this.#root, path);
    const isBase = counted && options.isReset && options.isCounter(path);
    if (counted && !(isBase && this.#earlier?.resetsExactly(this.former, path))) {
      // The client may have read another number than the counter has now. If that is in doubt, both are kept.
      const read = options.isReset ? [] : [counterValue(counted), this.#earlier?.valueThen(counted, path)];
      if (!read.some((number) => isSameCount(number, value))) this.#assign(path, node, value, options.isDefault);
      return;
    }
    if (type === 'COUNTER') {
      if (isSameCount(node && shownValue(node), value)) return;
      throw mismatch(path, 'is a counter: change it with increment, or replace it by a number with set');
    }
    if (type === undefined && options.isCounter(path)) this.#makeCounter(path, value, options.isDefault);
    else if (!isKept(node, value, options)) this.#assign(path, node, value, options.isDefault);
  }

  #upsertRegister(path: Path, value: Value, options: UpsertOptions): void {
    const node = this.#nodeAt(path);
    if (!isKept(node, value, options)) this.#assign(path, node, value, options.isDefault);
  }

  /** Sets a register or a map. */
  #set({ path, value, as, isDefault = false }: SetOperation, isCounter: IsCounter): void {
    const isMap = isValueObject(value);
    if (as === 'MAP' && !isMap) throw new BadUserInputError('set.value', 'must be an object to be stored as a map');
    this.#makeAncestors(path);
    const node = this.#nodeAt(path);
    const isEmpty = !isLive(node) && !this.#earlier?.countedUnseen(this.#root, path);
    if (isMap && as !== 'REGISTER') {
      this.#earlier?.checkOriginals(this.#root, path);
      this.#clear(path, node, 'map');
      this.#upsertObject(path, value, { isCounter, isDefault, keeps: 'NOTHING', isReset: true });
    } else if (isNumber(value) && as === undefined && isEmpty && isCounter(path)) {
      this.#makeCounter(path, value, isDefault);
    } else {
      this.#assign(path, node, value, isDefault);
    }
  }

  /** Removes a value. */
  #remove(path: Path): void {
    this.#earlier?.checkOriginals(this.#root, path);
    if (path.length > 0) this.#earlier?.checkReset(this.#root, path);
    const node = this.#nodeAt(path);
    if (!node) checkNotWithinRegister(this.#seenRoot, path);
    this.#clear(path, node, 'remove');
  }

  #clear(path: Path, node: DocumentNode | undefined, by: 'remove' | 'map'): void {
    this.#clearSeen(path, node, by);
    const left = this.mustShow && this.#earlier && path.length > 0 ? nodeAt(this.#root, path) : undefined;
    if (left === undefined || !isLive(left)) return;
    // Null clears a field as well, and the value that the client had not seen can stay beside it as a conflict.
    if (by === 'remove' && path.length === 1 && shownType(left) === 'REGISTER')
      this.#assign(path, undefined, null, false);
    else this.#asOfNow(() => this.#reset(path, left));
  }

  #clearSeen(path: Path, node: DocumentNode | undefined, by: 'remove' | 'map'): void {
    for (const hint of this.#earlier?.hints?.ofMembers(this.#root, path) ?? nothing) this.#apply(hint);
    const hint = this.#earlier?.hints?.ofClearing(this.#root, path, by === 'remove');
    const former = (this.keepsHistory && this.#earlier?.removalOfReplaced(this.#root, path, hint)) || hint;
    const isAlwaysWritten = this.#earlier?.mayLackOwn || (this.keepsHistory && by === 'remove');
    if (node || former || isAlwaysWritten) this.#reset(path, node ?? emptyNode);
    if (former) this.#apply(former);
  }

  /**
   * Turns a number into a counter. If that number was set over a counter, the hidden counter comes back with its
   * previous value instead.
   */
  #replaceWithCounter(path: Path): void {
    this.#makeAncestors(path);
    // If the number that the client saw is gone, its successor becomes the base.
    const node = isLive(this.#nodeAt(path)) ? this.#nodeAt(path) : nodeAt(this.#root, path);
    const type = node && shownType(node);
    if (type === 'COUNTER') return;
    const shown = node && shownValue(node);
    if (shown !== undefined && !isNumber(shown)) {
      throw mismatch(path, `is ${nameOf(type)} and not a number, so it cannot become a counter: use set first`);
    }
    const isHidden = node?.counter !== undefined && !counterIsLive(node.counter);
    this.#makeCounter(path, isHidden ? undefined : shown, false);
  }

  /** Settles a conflict for the map or the counter of a node, which goes on merging. */
  #keep(path: Path, type: 'MAP' | 'COUNTER'): void {
    const node = this.#nodeAt(path);
    if (node === undefined || !(type === 'MAP' ? mapIsLive(node.map) : counterIsLive(node.counter)))
      throw mismatch(path, `is not ${nameOf(type)}, and has none among its conflicts: use set`);
    this.#makeAncestors(path);
    // An assignment drops the map, and only hides the counter.
    if (type === 'COUNTER' && mapIsLive(node.map)) this.#assign(path, node, null, false);
    if (type === 'COUNTER') this.#makeCounter(path, undefined, false);
    else this.#apply({ kind: 'makeMap', path, isDefault: false });
  }

  /**
   * Turns a number or null into the counter that a definition has there. Replicas that do so at once write equal
   * bases, of which one counts. The base is default data, so that it loses to a number that somebody sets meanwhile.
   */
  #convertForCounting(path: Path, isCounter: IsCounter): void {
    const node = nodeAt(this.#root, path);
    if (node === undefined || shownType(node) !== 'REGISTER' || !isCounter(path)) return;
    const shown = shownValue(node);
    if (shown !== null && !isNumber(shown)) return;
    // If a value has replaced the counter that the client saw, it is not converted, and the increment conflicts with
    // it.
    const seen = this.#nodeAt(path);
    if (node.counter !== undefined && (seen === undefined || shownType(seen) !== 'REGISTER')) return;
    this.#asOfNow(() => {
      if (node.counter !== undefined) this.#reset(path, node);
      this.#makeCounter(path, shown ?? 0, true);
    });
  }

  #asOfNow(write: () => void): void {
    const { isAsOfNow } = this;
    this.isAsOfNow = true;
    try {
      write();
    } finally {
      this.isAsOfNow = isAsOfNow;
    }
  }

  /** Counts into a cell of this origin. */
  #increment(path: Path, by: number): void {
    if (!Number.isFinite(by)) throw new BadUserInputError('increment.by', 'must be a finite number');
    this.#makeAncestors(path);
    const node = this.#nodeAt(path);
    const type = node && shownType(node);
    if (type !== undefined && type !== 'COUNTER') {
      throw mismatch(path, `is ${nameOf(type)} and not a counter: use replaceWithCounter, or set`);
    }
    if (Math.abs(counterValue(node?.counter ?? emptyCounter) + by) > counterLimits.value)
      throw tooLarge(path, by, `a counter stays within ±${counterLimits.value}, so add less, or reset it with remove`);
    this.#count(path, node, by);
  }

  #count(path: Path, node: DocumentNode | undefined, by: number): void {
    const { origin, number } = this.writer;
    const whole = this.#earlier ? nodeAt(this.#root, path) : node;
    const own = (whole?.counter?.cells ?? nothing).filter((cell) => cell.origin === origin);
    const count = countFor(own, number, by);
    if (count === undefined)
      throw tooLarge(
        path,
        by,
        'it has counted too much to stay exact, so add smaller amounts, or reset it with remove',
      );
    this.#apply({
      kind: 'increment',
      path,
      birth: count.birth,
      before: count.before,
      after: count.after,
      isDefault: false,
    });
  }

  /** Creates the maps above the written path, wherever nothing or null is shown. */
  #makeAncestors(path: Path): void {
    let node = this.#seenRoot;
    for (let depth = 0; depth < path.length; depth++) {
      const key = depth === 0 ? undefined : path[depth - 1];
      if (key !== undefined) node = node?.map?.get(key);
      if (node === undefined || shownType(node) !== 'MAP') node = this.#makeMapAt(path.slice(0, depth), node);
    }
  }

  #makeMapAt(path: Path, node: DocumentNode | undefined): DocumentNode | undefined {
    if (node && (shownValue(node) ?? null) !== null) {
      throw mismatch(path, `is ${nameOf(shownType(node))} and not a map: use set to replace it`);
    }
    this.#apply({ kind: 'makeMap', path, isDefault: false });
    return this.#nodeAt(path);
  }

  #makeCounter(path: Path, base: number | bigint | undefined, isDefault: boolean): void {
    const number = base === undefined ? undefined : Number(base);
    if (number !== undefined && !equalValues(number, base)) {
      throw mismatch(path, `cannot become a counter: ${base} is not exact as a float. Use set`);
    }
    this.#apply({ kind: 'makeCounter', path, base: number, isDefault });
  }

  #assign(path: Path, node: DocumentNode | undefined, value: Value, isDefault: boolean): void {
    const hints = !isDefault && this.#earlier?.hints?.ofAssignment(this.#root, path, value);
    if (hints) for (const hint of hints) this.#apply(hint);
    const floors = node === undefined || node instanceof RegisterNode ? nothing : floorsOf(node, path, false);
    this.#apply({ kind: 'assign', path, value, floors, isDefault });
    const merged = this.mustShow && this.#earlier && !isDefault ? nodeAt(this.#root, path) : undefined;
    // The value has lost to one with a later time, which it can only replace.
    if (merged && !equalValues(shownValue(merged), value))
      this.#asOfNow(() => this.#assign(path, merged, value, false));
  }

  #reset(path: Path, node: DocumentNode): void {
    this.#apply({ kind: 'remove', path, floors: floorsOf(node, path, true) });
  }

  #nodeAt(path: Path): DocumentNode | undefined {
    return nodeAt(this.#seenRoot, path);
  }

  #apply(drafted: WireOperation): void {
    const backfill = drafted.observed ? undefined : this.backfill;
    const operation = backfill && isWithin(drafted.path, backfill.path) ? { backfill, ...drafted } : drafted;
    const earlier = operation.observed || operation.backfill ? undefined : this.#earlier;
    for (const part of earlier?.partsOf(this.#root, operation) ?? nothing) this.#apply(part);
    const narrowed = earlier?.apply(this.#root, operation, this.#edit);
    this.#root = narrowed ? narrowed.root : applyOperation(this.#root, operation, this.#edit);
    if (!narrowed) this.#seen?.follow(operation);
    if (this.#operations === undefined) this.#operations = [narrowed?.operation ?? operation];
    else this.#operations.push(narrowed?.operation ?? operation);
    if (operation.kind !== 'remove') earlier?.checkSiblings(this.#root, operation.path);
  }
}
