/** A renamed field has several names, and one key in documents. What clients give under any name goes to that key. */

import { BadUserInputError } from '../common/errors.ts';
import { isRecord } from '../common/is-record.ts';
import { memoized } from '../common/memoized.ts';
import type { Path } from '../replica/values/keypath.ts';
import { LongNumber } from '../replica/values/long-number.ts';
import type { Members } from './check-conditions.ts';
import type { FieldDefinition, FieldDefinitions } from './definitions.ts';
import { laterNames, storedKey } from './names.ts';
import { definedFields, fieldAt, fieldBelow } from './values.ts';

/** The fields that are renamed, or have a renamed field within them, by their keys. */
export const withRenames = memoized(
  (fields: FieldDefinitions): ReadonlyMap<string, FieldDefinition> =>
    new Map(
      Object.entries(fields).filter(([key, field]) =>
        definedFields({ fields: { [key]: field } }).some((each) => each.field.renamed !== undefined),
      ),
    ),
);

/** The keypath at which documents store what a client names. */
export function storedKeypath(top: FieldDefinition | undefined, path: Path): Path {
  if (top?.kind !== 'map' || withRenames(top.fields).size === 0) return path;
  const [name, ...below] = path;
  if (name === undefined) return path;
  const key = storedKey(top.fields, name);
  return [key, ...storedKeypath(fieldAt(top.fields, key), below)];
}

/** A stored keypath for errors: the typed API knows a key such as `Flight Date` only by its field's name. */
export const namedPath = <Key extends string | number>(top: FieldDefinition | undefined, path: readonly Key[]) =>
  path.map((key, depth) => {
    const field = fieldBelow(top, path.slice(0, depth + 1));
    return (field?.hidesKey && field.renamed) || key;
  });

/** All keypaths that name a field, its stored keypath first. */
export function keypathsOf(top: FieldDefinition | undefined, path: Path): readonly Path[] {
  const [key = '', ...below] = path;
  const field = top?.kind === 'map' ? fieldAt(top.fields, key) : undefined;
  if (field === undefined) return [path];
  const ends = keypathsOf(field, below);
  return [key, ...laterNames(field)].flatMap((name) => ends.map((end) => [name, ...end]));
}

/** A value as JSON, and the value that its writer had read. */
interface Edit {
  readonly before?: unknown;
  readonly after: unknown;
}

/**
 * Both sides of an edit with stored keys. A client that sets one name in a document that it has read sends another
 * name back too, so the name whose value has changed counts.
 * @throws {BadUserInputError} two names of a field have changed, to different values
 */
export function withStoredKeys<Sides extends Edit>(
  top: FieldDefinition | undefined,
  edit: Sides,
  argument: string,
): Sides {
  if (top?.kind !== 'map' || withRenames(top.fields).size === 0 || !isPlain(edit.after)) return edit;
  const [before, after] = [copyOf(isPlain(edit.before) ? edit.before : {}), copyOf(edit.after)];
  for (const [key, field] of withRenames(top.fields)) {
    const names = [key, ...laterNames(field)];
    const given = names.filter((name) => name in after);
    const [written = given[0] ?? key, ...others] = given.filter((name) => !isSameJson(before[name], after[name]));
    const rival = others.find((name) => !isSameJson(after[name], after[written]));
    if (rival !== undefined)
      throw new BadUserInputError(argument, `${rival} is the same field as ${written}, its former name: choose one`);
    const read = [written, ...names].find((name) => name in before) ?? key;
    const member = withStoredKeys(field, { before: before[read], after: after[written] }, argument);
    for (const name of laterNames(field)) for (const side of [before, after]) delete side[name];
    if (member.before !== undefined) before[key] = member.before;
    if (member.after !== undefined) after[key] = member.after;
  }
  return { ...edit, before: isPlain(edit.before) ? before : edit.before, after };
}

/** Whether JSON has a field under two names. */
export function hasTwoNames(top: FieldDefinition | undefined, json: unknown): boolean {
  if (top?.kind !== 'map' || !isRecord(json)) return false;
  for (const [key, field] of withRenames(top.fields)) {
    const given = [key, ...laterNames(field)].filter((name) => Object.hasOwn(json, name));
    if (given.length > 1 || given.some((name) => hasTwoNames(field, json[name]))) return true;
  }
  return false;
}

const isPlain = (json: unknown): json is Members =>
  isRecord(json) && [null, Object.prototype].includes(Object.getPrototypeOf(json));

const copyOf = (members: Members): Record<string, unknown> => Object.assign(Object.create(null), members);

/** Literals, variables and stored documents have objects of different prototypes. */
export function isSameJson(a: unknown, b: unknown): boolean {
  if (Array.isArray(a) && Array.isArray(b))
    return a.length === b.length && a.every((item, at) => isSameJson(item, b[at]));
  if (a instanceof LongNumber && b instanceof LongNumber) return a.digits === b.digits;
  if (!isPlain(a) || !isPlain(b)) return Object.is(a, b);
  const keys = Object.keys(a);
  return keys.length === Object.keys(b).length && keys.every((key) => isSameJson(a[key], b[key]));
}
