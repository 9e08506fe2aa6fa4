/** The parts of keys that the scope of a spoke fixes, and the system documents that it gets for them. */

import { textOf } from '../../access/text.ts';
import { haveMinimums } from '../../definitions/counter-minimums.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { impliedFieldsOf } from '../../definitions/implied-defaults.ts';
import { haveUniqueKeys, keyedPath, type UniqueKey, uniqueKeysOf } from '../../definitions/unique-keys.ts';
import type { Filter } from '../../replica/query/filters/filter.ts';
import { impliedAt } from '../../replica/query/implied-values.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { fixedBy } from '../../replica/sites/filters.ts';
import type { SharedCollection, Spoke } from '../../replica/sites.ts';
import { shadowsOf } from '../../replica/values/collections.ts';
import { equalValues, type Value } from '../../replica/values/value.ts';
import {
  dividingFields,
  idOfKey,
  keysCollection,
  partsCollection,
  tagsOf,
} from '../../resolvers/constraints/deciders.ts';
import { answersCollection, requestsCollection } from '../../resolvers/constraints/key-requests.ts';
import { heldValues } from '../../resolvers/constraints/key-values.ts';
import { lastNumbersCollection } from '../../resolvers/constraints/last-numbers.ts';
import { shadowKeyOf, shadowValues } from '../../resolvers/constraints/shadows.ts';
import { fixedTagsOf, keyOfMinimums, writtenMinimums } from './minimum-parts.ts';

/** A spoke writes here that it has stopped deciding a part. */
export const releasesCollection = '__keyReleases';

/** A key of a collection that a spoke may write. */
export interface WrittenKey {
  readonly key: UniqueKey;
  /** For each field that can divide the key, the value that the scope fixes. */
  readonly fixed: readonly (Value | undefined)[];
  /** The conditions of the scope that fix them. Without any, the spoke has no part. */
  readonly filters: readonly Filter[];
}

export function writtenKeys(definitions: Definitions, scope: Spoke['scope']): readonly WrittenKey[] {
  return scope.flatMap(({ collection, filter, mayWrite }) => {
    const definition = mayWrite ? definitions.get(collection) : undefined;
    const conditions = filter ? fixedBy(filter).filter(({ value }) => value !== null) : [];
    return (definition ? uniqueKeysOf(definition) : []).map((key) => {
      const found = dividingFields(key).map((field) =>
        // A scope fixes only one spelling of a text, so it never divides a field that ignores case.
        conditions.find((condition) => equalValues(condition.path, keyedPath(field))),
      );
      return { key, fixed: found.map((one) => one?.value), filters: found.filter((one) => one !== undefined) };
    });
  });
}

const is = (field: string, value: Value): Filter => ({ kind: 'eq', path: [field], value });
const allOf = (filters: readonly Filter[]): Filter => ({ kind: 'and', filters });
const anyOf = (filters: readonly Filter[]): Filter => ({ kind: 'or', filters });

export const needDeciders = ({ collections }: Definitions): boolean =>
  haveUniqueKeys(collections) || haveMinimums(collections);

export function scopeWithKeys(definitions: Definitions, { name, scope }: Spoke): Spoke['scope'] {
  if (!needDeciders(definitions)) return scope;
  const keys = writtenKeys(definitions, scope);
  const minimums = writtenMinimums(definitions, scope);
  const values = [
    ...keys.map(({ key }) => idOfKey(key)),
    ...minimums.map(({ collection }) => keyOfMinimums(collection)),
  ];
  const parts = keys.filter(({ filters }) => filters.length > 0);
  const tagsOfParts = [
    ...parts.map(({ key, fixed }) => tagsOf(key, fixed)),
    ...minimums.filter(({ fixed }) => fixed.length > 0).map(fixedTagsOf),
  ];
  const inParts = tagsOfParts.map((tags) =>
    allOf(tags.flatMap((value) => (value === '' ? [] : { kind: 'contains', path: ['tags'], value }))),
  );
  const asked = anyOf([allOf([is('from', name), { kind: 'in', path: ['key'], values }]), ...inParts]);
  return [
    ...scope,
    { collection: keysCollection, filter: { kind: 'in', path: ['_id'], values }, mayWrite: false },
    { collection: partsCollection, filter: is('site', name), mayWrite: false },
    { collection: releasesCollection, filter: is('site', name), mayWrite: true },
    { collection: requestsCollection, filter: asked, mayWrite: true },
    { collection: answersCollection, filter: asked, mayWrite: true },
    { collection: lastNumbersCollection, filter: anyOf(inParts), mayWrite: true },
    ...scope.flatMap(({ collection }) => shadowed(definitions, collection, parts)),
  ];
}

function shadowed(
  definitions: Definitions,
  collection: string,
  all: readonly WrittenKey[],
): readonly SharedCollection[] {
  const parts = all.filter(({ key }) => key.collection === collection);
  const definition = definitions.get(collection);
  if (definition === undefined || parts.length === 0) return [];
  const fieldsOf = (document: StoredDocument) =>
    parts.flatMap(({ key, fixed }) => {
      const values = heldValues(key.fields, document);
      if (!values || fixed.some((value, place) => value !== undefined && !equalValues(value, values[place]))) return [];
      const { fields } = shadowKeyOf(key);
      return shadowValues(key, values).map((value, place) => [String(fields[place]?.path[0]), value] as const);
    });
  const keys = parts.flatMap(({ key }) => key.fields.map(({ path }) => path[0]));
  const basis = impliedAt(impliedFieldsOf(definition), keys).map(textOf).join();
  const shadows = { collection, filter: anyOf(parts.map(({ filters }) => allOf(filters))), fieldsOf, basis };
  return [{ collection: shadowsOf(collection), filter: undefined, mayWrite: false, shadows }];
}
