/**
 * Aggregates of documents by groups. docs/internals/live-queries.md.
 * L61. Aggregates do not depend on the order in which documents come and go.
 */
import { BadUserInputError } from '../../../errors.ts';
import { limits } from '../../../limits.ts';
import { canonicalJson } from '../../values/canonical-json.ts';
import { jsonFromValue } from '../../values/json.ts';
import type { Path } from '../../values/keypath.ts';
import { AttachmentToken, compareValues, isValueObject, type Value } from '../../values/value.ts';
import { type FieldReader, fieldReader } from '../filters/fields.ts';
import type { StoredDocument } from '../stored-document.ts';
import { type Accumulator, accumulatorOf, type ComputationKind, type Retained } from './accumulators.ts';

export interface Computation {
  readonly kind: ComputationKind;
  /** `sum`, `avg`, `min` and `max` leave out values that are not numbers. */
  readonly path: Path;
  /** Whether the numbers there are decimals, which are texts, and integers. */
  readonly isDecimal?: boolean;
}

export interface GroupingDefinition {
  /** Without any, all documents are one group. */
  readonly groupBy: readonly Path[];
  readonly compute: readonly Computation[];
}

/** The keypaths that the groups depend on. */
export const readPaths = ({ groupBy, compute }: GroupingDefinition): readonly Path[] => [
  ...groupBy,
  ...compute.map(({ path }) => path),
];

export interface Group {
  /** The values at the keypaths of `groupBy`; null also if nothing is there. */
  readonly key: readonly Value[];
  readonly count: number;
  /** By the computations, in their order; null if no document has a value. */
  readonly values: readonly Value[];
}

/** In the order of their keys (L8). */
export const compareGroups = (a: Group, b: Group): number => compareValues(a.key, b.key);

/** @throws {BadUserInputError} there are too many groups */
export function checkGroupCount(count: number): void {
  if (count > limits.pageSize)
    throw new BadUserInputError('groupBy', `gives more than ${limits.pageSize} groups: group by something coarser`);
}

/** The memory of a group besides its name, and of each of its computations. */
const groupBytes = 256;

interface OpenGroup {
  readonly key: readonly Value[];
  readonly accumulators: readonly Accumulator[];
  count: number;
}

export class Grouping {
  readonly #definition: GroupingDefinition;
  readonly #mayShrink: boolean;
  readonly #keys: readonly FieldReader[];
  readonly #computations: readonly { readonly read: FieldReader; readonly begin: () => Accumulator }[];
  readonly #groups = new Map<string, OpenGroup>();
  readonly #retained: Retained = { bytes: 0 };

  /** @param mayShrink whether documents will be removed */
  constructor(definition: GroupingDefinition, mayShrink: boolean) {
    const { groupBy, compute } = definition;
    this.#definition = definition;
    this.#mayShrink = mayShrink;
    const retained = mayShrink ? this.#retained : undefined;
    this.#keys = groupBy.map(fieldReader);
    this.#computations = compute.map(({ kind, path, isDecimal = false }) => ({
      read: fieldReader(path),
      begin: () => accumulatorOf(kind, { isDecimal, retained }),
    }));
  }

  get size(): number {
    return this.#groups.size;
  }

  /** An estimate of the memory that the groups take. */
  get bytes(): number {
    return this.#retained.bytes;
  }

  /** The name of the document's group: equal for equal keys. */
  nameOf(document: StoredDocument): string {
    return textOf(this.#keyOf(document));
  }

  add(document: StoredDocument): void {
    const key = this.#keyOf(document);
    const name = textOf(key);
    let group = this.#groups.get(name);
    if (group === undefined) {
      group = { key, accumulators: this.#computations.map(({ begin }) => begin()), count: 0 };
      this.#groups.set(name, group);
      this.#retained.bytes += this.#bytesOf(name);
    }
    group.count += 1;
    this.#eachValue(group, document, (accumulator, value) => accumulator.add(value));
  }

  /** Takes out a document that was added. */
  remove(document: StoredDocument): void {
    const name = this.nameOf(document);
    const group = this.#groups.get(name);
    if (group === undefined) return;
    group.count -= 1;
    this.#eachValue(group, document, (accumulator, value) => accumulator.remove(value));
    if (group.count > 0) return;
    this.#groups.delete(name);
    this.#retained.bytes -= this.#bytesOf(name);
  }

  get(name: string): Group | undefined {
    const group = this.#groups.get(name);
    return group && { key: group.key, count: group.count, values: group.accumulators.map(({ result }) => result) };
  }

  /** All groups, sorted. */
  groups(): readonly Group[] {
    return [...this.#groups.keys()].flatMap((name) => this.get(name) ?? []).sort(compareGroups);
  }

  /** The same groups, which change apart from these. It takes time for each group, and none for its documents. */
  copy(): Grouping {
    const copy = new Grouping(this.#definition, this.#mayShrink);
    copy.#retained.bytes = this.#retained.bytes;
    for (const [name, group] of this.#groups)
      copy.#groups.set(name, { ...group, accumulators: group.accumulators.map((one) => one.copy(copy.#retained)) });
    return copy;
  }

  #bytesOf(name: string): number {
    return name.length + groupBytes * (1 + this.#computations.length);
  }

  #keyOf(document: StoredDocument): readonly Value[] {
    return this.#keys.map((read) => read(document) ?? null);
  }

  #eachValue(
    { accumulators }: OpenGroup,
    document: StoredDocument,
    take: (accumulator: Accumulator, value: Value) => void,
  ): void {
    for (const [index, accumulator] of accumulators.entries()) {
      const value = this.#computations[index]?.read(document);
      if (value !== undefined && value !== null) take(accumulator, value);
    }
  }
}

/** Equal for equal keys, although a whole number may be a float or a bigint. */
const textOf = (key: readonly Value[]): string => canonicalJson(key.map((value) => jsonFromValue(doubleOf(value))));

function doubleOf(value: Value): Value {
  if (typeof value === 'bigint') return BigInt(Number(value)) === value ? Number(value) : value;
  if (typeof value !== 'object' || value === null || value instanceof AttachmentToken) return value;
  if (!isValueObject(value)) return value.map(doubleOf);
  return Object.fromEntries(Object.entries(value).map(([key, member]) => [key, doubleOf(member)]));
}
