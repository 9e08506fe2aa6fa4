/** Output types of defined fields. */

import type { FieldMap, OutputRefShape } from '@pothos/core';
import { TypeMismatchError } from '../../common/errors.ts';
import { type ComparedType, typesByKind } from '../../definitions/comparisons.ts';
import type { FieldDefinition } from '../../definitions/definitions.ts';
import { firstName, idField, idsField, nestedType, shownNames } from '../../definitions/names.ts';
import { isNonNull } from '../../definitions/non-null.ts';
import { hasItems, referenceIn } from '../../definitions/values.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { Value } from '../../replica/values/value.ts';
import type { Context } from '../../resolvers/context.ts';
import { contextAt, readsOthers } from '../../resolvers/recording.ts';
import { type MapInDocument, memberField, shownText, shownValue } from '../../resolvers/typed/values.ts';
import type { Builder, ObjectFields } from '../builder/builder.ts';
import { fieldDescription } from './field-descriptions.ts';
import type { SharedTypes } from './shared-types.ts';

type NamedType = ComparedType | 'JSON' | 'Attachment' | OutputRefShape<unknown>;

interface OutputField {
  readonly name: string;
  readonly deprecated: string | undefined;
  /** The key under which documents store the field. */
  readonly key: string;
  readonly field: FieldDefinition;
  readonly isRequired: boolean;
  readonly type: (t: { listRef: ObjectFields<object>['listRef'] }) => NamedType;
}

/**
 * The output fields of an object type. Adds the types of maps among them to the schema.
 * @param mayRequire whether a field, or those within it, are non-null if they are required
 */
export function outputFields(
  builder: Builder,
  type: string,
  fields: Readonly<Record<string, FieldDefinition>>,
  types: SharedTypes,
  mayRequire: (field: FieldDefinition) => boolean,
): readonly OutputField[] {
  return Object.entries(fields).flatMap(([key, field]) => {
    const named = namedType(builder, nestedType(type, firstName(key, field)), field, types, mayRequire(field));
    return shownNames(key, field).map(
      (shown): OutputField => ({
        ...shown,
        key,
        field,
        isRequired: mayRequire(field) && isNonNull(field),
        type: (t) => listsOf(named, field, t),
      }),
    );
  });
}

/** @param read returns a field's value from the object behind the type */
export function exposeFields<Parent extends { readonly document: StoredDocument }>(
  t: ObjectFields<Parent>,
  fields: readonly OutputField[],
  read: (parent: Parent, key: string) => Value | undefined,
): FieldMap {
  const entries = fields.flatMap(({ name, deprecated, key, field, isRequired, type }) => {
    const options = { nullable: !isRequired, deprecationReason: deprecated, extensions: { isRequired } };
    const present = <Shown>(value: Shown, { document }: Parent): Shown => {
      if (value === null && isRequired) throw incomplete(document, name);
      return value;
    };
    const shown = { ...options, type: type(t), description: fieldDescription(field) };
    const resolve = (parent: Parent, _args: unknown, context: Context) =>
      shownValue(field, read(parent, key), parent.document, context);
    if (referenceIn(field) === undefined) {
      const checked: typeof resolve = (parent, args, context) => present(resolve(parent, args, context), parent);
      return [[name, t.field({ ...shown, resolve: isRequired ? checked : resolve })]] as const;
    }
    const isSet = field.kind === 'setOf';
    const value = t.field({
      ...shown,
      // So the first refusal of a result that is too large ends all nested sets, instead of each giving an error.
      nullable: !isSet,
      extensions: readsOthers,
      resolve: (parent, args, context, info) => resolve(parent, args, contextAt(context, info)) ?? (isSet ? [] : null),
    });
    if (isSet) {
      const ids: FieldDefinition = { kind: 'setOf', of: { kind: 'id' } };
      const ofIds = t.field({
        ...options,
        type: listsOf('ID', ids, t),
        description: `The \`_id\`s in \`${name}\`, whether or not their documents exist.`,
        resolve: (parent, _args, context) =>
          present(shownValue(ids, read(parent, key), parent.document, context), parent),
      });
      return [
        [name, value],
        [idsField(name), ofIds],
      ] as const;
    }
    const id = t.field({
      ...options,
      type: listsOf('ID', field, t),
      description: `The \`_id\` in \`${name}\`, whether or not its document exists.`,
      resolve: (parent) => present(shownText(read(parent, key)), parent),
    });
    return [
      [name, value],
      [idField(name), id],
    ] as const;
  });
  return Object.fromEntries(entries);
}

/** D12. Only the payload of a write, or a non-null field of a custom resolver, leads to an incomplete document. */
const incomplete = ({ collection, id }: StoredDocument, field: string) =>
  new TypeMismatchError(
    field,
    `is required, and document ${JSON.stringify(id)} of ${JSON.stringify(collection)} has no value of its kind: write one`,
  );

/** The type of a field, or of the innermost items of a list. */
function namedType(
  builder: Builder,
  nested: string,
  field: FieldDefinition,
  types: SharedTypes,
  mayRequire: boolean,
): NamedType {
  switch (field.kind) {
    case 'reference':
      return types.of(field.to).document;
    case 'enumeration':
      return types.enumeration(field);
    case 'json':
    case 'mapOf':
      return 'JSON';
    case 'attachment':
      return 'Attachment';
    case 'list':
    case 'setOf':
      return namedType(builder, nested, field.of, types, false);
    case 'map': {
      const fields = outputFields(builder, nested, field.fields, types, () => mayRequire);
      return builder.objectRef<MapInDocument>(nested).implement({
        description: fieldDescription(field),
        fields: (t) => exposeFields(t, fields, memberField),
      });
    }
    default:
      return typesByKind[field.kind];
  }
}

function listsOf(named: NamedType, field: FieldDefinition, t: { listRef: ObjectFields<object>['listRef'] }): NamedType {
  // The item may be null: this replica may not know the attachment yet.
  return hasItems(field) ? t.listRef(listsOf(named, field.of, t), { nullable: field.of.kind === 'attachment' }) : named;
}
