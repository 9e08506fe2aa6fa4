/** What definitions say about references. */
import type { ShownDefinition, ShownField } from '../../../../definitions/shown-types.ts';
import { formatKeypath } from '../../../../replica/values/keypath.ts';
import { definedFields, nameAt, rootOf } from '../edits/fields.ts';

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
  const texts = Object.entries(definition?.fields ?? {}).filter(([, { kind }]) => kind === 'string');
  const named = texts.find(([key, { renamed = key }]) => isLabel(renamed));
  if (named) return formatKeypath([named[0]]);
  return definition?.search[0] ?? formatKeypath([texts[0]?.[0] ?? '_id']);
}
