/**
 * D42. Merges an earlier write to a part of a moved map, set or counter into the moved value. The function gets that
 * part alone, so its results would replace the rest. docs/internals/migrations.md
 */
import { TransactionConflictError } from '../common/errors.ts';
import { migrationLimits } from '../common/limits/migrations.ts';
import { valueAt } from '../replica/crdt/document.ts';
import type { UpdateOperation } from '../replica/crdt/writes.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { Path } from '../replica/values/keypath.ts';
import { emptyObject, equalValues, isValueObject, type Value } from '../replica/values/value.ts';
import type { CollectionDefinition } from './definitions.ts';
import { type Fields, isOld, migrated, without } from './migrate.ts';
import { clearingsOf, type Given, isBlank, sampleOf } from './migrated-clearings.ts';
import { withMember } from './migrated-conflicts.ts';
import { resultAt } from './migrated-inputs.ts';
import { definedFields, fieldAt } from './values.ts';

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
  /** The keys of the old fields that hold nothing but the written parts. */
  readonly #sources: readonly string[];
  /** Set if a result depends on the parts that are gone. */
  refusal: TransactionConflictError | undefined;

  constructor(write: PartialWrite) {
    const { definition, given, before } = write;
    const cleared = new Set(clearingsOf(definition, given).flatMap(({ path }) => (path.length === 1 ? path : [])));
    const parts = given.filter(
      ({ kind, path, value }) => kind === 'increment' || path.length > 1 || isValueObject(value),
    );
    const keys = new Set(parts.flatMap(({ path }) => path.slice(0, 1)));
    this.#write = write;
    this.#sources = [...keys].filter(
      (key) => isOld(definition, key) && !cleared.has(key) && isBlank(valueAt(before.state, [key])),
    );
  }

  /** @param results the operations that follow from the write (D33) */
  merge(results: readonly UpdateOperation[]): readonly UpdateOperation[] {
    if (this.#sources.length === 0) return results;
    const { definition, before, after } = this.#write;
    const keys = new Set([...migrated(definition, after).fields.keys(), ...results.map(({ path }) => path[0] ?? '')]);
    const targets = [...keys].filter((key) => !this.#sources.includes(key) && valueAt(before.state, [key]) != null);
    let operations = results;
    for (const key of targets.slice(0, migrationLimits.migrateTrials)) {
      const own = operations.filter(({ path }) => path[0] === key);
      operations = [...operations.filter(({ path }) => path[0] !== key), ...this.#mergeInto(key, own)];
    }
    return operations;
  }

  #mergeInto(key: string, results: readonly UpdateOperation[]): readonly UpdateOperation[] {
    const { definition, before, after, hadSeenEmpty } = this.#write;
    const run = (instead: Fields) => migrated(definition, after, new Map([...instead, [key, null]])).fields;
    const alone = run(new Map());
    const moved = this.#sources.filter((source) => alone.has(source) && isBlank(alone.get(source)));
    if (equalValues(alone.get(key), run(without(moved)).get(key))) return results;

    const uncounted = run(this.#withoutIncrements());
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

    const shown = moved.filter((source) => !hadSeenEmpty([source]));
    const whole = run(new Map(shown.map((source) => [source, this.#withOtherParts(source)])));
    const isJoined = ({ path, value }: Given) =>
      valueAt(before.state, path) != null &&
      equalValues(value, resultAt(alone, path)) &&
      !equalValues(value, resultAt(whole, path));
    if (whole.has(key) && merged.some(isJoined)) {
      const message = `a migration has joined the parts of ${shown.join(', ')}: write the whole value`;
      this.refusal = new TransactionConflictError(message, { isLasting: true });
    }
    return [...merged, ...increments];
  }

  #withoutIncrements(): Fields {
    const { given, after } = this.#write;
    const fields = new Map(this.#sources.map((key) => [key, valueAt(after.state, [key]) ?? null]));
    for (const { kind, path } of given) {
      const [key = '', ...below] = path;
      if (kind === 'increment' && fields.has(key)) fields.set(key, withMember(fields.get(key), below, 0));
    }
    return fields;
  }

  /** Samples stand in for the parts that have moved. */
  #withOtherParts(key: string): Value {
    const { definition, after } = this.#write;
    const value = valueAt(after.state, [key]) ?? null;
    const sample = sampleOf(fieldAt(definition.fields, key));
    if (typeof value === 'number') return value + 1;
    return isValueObject(value) && isValueObject(sample) ? Object.assign(emptyObject(), sample, value) : value;
  }
}
