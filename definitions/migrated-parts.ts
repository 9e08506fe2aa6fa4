/**
 * D42. Merges an earlier write to a part of a moved map, set or counter into the moved value. The function gets that
 * part alone, so its results would replace the rest. docs/internals/migrations.md
 */
import { TransactionConflictError } from '../common/errors.ts';
import { migrationLimits } from '../common/limits/migrations.ts';
import { valueAt } from '../replica/crdt/document.ts';
import type { UpdateOperation } from '../replica/crdt/writes.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { formatKeypath, isWithin, type Path } from '../replica/values/keypath.ts';
import { emptyObject, equalValues, isValueObject, type Value } from '../replica/values/value.ts';
import type { CollectionDefinition } from './definitions.ts';
import { type Fields, isOld, migrated } from './migrate.ts';
import { clearingsOf, type Given, isBlank, oldMembersOf, sampleOf } from './migrated-clearings.ts';
import { withMember } from './migrated-conflicts.ts';
import { resultAt } from './migrated-inputs.ts';
import { definedFields, fieldBelow, rootOf } from './values.ts';

export interface PartialWrite {
  readonly definition: CollectionDefinition;
  readonly given: readonly Given[];
  readonly before: StoredDocument;
  /** With the write, and without its results. */
  readonly after: StoredDocument;
  hadSeenEmpty(path: Path): boolean;
}

export class MovedParts {
  readonly #write: PartialWrite;
  /** The old fields and deprecated members that hold nothing but the written parts. */
  readonly #sources: readonly Path[];
  /** Set if a result depends on the parts that are gone. */
  refusal: TransactionConflictError | undefined;

  constructor(write: PartialWrite) {
    const { definition, given, before, after } = write;
    const cleared = new Set(clearingsOf(definition, given).map(({ path }) => formatKeypath(path)));
    const counted = new Set(given.flatMap(({ kind, path }) => (kind === 'increment' ? formatKeypath(path) : [])));
    const keys = new Set(given.flatMap(({ path }) => path.slice(0, 1)));
    const oldFields = [...keys].filter((key) => isOld(definition, key)).map((key) => [key]);
    const oldMembers = oldMembersOf(definition).filter(([key = '']) => keys.has(key));
    const hasParts = (path: Path) => counted.has(formatKeypath(path)) || isValueObject(valueAt(after.state, path));
    this.#write = write;
    this.#sources = [...oldFields, ...oldMembers].filter(
      (path) => !cleared.has(formatKeypath(path)) && isBlank(valueAt(before.state, path)) && hasParts(path),
    );
  }

  /** @param results the operations that follow from the write (D33) */
  merge(results: readonly UpdateOperation[]): readonly UpdateOperation[] {
    if (this.#sources.length === 0) return results;
    const { definition, before, after } = this.#write;
    const keys = new Set([...migrated(definition, after).fields.keys(), ...results.map(({ path }) => path[0] ?? '')]);
    for (const [key = ''] of this.#sources) keys.delete(key);
    const targets = [...keys].filter((key) => valueAt(before.state, [key]) != null);
    let operations = results;
    for (const key of targets.slice(0, migrationLimits.migrateTrials)) {
      const own = operations.filter(({ path }) => path[0] === key);
      operations = [...operations.filter(({ path }) => path[0] !== key), ...this.#mergeInto(key, own)];
    }
    return operations;
  }

  #mergeInto(key: string, results: readonly UpdateOperation[]): readonly UpdateOperation[] {
    const { definition, given, before, after, hadSeenEmpty } = this.#write;
    const run = (instead: Fields) => migrated(definition, after, new Map([...instead, [key, null]])).fields;
    const alone = run(new Map());
    const moved = this.#sources.filter((source) => alone.has(source[0] ?? '') && isBlank(resultAt(alone, source)));
    if (equalValues(alone.get(key), run(this.#fieldsWith(moved, () => null)).get(key))) return results;

    const counted = given.flatMap(({ kind, path }) =>
      kind === 'increment' && moved.some((source) => isWithin(path, source)) ? [path] : [],
    );
    const uncounted = run(this.#fieldsWith(counted, () => 0));
    const increments: UpdateOperation[] = [];
    let kept = results;
    for (const { path, field } of definedFields(definition)) {
      if (path[0] !== key || field.kind !== 'counter') continue;
      const count = Number(resultAt(alone, path) ?? 0);
      const by = count - Number(resultAt(uncounted, path) ?? 0);
      if (by !== 0) increments.push({ kind: 'increment', path, by });
      if (by !== 0 || count === 0) kept = kept.filter((operation) => !equalValues(operation.path, path));
    }
    // M18. The removal before the `set` of a counter stays.
    const merged = kept.filter((operation, index) =>
      operation.kind === 'set' ? operation.value !== null : equalValues(kept[index + 1]?.path, operation.path),
    );

    const shown = moved.filter((source) => !hadSeenEmpty(source));
    const whole = run(this.#fieldsWith(shown, (source) => this.#withOtherParts(source)));
    const isJoined = ({ path, value }: Given) =>
      valueAt(before.state, path) != null &&
      equalValues(value, resultAt(alone, path)) &&
      !equalValues(value, resultAt(whole, path));
    if (whole.has(key) && merged.some(isJoined)) {
      const message = `a migration has joined the parts of ${shown.map(formatKeypath).join(', ')}: write the whole value`;
      this.refusal = new TransactionConflictError(message, { isLasting: true });
    }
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
  #withOtherParts(path: Path): Value {
    const { definition, after } = this.#write;
    const value = valueAt(after.state, path) ?? null;
    const sample = sampleOf(fieldBelow(rootOf(definition), path));
    if (typeof value === 'number') return value + 1;
    return isValueObject(value) && isValueObject(sample) ? Object.assign(emptyObject(), sample, value) : value;
  }
}
