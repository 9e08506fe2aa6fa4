/**
 * Aggregates of documents by groups. They do not depend on the order in which documents are added and removed, so all
 * replicas agree to the last bit.
 */

import { BadUserInputError } from '../../../common/errors.ts';
import { queryLimits } from '../../../common/limits/queries.ts';
import { canonicalJson } from '../../values/canonical-json.ts';
import { inForm } from '../../values/forms.ts';
import { jsonFromValue } from '../../values/json.ts';
import type { Path } from '../../values/keypath.ts';
import { AttachmentToken, CollatedText, compareValues, isValueObject, type Value } from '../../values/value.ts';
import { type FieldReader, fieldReader, formAt, valueReader, withoutForm } from '../filters/fields.ts';
import { isMembersPath } from '../members.ts';
import type { StoredDocument } from '../stored-document.ts';
import {
  type Accumulator,
  accumulatorOf,
  type ComputationKind,
  type NumberKind,
  type Retained,
} from './accumulators.ts';
import { compilePeriod, type Period } from './periods.ts';

export interface Computation {
  readonly kind: ComputationKind;
  /** `sum`, `avg`, `min` and `max` leave out values that are not numbers. */
  readonly path: Path;
  /** Without it, `floats`. */
  readonly numbers?: NumberKind;
}

export interface GroupingDefinition {
  /**
   * The keypaths to group by. Without any, all documents are one group. At most one leads to a set or list: a document
   * is then in the group of each member, or in that of null if it has none.
   */
  readonly groupBy: readonly Path[];
  /** By the places in `groupBy`. Where there is one, a time counts as the beginning of its period. */
  readonly periods?: readonly (Period | undefined)[] | undefined;
  readonly compute: readonly Computation[];
}

/** The keypaths that the groups depend on. */
export const readPaths = ({ groupBy, compute }: GroupingDefinition): readonly Path[] => [
  ...groupBy,
  ...compute.map(({ path }) => path),
];

export const isByMembers = (path: Path): boolean => isMembersPath(withoutForm(path));

export interface Group {
  /** The values at the keypaths of `groupBy`; null also if nothing is there. Of 9.5 and 9.50, it has the first. */
  readonly key: readonly Value[];
  /** What the key sorts by, unless that is the key itself. */
  readonly rank?: readonly Value[] | undefined;
  readonly count: number;
  /** By the computations, in their order; null if no document has a value. */
  readonly values: readonly Value[];
}

/** In the order of their keys (L8). */
export const compareGroups = (a: Group, b: Group): number =>
  compareValues(a.rank ?? a.key, b.rank ?? b.key) || compareValues(a.key, b.key);

/** @throws {BadUserInputError} there are too many groups */
export function checkGroupCount(count: number): void {
  if (count > queryLimits.pageSize)
    throw new BadUserInputError(
      'groupBy',
      `gives more than ${queryLimits.pageSize} groups: group by something coarser`,
    );
}

/** The memory of a group besides its name, and of each of its computations. */
const groupBytes = 256;

interface Spelling {
  readonly key: readonly Value[];
  readonly count: number;
}

/** One of the groups that a document is in. */
interface Placement {
  readonly rank: readonly Value[];
  /** Undefined if ranks are the keys. */
  readonly key: readonly Value[] | undefined;
}

interface OpenGroup {
  readonly rank: readonly Value[];
  /** The keys that its documents have, by their text. Empty unless the groups are by a value in a form. */
  readonly spellings: Map<string, Spelling>;
  readonly accumulators: readonly Accumulator[];
  count: number;
}

export class Grouping {
  readonly #definition: GroupingDefinition;
  readonly #mayShrink: boolean;
  readonly #ranks: readonly FieldReader[];
  /** Undefined if ranks are the keys. */
  readonly #keys: readonly FieldReader[] | undefined;
  /** By the places in `groupBy`. */
  readonly #periods: readonly (((value: Value) => Value) | undefined)[];
  /** The place of the keypath of members; -1 if there is none. */
  readonly #several: number;
  readonly #computations: readonly { readonly read: FieldReader; readonly begin: () => Accumulator }[];
  readonly #groups = new Map<string, OpenGroup>();
  readonly #retained: Retained = { bytes: 0 };
  #documents = 0;

