/** Adds the types `Person`, `PersonField` and `PersonConflict`. */
import type { CollectionDefinition, Definitions, FieldDefinition } from '../../definitions/definitions.ts';
import { idNameOf, shownNames } from '../../definitions/names.ts';
import { hasNonNull } from '../../definitions/non-null.ts';
import type { ConflictShape } from '../../resolvers/document.ts';
import { globalId } from '../../resolvers/typed/documents.ts';
import { documentField, typedConflicts } from '../../resolvers/typed/values.ts';
import type { Builder } from '../builder/builder.ts';
import { globalIdDescription } from '../types/node.ts';
import { exposeFields, outputFields } from './outputs.ts';
import { reverseFields } from './references.ts';
import type { SharedTypes } from './shared-types.ts';

export type FieldEnum = ReturnType<typeof addFieldEnum>;

export function addTypedDocument(
  builder: Builder,
  definition: CollectionDefinition,
  definitions: Definitions,
  fieldEnum: FieldEnum,
  types: SharedTypes,
): void {
  const { name, type, fields } = definition;
  const conflict = addConflict(builder, types.of(name).names.conflict, fieldEnum);
  const own = outputFields(builder, type, fields, types, (field) => definition.nonNull === true && hasNonNull(field));
  const { document: ref } = types.of(name);
  ref.implement({
    interfaces: ['Node'],
    description: definition.description ?? `A document of the collection \`${name}\`.`,
  });
  // Only fields that are added this way can give up their names to the app's own fields.
  builder.objectFields(ref, (t) => ({
    id: t.id({ description: globalIdDescription, resolve: globalId }),
    _id: t.id({ description: 'The id in the collection; it never changes.', resolve: ({ document }) => document.id }),
    // A collection may have a field of this name.
    conflicts: t.field({
      type: [conflict],
      description: 'The fields that were written concurrently. They keep what is not shown.',
      resolve: typedConflicts,
    }),
    ...exposeFields(t, own, documentField),
    ...reverseFields(t, definition, definitions, types),
    document: t.expose('document', {
      type: 'Document',
      description: 'The same document, through the generic API: conflicts, keypaths, the time of its newest value.',
    }),
  }));
}

const addConflict = (builder: Builder, type: string, fieldEnum: FieldEnum) =>
  builder.objectRef<ConflictShape>(type).implement({
    description: 'A field that was written concurrently.',
    fields: (t) => ({
      field: t.expose('field', { type: fieldEnum, description: 'The field.' }),
      path: t.exposeString('path', { description: 'The keypath, which may lead into the field.' }),
      shown: t.expose('shown', { type: 'FieldVariant', description: 'What the field shows.' }),
      retained: t.expose('retained', {
        type: ['FieldVariant'],
        description: 'What is kept beside it, until the next write of the field that has seen it.',
      }),
    }),
  });

export const addFieldEnum = (builder: Builder, { name, type, fields }: CollectionDefinition) =>
  builder.enumType(`${type}Field`, {
    description: `A field of \`${name}\`.`,
    values: fieldValues(Object.entries(fields)),
  });

/**
 * The values of an enum of fields. Resolvers get the keys under which documents store the fields. A result shows a key
 * by its last name, so `roomId` comes before `room`.
 */
export const fieldValues = (fields: readonly (readonly [string, FieldDefinition])[]) =>
  Object.fromEntries(
    fields.flatMap(([key, field]) =>
      shownNames(key, field).flatMap(({ name, deprecated }) => {
        const value = { value: key, description: `The field \`${name}\`.`, deprecationReason: deprecated };
        return [idNameOf(name, field) ?? [], name].flat().map((one) => [one, value]);
      }),
    ),
  );
