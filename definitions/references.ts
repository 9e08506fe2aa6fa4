/** References: fields with the `_id` of a document of another collection. */

import { suggestion } from './check-conditions.ts';
import { isGraphqlName } from './check-fields.ts';
import type { CollectionDefinition, FieldDefinition } from './definitions.ts';
import { queriedPath } from './field-comparison.ts';
import { idsField, referenceShownBy, reservedFields, shownNames, storedKey } from './names.ts';
import { definedFields, referenceIn } from './values.ts';

/**
 * @param names those of all collections, including the invalid ones, which have faults of their own
 * @returns the definitions, each with the references that lead to its documents
 */
export function connectReferences(
  collections: readonly CollectionDefinition[],
  names: readonly string[],
  faults: string[],
): readonly CollectionDefinition[] {
  const connected = new Map(collections.map((definition) => [definition.name, definition]));
  for (const { name: collection, fields } of collections) {
    for (const { path: stored, field } of definedFields({ fields })) {
      const reference = referenceIn(field);
      if (reference === undefined) continue;
      const { to, reverse, onRemove } = reference;
      const path = queriedPath(stored, field);
      const fault = (problem: string) =>
        faults.push(`collection ${JSON.stringify(collection)}, field ${stored.join('.')}: ${problem}`);
      const target = connected.get(to);
      if (target === undefined) {
        if (!names.includes(to)) fault(`there is no collection ${to}: ${suggestion(to, names)}`);
        continue;
      }
      const problem = reverse === undefined ? undefined : problemOf(reverse, target);
      if (problem !== undefined) fault(problem);
      const { referencedBy = [], dependents = [] } = target;
      connected.set(to, {
        ...target,
        referencedBy: reverse === undefined ? referencedBy : [...referencedBy, { name: reverse, collection, path }],
        dependents: onRemove === undefined ? dependents : [...dependents, { collection, path, onRemove }],
      });
    }
  }
  return [...connected.values()];
}

/** Whether a reference of the collection leads to none of the given collections. */
export const refersOutside = (definition: CollectionDefinition, collections: ReadonlyMap<string, unknown>): boolean =>
  definedFields(definition).some(({ field }) => {
    const reference = referenceIn(field);
    return reference !== undefined && !collections.has(reference.to);
  });

/** Why the documents of a collection cannot have a reverse field of this name. */
function problemOf(reverse: string, { name, fields, referencedBy = [] }: CollectionDefinition): string | undefined {
  if (!isGraphqlName(reverse) || reservedFields.has(reverse))
    return `its reverse, ${reverse}, cannot be the name of a field`;
  const isTaken =
    Object.hasOwn(fields, storedKey(fields, reverse)) ||
    referenceShownBy(fields, reverse) !== undefined ||
    Object.entries(fields).some(([key, field]) => showsIdsAs(reverse, key, field)) ||
    referencedBy.some((other) => other.name === reverse);
  return isTaken ? `its reverse, ${reverse}, is a field of ${name} already: rename one of them` : undefined;
}

const showsIdsAs = (name: string, key: string, field: FieldDefinition): boolean =>
  field.kind === 'setOf' &&
  field.of.kind === 'reference' &&
  shownNames(key, field).some((shown) => idsField(shown.name) === name);