  /** @param mayShrink whether documents will be removed */
  constructor(definition: GroupingDefinition, mayShrink: boolean) {
    const { groupBy, periods = [], compute } = definition;
    this.#definition = definition;
    this.#mayShrink = mayShrink;
    const retained = mayShrink ? this.#retained : undefined;
    this.#periods = periods.map((period, place) => period && compilePeriod(period, formAt(groupBy[place] ?? [])));
    const readers = (readerOf: (path: Path) => FieldReader) =>
      groupBy.map((path, place): FieldReader => {
        const beginningOf = this.#periods[place];
        if (beginningOf === undefined) return readerOf(path);
        const read = fieldReader(withoutForm(path));
        return (document) => beginningOf(read(document) ?? null);
      });
    this.#ranks = readers(fieldReader);
    this.#keys = groupBy.some((path, place) => formAt(path) && !periods[place]) ? readers(valueReader) : undefined;
    this.#several = groupBy.findIndex(isByMembers);
    this.#computations = compute.map(({ kind, path, numbers = 'floats' }) => ({
      read: valueReader(path),
      begin: () => accumulatorOf(kind, { numbers, retained }),
    }));
  }

  get size(): number {
    return this.#groups.size;
  }

  /** Each counts once, in however many groups it is. */
  get documents(): number {
    return this.#documents;
  }

  /** An estimate of the memory that the groups take. */
  get bytes(): number {
    return this.#retained.bytes;
  }

  /** The names of the document's groups: equal for equal keys. */
  namesOf(document: StoredDocument): readonly string[] {
    return this.#placementsOf(document).map(({ rank }) => textOf(rank));
  }

  /** @returns the number of its groups */
  add(document: StoredDocument): number {
    const placements = this.#placementsOf(document);
    for (const { rank, key } of placements) {
      const group = this.#opened(rank);
      this.#count(group, key, 1);
      this.#eachValue(group, document, (accumulator, value) => accumulator.add(value));
    }
    this.#documents += 1;
    return placements.length;
  }

  /**
   * Adds documents that have the same values, each of which is its own key. Each computation gets its value only once.
   * @param values at the `readPaths` of the definition
   */
  addAlike(values: readonly (Value | undefined)[], count: number): void {
    const rank = this.#ranks.map((_, place) => (this.#periods[place] ?? itself)(values[place] ?? null));
    const group = this.#opened(rank);
    this.#count(group, this.#keys && rank.map((key) => (key instanceof CollatedText ? key.text : key)), count);
    this.#documents += count;
    for (const [place, accumulator] of group.accumulators.entries()) {
      const value = values[rank.length + place];
      if (value !== undefined && value !== null) accumulator.add(value);
    }
  }

  /** Takes out a document that was added. */
  remove(document: StoredDocument): void {
    this.#documents -= 1;
    for (const { rank, key } of this.#placementsOf(document)) {
      const name = textOf(rank);
      const group = this.#groups.get(name);
      if (group === undefined) continue;
      this.#count(group, key, -1);
      this.#eachValue(group, document, (accumulator, value) => accumulator.remove(value));
      if (group.count > 0) continue;
      this.#groups.delete(name);
      this.#retained.bytes -= this.#bytesOf(name);
    }
  }

  get(name: string): Group | undefined {
    const group = this.#groups.get(name);
    if (group === undefined) return undefined;
    const { rank, spellings, count, accumulators } = group;
    const values = accumulators.map(({ result }) => result);
    const [key] = Array.from(spellings.values(), ({ key }) => key).sort(compareValues);
    return key === undefined ? { key: rank, count, values } : { key, rank, count, values };
  }

  /** All groups, sorted. */
  groups(): readonly Group[] {
    return [...this.#groups.keys()].flatMap((name) => this.get(name) ?? []).sort(compareGroups);
  }

  /** The same groups, which change apart from these. It takes time for each group, and none for its documents. */
  copy(): Grouping {
    const copy = new Grouping(this.#definition, this.#mayShrink);
    copy.#retained.bytes = this.#retained.bytes;
    copy.#documents = this.#documents;
    for (const [name, group] of this.#groups) {
      const accumulators = group.accumulators.map((one) => one.copy(copy.#retained));
      copy.#groups.set(name, { ...group, spellings: new Map(group.spellings), accumulators });
    }
    return copy;
  }

  #placementsOf(document: StoredDocument): readonly Placement[] {
    const rank = valuesOf(this.#ranks, document);
    const key = this.#keys && valuesOf(this.#keys, document);
    const place = this.#several;
    if (place < 0) return [{ rank, key }];
    const form = formAt(this.#definition.groupBy[place] ?? []);
    const ranks = membersIn(rank[place]);
    const members = key ? membersIn(key[place]) : ranks;
    // A list may have one value in two spellings.
    const byName = new Map<string, Placement>();
    for (const [at, member] of members.entries()) {
      const ofMember = replaced(rank, place, ranks[at] ?? null);
      const name = textOf(ofMember);
      const shown = (form && inForm(form, member)) ?? member;
      if (!byName.has(name)) byName.set(name, { rank: ofMember, key: key && replaced(key, place, shown) });
    }
    return [...byName.values()];
  }

  #bytesOf(name: string): number {
    return name.length + groupBytes * (1 + this.#computations.length);
  }

  #opened(rank: readonly Value[]): OpenGroup {
    const name = textOf(rank);
    let group = this.#groups.get(name);
    if (group === undefined) {
      group = { rank, spellings: new Map(), accumulators: this.#computations.map(({ begin }) => begin()), count: 0 };
      this.#groups.set(name, group);
      this.#retained.bytes += this.#bytesOf(name);
    }
    return group;
  }

  /** @param key of the documents; undefined if ranks are the keys */
  #count(group: OpenGroup, key: readonly Value[] | undefined, change: number): void {
    group.count += change;
    if (key === undefined) return;
    const { spellings } = group;
    const text = textOf(key);
    const { size } = spellings;
    const count = (spellings.get(text)?.count ?? 0) + change;
    if (count === 0) spellings.delete(text);
    else spellings.set(text, { key, count });
    this.#retained.bytes += (spellings.size - size) * (groupBytes + text.length);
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

const itself = (value: Value): Value => value;

const valuesOf = (readers: readonly FieldReader[], document: StoredDocument): readonly Value[] =>
  readers.map((read) => read(document) ?? null);

const membersIn = (value: Value | undefined): readonly Value[] =>
  Array.isArray(value) && value.length > 0 ? value : [null];

/** Equal for equal keys, although a whole number may be a float or a bigint. */
function textOf(key: readonly Value[]): string {
  let text = '';
  for (const value of key) {
    // Each document needs its text, so the usual values take no detour through JSON.
    if (typeof value === 'string') text += `${value.length}"${value}`;
    else if (typeof value === 'object' && value !== null) text += canonicalJson(jsonFromValue(doubleOf(value)));
    else {
      const scalar = doubleOf(value);
      text += typeof scalar === 'bigint' ? `${scalar}n` : `${scalar},`;
    }
  }
  return text;
}

function doubleOf(value: Value): Value {
  if (typeof value === 'bigint') return BigInt(Number(value)) === value ? Number(value) : value;
  if (typeof value !== 'object' || value === null || value instanceof AttachmentToken) return value;
  if (!isValueObject(value)) return value.map(doubleOf);
  return Object.fromEntries(Object.entries(value).map(([key, member]) => [key, doubleOf(member)]));
}

/** Safari 15 lacks `Array.prototype.with`. */
const replaced = <Item>(items: readonly Item[], place: number, item: Item): Item[] =>
  items.map((other, at) => (at === place ? item : other));
