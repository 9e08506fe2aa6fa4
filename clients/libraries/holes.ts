/**
 * A hole is a field whose value the device lacks offline. A result has null there, and a `NOT_SYNCED` error with the
 * field's path. The adapters fill holes with the values that the library has. A hole that remains in a non-null field
 * must not reach a component as an ordinary null, because components rely on the schema's types.
 */
import type { GraphQLFormattedError } from 'graphql';
import type { Result } from '../client/api/types.ts';
import { isDevelopment } from '../connection/development.ts';
import { idOf, isContainer, partsOf, valueAt, withValueAt } from './data.ts';
import { isHole, isNonNullHole, lacksNonNull, type PageResult } from './results.ts';

export type ErrorPath = readonly (string | number)[];

/** @param knownAt gives undefined for a value that the library lacks, too */
export function withKnownValues(result: PageResult, knownAt: (path: ErrorPath) => unknown): PageResult {
  let { data } = result;
  const errors = [];
  for (const error of result.errors ?? []) {
    const { path = [] } = error;
    const known = isHole(error, result) ? knownAt(path) : undefined;
    if (known === undefined) errors.push(error);
    else data = withValueAt(data, path, known);
  }
  if (data === result.data) return result;
  return withErrors({ ...result, data, extensions: { ...result.extensions, stale: true } }, errors);
}

function withErrors({ errors: _, ...rest }: PageResult, errors: readonly GraphQLFormattedError[]): PageResult {
  return errors.length > 0 ? { ...rest, errors } : rest;
}

/**
 * The result with data that has some of the rows of `sources`, perhaps in other places. Each error moves with its row,
 * and is dropped with it.
 */
export function rearranged(result: PageResult, data: Result['data'], sources = [result]): PageResult {
  const placesByList = new Map<unknown, Map<unknown, number>>();
  function placeIn(list: unknown, row: unknown): number | undefined {
    if (!Array.isArray(list)) return undefined;
    const places = placesByList.get(list) ?? new Map(list.map((item, place) => [idOf(item) ?? item, place]));
    placesByList.set(list, places);
    return places.get(idOf(row) ?? row);
  }
  function moved(error: GraphQLFormattedError, source: Result): GraphQLFormattedError[] {
    if (error.path === undefined) return [error];
    const path: (string | number)[] = [];
    for (const [depth, step] of error.path.entries()) {
      const row = valueAt(source.data, error.path.slice(0, depth + 1));
      const next = typeof step === 'number' ? placeIn(valueAt(data, path), row) : step;
      if (next === undefined) return [];
      path.push(next);
    }
    return [{ ...error, path }];
  }
  const errors = sources.flatMap((source) => source.errors?.flatMap((error) => moved(error, source)) ?? []);
  return withErrors({ ...result, data }, errors);
}

/** Unchanged objects stay the same, because `rearranged` recognises a row without an id by its object. */
function without(value: unknown, rows: ReadonlySet<unknown>): unknown {
  if (!isContainer(value)) return value;
  const entries = Object.entries(value).filter(([, member]) => !rows.has(member));
  const kept = entries.map(([key, member]) => [key, without(member, rows)] as const);
  const isSame = kept.length === Object.keys(value).length && kept.every(([key, member]) => member === value[key]);
  if (isSame) return value;
  return Array.isArray(value) ? kept.map(([, member]) => member) : Object.fromEntries(kept);
}

/** The response keys that have had their warning. The app's documents bound their number. */
const warnedKeys = new Set<unknown>();

/** Without a warning, the developer would take the missing row for a lost write. */
function warnOfHiddenRow(path: ErrorPath): void {
  const key = path.at(-1);
  if (warnedKeys.has(key) || !isDevelopment()) return;
  warnedKeys.add(key);
  const remedy = 'Make the field nullable, share its resolver, or add the row by an optimistic update';
  console.warn(`Tideline: a new row shows only once the server has given its non-null field ${key}. ${remedy}.`);
}

/**
 * Leaves out each new row that lacks a non-null value, such as an unsent row under `strictNonNull`. So a list
 * that is on the screen stays there and stays live, and gets the row once the server has answered.
 */
export function withoutIncompleteRows({ seen, ...result }: PageResult): Result {
  if (seen === undefined || !lacksNonNull(result)) return result;
  const seenIds = new Set(partsOf(seen).flatMap(({ value }) => (Array.isArray(value) ? value.map(idOf) : [])));
  const isNew = (row: unknown) => idOf(row) === undefined || !seenIds.has(idOf(row));
  const incomplete = new Set<unknown>();
  for (const { path = [] } of result.errors?.filter((error) => isNonNullHole(error, result)) ?? []) {
    const rows = path.flatMap((step, at) =>
      typeof step === 'number' ? [valueAt(result.data, path.slice(0, at + 1))] : [],
    );
    const row = rows.find(isNew);
    if (!row) continue;
    incomplete.add(row);
    warnOfHiddenRow(path);
  }
  if (incomplete.size === 0) return result;
  const partial = { ...result, extensions: { ...result.extensions, partial: true } } as const;
  return rearranged(partial, without(result.data, incomplete) as Result['data']);
}

/** The result with no null in a non-null field. If need be it has only errors, as if the server were unreachable. */
export function typeSafe(given: PageResult): Result {
  const result = withoutIncompleteRows(given);
  return lacksNonNull(result) ? { errors: result.errors, extensions: result.extensions } : result;
}

/** A mutation's result, with the values of its optimistic response for the fields that the device lacks. */
export const withGuessedValues = (result: Result, guess: unknown): Result =>
  withKnownValues(result, (path) => valueAt(guess, path));

/** An app shows an error in the place of all data, so a nullable value that single rows lack must not count as one. */
export function withoutRowErrors(result: Result): Result {
  const { errors, ...rest } = result;
  const isInRow = (path: ErrorPath = []) => path.some((step) => typeof step === 'number');
  const areInRows = errors?.every((error) => isHole(error, result) && isInRow(error.path));
  return areInRows && !lacksNonNull(result) ? rest : result;
}

/**
 * Names the missing values of a queued mutation as holes, so that they are filled like those of a query. Otherwise
 * their nulls would replace values in the cache. `asSuccess` takes the remaining errors off again.
 */
export function withMissingAsHoles(result: Result): Result {
  const asHole = (error: GraphQLFormattedError) => ({
    ...error,
    extensions: { ...error.extensions, code: 'NOT_SYNCED' },
  });
  const errors = result.extensions.missing?.map(asHole);
  return errors ? { ...result, errors } : result;
}

/** A queued mutation has succeeded, even if its result lacks values of the server. */
export function asSuccess(result: Result): Result {
  const { errors, ...rest } = result;
  return rest.extensions.pending && errors?.every((error) => isHole(error, result)) ? rest : result;
}
