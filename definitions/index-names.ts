/** Names indexes as a definitions file does, for `explain` and the log. A name never has a value of a query. */
import { isIdPath, storedPath } from '../replica/query/filters/fields.ts';
import type { QueryNote } from '../replica/query/indexes/document-reader.ts';
import type { IndexField } from '../replica/query/indexes/index-fields.ts';
import type { Path } from '../replica/values/keypath.ts';
import { equalValues } from '../replica/values/value.ts';
import { isGraphqlName } from './check-fields.ts';
import type { CollectionDefinition, FieldDefinition } from './definitions.ts';
import { indexField, spelled } from './indexes.ts';
import { fieldAt } from './values.ts';

/** `['project', 'createdAt']`; `search` for the text index. */
export function indexName(definition: CollectionDefinition | undefined, fields: readonly IndexField[]): string {
  const names: string[] = [];
  for (const field of fields) {
    if (field.kind === 'words') return 'search';
    if (field.kind === 'conflicts' || field.kind === 'incomplete') return spelled([field.kind]);
    const path = storedPath(field.path);
    // The keypaths of merges begin with a control character.
    names.push(definedAt(definition, path)?.name ?? path.join('.').replace('\u0000', ''));
  }
  return spelled(names);
}

/** The line of a definition that declares the index which a query lacks; undefined if it lacks none. */
export function suggestedLine(
  definition: CollectionDefinition | undefined,
  { suggest }: QueryNote,
): string | undefined {
  const fields = suggest((path) => fieldFor(definition, path));
  return fields && `indexes: [${indexName(definition, fields)}]`;
}

/** The field of an index that a definition can declare for a keypath of a query. */
function fieldFor(definition: CollectionDefinition | undefined, path: Path): IndexField | undefined {
  const stored = storedPath(path);
  if (definition === undefined) {
    // A deeper key may be a value, such as the id of a user.
    return path.length === 1 && path.every(isGraphqlName) && !isIdPath(path) ? { kind: 'value', path } : undefined;
  }
  for (let length = 1; length <= stored.length; length += 1) {
    const above = stored.slice(0, length);
    const field = definedAt(definition, above)?.field;
    if (field === undefined) return undefined;
    if (field.kind === 'map') continue;
    const found = indexField({ path: above, field });
    if (field.kind === 'mapOf') return length < stored.length ? found : undefined;
    return equalValues(found.path, path) ? found : undefined;
  }
  return undefined;
}

/** A field with a keypath of its own, and its present name. */
function definedAt(
  definition: CollectionDefinition | undefined,
  path: Path,
): { readonly name: string; readonly field: FieldDefinition } | undefined {
  let field: FieldDefinition | undefined = definition && { kind: 'map', fields: definition.fields };
  const names: string[] = [];
  for (const key of path) {
    field = field?.kind === 'map' ? fieldAt(field.fields, key) : undefined;
    names.push(field?.renamed ?? key);
  }
  return field && { name: names.join('.'), field };
}
