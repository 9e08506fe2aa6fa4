/** What definitions say about references. */
import type { ShownDefinition, ShownField } from '../../../../definitions/shown-types.ts';
import { formatKeypath, readKeypath } from '../../../../replica/values/keypath.ts';
import { definedFields, nameAt, rootOf } from '../edits/fields.ts';
import { type JsonMap, valueAt } from '../edits/json.ts';

/** A field whose documents refer to those of another collection. */
export interface Referrer {
  readonly collection: string;
  readonly keypath: string;
  readonly name: string;
  readonly isSet: boolean;
  readonly isIndexed: boolean;
  readonly onRemove: ShownField['onRemove'];
}

export const referrersOf = (definitions: ReadonlyMap<string, ShownDefinition>, target: string): readonly Referrer[] =>
  [...definitions].flatMap(([collection, definition]) => {
    const root = rootOf(definition);
    return definedFields(root).flatMap(({ path, field }) => {
      const isSet = field.kind === 'setOf';
      const reference = isSet ? field.of : field;
      if (reference?.to !== target) return [];
      const keypath = formatKeypath(path);
      const isIndexed = definition.indexes.some(([first]) => first === keypath);
      return [{ collection, keypath, name: nameAt(root, path), isSet, isIndexed, onRemove: reference.onRemove }];
    });
  });

/** The generic filter for the documents that refer to one of these. */
export function referringTo({ keypath: path, isSet }: Referrer, ids: readonly string[]): object {
  const [only] = ids;
  if (ids.length === 1) return isSet ? { path, contains: only } : { path, eq: only };
  return isSet ? { or: ids.map((id) => ({ path, contains: id })) } : { path, in: ids };
}

export const isLabel = (name: string): boolean => /^(name|title|label|displayName)$/i.test(name);

/** The keypath of the text by which users know a document. */
export function labelOf(definition: ShownDefinition | undefined): string {
  const fields = Object.entries(definition?.fields ?? {});
  const named = fields.filter(([key, { renamed = key }]) => isLabel(renamed));
  const path = firstText(named) ?? named.flatMap(textWithin)[0];
  if (path) return formatKeypath(path);
  return definition?.search[0] ?? formatKeypath(firstText(fields) ?? ['_id']);
}

type Member = readonly [key: string, field: ShownField];

function firstText(members: readonly Member[]): readonly string[] | undefined {
  const found = members.find(([, { kind }]) => kind === 'string');
  return found && [found[0]];
}

/** A name may have parts, such as `name.common`. */
function textWithin([key, { fields = {} }]: Member): readonly (readonly string[])[] {
  const inner = firstText(Object.entries(fields));
  return inner ? [[key, ...inner]] : [];
}

const longestName = 100;

/** The text by which users know this document; undefined if it has only its id. */
export function nameOf(definition: ShownDefinition | null | undefined, value: JsonMap | null): string | undefined {
  const path = definition ? readKeypath(labelOf(definition)) : [Object.keys(value ?? {}).find(isLabel) ?? '_id'];
  const label = valueAt(value, path);
  if (typeof label !== 'string' || path[0] === '_id') return undefined;
  return label.slice(0, longestName).trim() || undefined;
}
