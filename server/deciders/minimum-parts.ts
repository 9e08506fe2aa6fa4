/**
 * The minimums of a collection count as one key, which the hub divides into parts as it does a unique key. Its
 * fields are those that the scopes of spokes fix, so the values of a document say which site decides its minimums.
 */
import { hash } from 'node:crypto';
import { minimumsOf } from '../../definitions/counter-minimums.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import type { Condition } from '../../definitions/rules.ts';
import { storedPath } from '../../replica/query/filters/fields.ts';
import { fixedBy } from '../../replica/sites/filters.ts';
import type { Spoke } from '../../replica/sites.ts';
import type { DocumentWriter } from '../../replica/transaction.ts';
import { formatKeypath, type Path } from '../../replica/values/keypath.ts';
import { equalValues, type Value } from '../../replica/values/value.ts';
import {
  keysCollection,
  type Part,
  putRecord,
  recordIn,
  type SharedKey,
  vacantPart,
} from '../../resolvers/constraints/deciders.ts';

/** The minimums of a collection that a spoke may write. */
export interface WrittenMinimums {
  readonly collection: string;
  /** For operators. */
  readonly counters: readonly string[];
  /** The fields that any spoke fixes, by the definitions. */
  readonly dividingPaths: readonly Path[];
  /** The values that the spoke's filter fixes, such as its shop. If there are none, the spoke decides no document. */
  readonly fixed: readonly { readonly path: Path; readonly value: Value }[];
}

const spelled = (_: string, value: unknown): unknown => (typeof value === 'bigint' ? { $: String(value) } : value);

/** Sites store these hashes, so they must never change. */
const hashOf = (...values: readonly unknown[]): string =>
  hash('sha256', JSON.stringify(['min', ...values], spelled), 'base64url').slice(0, 22);

export const keyOfMinimums = (collection: string): string => hashOf(collection);

/** Empty for a field without a value. */
export const tagOf = (collection: string, path: Path, value: Value | undefined): string =>
  (value ?? null) === null ? '' : hashOf(collection, path, value);

export const fixedTagsOf = ({ collection, fixed }: WrittenMinimums): readonly string[] =>
  fixed.map(({ path, value }) => tagOf(collection, path, value));

export function writtenMinimums(definitions: Definitions, scope: Spoke['scope']): readonly WrittenMinimums[] {
  return scope.flatMap(({ collection, filter, mayWrite }) => {
    const definition = mayWrite ? definitions.get(collection) : undefined;
    const counters = (definition ? minimumsOf(definition) : []).map(({ names }) => names.join('.'));
    if (counters.length === 0) return [];
    const fixed = (filter ? fixedBy(filter) : []).filter(({ value }) => value !== null);
    return { collection, counters, dividingPaths: dividingPathsOf(definitions, collection), fixed };
  });
}

export function dividingPathsOf({ spokes }: Pick<Definitions, 'spokes'>, collection: string): readonly Path[] {
  const scopes = [...(spokes?.values() ?? [])].flat();
  const written = scopes.filter((shared) => shared.mayWrite && shared.collection === collection);
  return distinctPaths(written.flatMap(({ where }) => (where ? fixedPathsIn(where) : [])));
}

function fixedPathsIn(condition: Condition): readonly Path[] {
  if (condition.kind === 'and') return condition.conditions.flatMap(fixedPathsIn);
  if (condition.kind !== 'eq') return [];
  const keys = condition.path.filter((key) => typeof key === 'string');
  return keys.length === condition.path.length ? [keys] : [];
}

/** Keeps the first of equal paths in its place. */
export const distinctPaths = (paths: readonly Path[]): readonly Path[] => [
  ...new Map(paths.map((path) => [JSON.stringify(path), path])).values(),
];

/**
 * Records the key, and the way in which the spoke divides it. New fields go to the end, so that tags keep their places.
 * @returns the part of the spoke, if it has one
 */
export function shareMinimums(writer: DocumentWriter, written: WrittenMinimums): readonly Part[] {
  const { collection, counters, dividingPaths, fixed } = written;
  const key = keyOfMinimums(collection);
  const stored = writer.stored(keysCollection, key);
  const known = stored ? recordIn<SharedKey>(stored) : { divisions: [] };
  const paths = distinctPaths([...(known.paths ?? []), ...dividingPaths, ...fixed.map(({ path }) => path)]);
  const tags = paths.map((path) => tagOf(collection, path, fixed.find((one) => equalValues(one.path, path))?.value));
  const places = tags.flatMap((tag, place) => (tag === '' ? [] : place));
  const isNew = places.length > 0 && !known.divisions.some((other) => equalValues(other, places));
  const shared = { divisions: isNew ? [...known.divisions, places] : known.divisions, paths };
  if (!equalValues(known, shared)) putRecord(writer, keysCollection, key, shared);
  const named = fixed.map(({ path, value }) => [formatKeypath(storedPath(path)), value] as const);
  return places.length === 0 ? [] : [vacantPart({ key, tags, collection, fields: counters, fixed: named })];
}
