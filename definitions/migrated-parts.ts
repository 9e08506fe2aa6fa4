/**
 * Merges a write to a member or an increment of a moved map, set or counter into the moved value. `migrate` gets that
 * part alone, so its results would otherwise replace the rest.
 */

import { minus } from '../common/amounts.ts';
import { TransactionConflictError } from '../common/errors.ts';
import { migrationLimits } from '../common/limits/migrations.ts';
import { valueAt } from '../replica/crdt/document.ts';
import type { UpdateOperation } from '../replica/crdt/writes.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { isBlank } from '../replica/values/blank.ts';
import { formatKeypath, isWithin, type Path } from '../replica/values/keypath.ts';
import { emptyObject, equalValues, isValueObject, type Value } from '../replica/values/value.ts';
import type { CollectionDefinition } from './definitions.ts';
import { type Fields, migrated } from './migrate.ts';
import { clearingsOf, type Given } from './migrated-clearings.ts';
import { differencesAt, memberLike, operationsOf, tooManyRemovals } from './migrated-differences.ts';
import { resultAt } from './migrated-inputs.ts';
import type { MovedRemovals } from './migrated-removals.ts';
import { isMovable, movableMembersOf, sampleOf } from './moved-fields.ts';
import { withMember } from './required.ts';
import { fieldAt, fieldBelow, fieldsIn, rootOf } from './values.ts';

export interface PartialWrite {
  readonly definition: CollectionDefinition;
  readonly given: readonly Given[];
  readonly before: StoredDocument;
  /** With the write, and without its results. */
  readonly after: StoredDocument;
  /** Follows the clearings of an earlier write. Undefined for an ordinary write. */
  readonly earlier: Pick<MovedRemovals, 'hadSeenEmpty'> | undefined;
}

const isSetMember = (definition: CollectionDefinition, path: Path): boolean =>
  fieldBelow(rootOf(definition), path.slice(0, -1))?.kind === 'setOf';

/** A new object must not bring the counts along that increments add. @param counters their keypaths */
function withoutCounts(value: Value, path: Path, counters: ReadonlySet<string>): Value {
  if (!isValueObject(value)) return value;
  const others = emptyObject();
  for (const [key, member] of Object.entries(value))
    if (!counters.has(formatKeypath([...path, key]))) others[key] = withoutCounts(member, [...path, key], counters);
  return others;
}

export class MovedParts {
  readonly #write: PartialWrite;
  /** The old fields and deprecated members that hold nothing but the written parts. */
  readonly #sources: readonly Path[];
  /** The parts of these that the write clears, without having seen them there. */
  readonly #clearings: readonly Given[];
  /** Set if a result depends on the parts that are gone. */
  refusal: TransactionConflictError | undefined;

  constructor(write: PartialWrite) {
    const { definition, given, before, after, earlier } = write;
    const clearings = clearingsOf(definition, given);
    const cleared = new Set(clearings.map(({ path }) => formatKeypath(path)));
    const counted = new Set(given.flatMap(({ kind, path }) => (kind === 'increment' ? formatKeypath(path) : [])));
    const keys = new Set(given.flatMap(({ path }) => path.slice(0, 1)));
    const oldFields = [...keys].filter((key) => isMovable(definition, key)).map((key) => [key]);
    const oldMembers = movableMembersOf(definition).filter(([key = '']) => keys.has(key));
    // A form sends blank values for an empty field, but only a user names a member to remove.
    const unfollowed = clearings.filter(({ path, value }) =>
      earlier ? value === undefined && earlier.hadSeenEmpty(path) : value == null || isValueObject(value),
    );
    const hasMembers = (source: Path) =>
      isValueObject(valueAt(after.state, source)) || unfollowed.some(({ path }) => isWithin(path, source));
    const hasParts = (path: Path) =>
      counted.has(formatKeypath(path)) || (isBlank(valueAt(before.state, path)) && hasMembers(path));
    this.#write = write;
    this.#sources = [...oldFields, ...oldMembers].filter((path) => !cleared.has(formatKeypath(path)) && hasParts(path));
    this.#clearings = unfollowed.filter(({ path }) => this.#sources.some((source) => isWithin(path, source)));
  }

  /**
   * Adapts a write's results so that they merge into the moved value.
   * @param results the operations that follow from the write
   */
  merge(results: readonly UpdateOperation[]): readonly UpdateOperation[] {
    if (this.#sources.length === 0) return results;
    const { definition, before, after } = this.#write;
    const keys = new Set([...migrated(definition, after).fields.keys(), ...results.map(({ path }) => path[0] ?? '')]);
    // The function may pass over the empty field that a discard leaves.
    if (this.#clearings.length > 0) for (const key of Object.keys(definition.fields)) keys.add(key);
    for (const [key = ''] of this.#sources) keys.delete(key);
    const targets = [...keys].filter((key) => valueAt(before.state, [key]) != null);
    let operations = results;
    for (const key of targets.slice(0, migrationLimits.migrateTrials)) {
      const own = operations.filter(({ path }) => path[0] === key);
      operations = [
        ...operations.filter(({ path }) => path[0] !== key),
        ...this.#removalsIn(key),
        ...this.#mergeInto(key, own),
      ];
    }
    return operations;
  }

  /** Calls the function without a new field. */
  #run(key: string, instead: Fields = new Map()): Fields {
    return migrated(this.#write.definition, this.#write.after, new Map([...instead, [key, null]])).fields;
  }

  #movedBy(results: Fields): readonly Path[] {
    return this.#sources.filter((source) => results.has(source[0] ?? '') && isBlank(resultAt(results, source)));
  }

  #refuse(sources: readonly Path[]): void {
    const message = `a migration has joined the parts of ${sources.map(formatKeypath).join(', ')}: write the whole value`;
    this.refusal = new TransactionConflictError(message, { isLasting: true });
  }

  /** Removes what the cleared parts have become. The new field's values, or else samples, stand in for these parts. */
  #removalsIn(key: string): readonly UpdateOperation[] {
    const { definition, given, before } = this.#write;
    const named = new Set(given.map(({ path }) => formatKeypath(path)));
    if (named.has(formatKeypath([key]))) return [];
    const stored = valueAt(before.state, [key]);
    return this.#sources.flatMap((source) => {
      const clearings = this.#clearings.filter(({ path }) => isWithin(path, source));
      const [first] = clearings;
      if (first === undefined) return [];
      // Each stand-in copies the field, so one part alone shows whether too many parts concern a moved value.
      const isTooLarge = clearings.length > migrationLimits.migrateTrials;
      const paths = (isTooLarge ? [first] : clearings).map(({ path }) => path);
      const sample = (path: Path) => sampleOf(fieldBelow(rootOf(definition), path));
      const alike = (path: Path) =>
        isSetMember(definition, path) || (path.slice(source.length).reduce(memberLike, stored) ?? sample(path));
      const restored = [alike, sample]
        .map((standIn) => this.#run(key, this.#fieldsWith(paths, standIn)))
        .find((results) => this.#movedBy(results).includes(source));
      if (!restored?.has(key)) return [];
      if (isTooLarge) this.refusal = tooManyRemovals();
      const gone = differencesAt(
        [key],
        restored.get(key) ?? undefined,
        this.#run(key).get(key) ?? undefined,
        first.path.length,
      ).filter(
        ({ path, left }) =>
          left === undefined && valueAt(before.state, path) != null && !named.has(formatKeypath(path)),
      );
      const whole = this.#run(
        key,
        this.#fieldsWith([source], (path) => this.#withOtherParts(path, paths)),
      );
      if (gone.some(({ path }) => resultAt(whole, path) != null)) this.#refuse([source]);
      return gone.flatMap((difference) => operationsOf(definition, first, difference));
    });
  }

  #mergeInto(key: string, results: readonly UpdateOperation[]): readonly UpdateOperation[] {
    const { definition, given, before, earlier } = this.#write;
    const run = (instead: Fields) => this.#run(key, instead);
    const alone = run(new Map());
    const moved = this.#movedBy(alone);
    if (equalValues(alone.get(key), run(this.#fieldsWith(moved, () => null)).get(key))) return results;

    const counted = given.flatMap(({ kind, path }) =>
      kind === 'increment' && moved.some((source) => isWithin(path, source)) ? [path] : [],
    );
    const uncounted = run(this.#fieldsWith(counted, () => 0));
    const increments: UpdateOperation[] = [];
    const unset = new Set<string>();
    const target = fieldAt(definition.fields, key);
    for (const { path, field } of target ? fieldsIn({ path: [key], field: target }, alone.get(key)) : []) {
      if (field.kind !== 'counter') continue;
      const count = Number(resultAt(alone, path) ?? 0);
      const by = minus(count, Number(resultAt(uncounted, path) ?? 0));
      if (by !== 0) increments.push({ kind: 'increment', path, by });
      if (by !== 0 || count === 0) unset.add(formatKeypath(path));
    }
    const kept = results
      .filter(({ path }) => !unset.has(formatKeypath(path)))
      .map((one) => (one.kind === 'set' ? { ...one, value: withoutCounts(one.value, one.path, unset) } : one));
    // The removal that precedes the `set` of a counter is kept.
    const merged = kept.filter((operation, index) =>
      operation.kind === 'set' ? operation.value !== null : equalValues(kept[index + 1]?.path, operation.path),
    );

    const shown = moved.filter((source) => !earlier?.hadSeenEmpty(source));
    const whole = run(this.#fieldsWith(shown, (source) => this.#withOtherParts(source)));
    // The same members give the same value again, unlike another count.
    const isRepeatable =
      counted.length === 0 && moved.every((source) => fieldBelow(rootOf(definition), source)?.kind === 'map');
    const isJoined = ({ path, value }: Given) =>
      !isBlank(valueAt(before.state, path)) &&
      !(isRepeatable && equalValues(value, valueAt(before.state, path))) &&
      equalValues(value, resultAt(alone, path)) &&
      !equalValues(value, resultAt(whole, path));
    if (whole.has(key) && merged.some(isJoined)) this.#refuse(shown);
    return [...merged, ...increments];
  }

  /** The written fields, with other values at some keypaths. */
  #fieldsWith(paths: readonly Path[], valueFor: (path: Path) => Value): Fields {
    const fields = new Map<string, Value>();
    for (const path of paths) {
      const [key = '', ...below] = path;
      fields.set(key, withMember(fields.get(key) ?? valueAt(this.#write.after.state, [key]), below, valueFor(path)));
    }
    return fields;
  }

  /** Samples stand in for the parts that have moved. */
  #withOtherParts(path: Path, cleared: readonly Path[] = []): Value {
    const { definition, after } = this.#write;
    const value = valueAt(after.state, path) ?? emptyObject();
    let sample = sampleOf(fieldBelow(rootOf(definition), path));
    for (const part of cleared) sample = withMember(sample, part.slice(path.length), undefined);
    if (typeof value === 'number') return value + 1;
    return isValueObject(value) && isValueObject(sample) ? Object.assign(emptyObject(), sample, value) : value;
  }
}
