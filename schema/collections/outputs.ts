/** Output types of defined fields. */

import type { FieldMap, OutputRefShape } from '@pothos/core';
import { type ComparedType, typesByKind } from '../../definitions/comparisons.ts';
import type { FieldDefinition } from '../../definitions/definitions.ts';
import { firstName, idField, idsField, nestedType, shownNames } from '../../definitions/names.ts';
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
  readonly type: (t: { listRef: ObjectFields<object>['listRef'] }) => NamedType;
}

/** The output fields of an object type. Adds the types of maps among them to the schema. */
export function outputFields(
  builder: Builder,
  type: string,
  fields: Readonly<Record<string, FieldDefinition>>,
  types: SharedTypes,
): readonly OutputField[] {
  return Object.entries(fields).flatMap(([key, field]) => {
    const named = namedType(builder, nestedType(type, firstName(key, field)), field, types);
    return shownNames(key, field).map(
      (shown): OutputField => ({
        ...shown,
        key,
        field,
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
  const entries = fields.flatMap(({ name, deprecated, key, field, type }) => {
    const options = { nullable: true, deprecationReason: deprecated } as const;
    const shown = { ...options, type: type(t), description: fieldDescription(field) };
    const resolve = (parent: Parent, _args: unknown, context: Context) =>
      shownValue(field, read(parent, key), parent.document, context);
    if (referenceIn(field) === undefined) return [[name, t.field({ ...shown, resolve })]] as const;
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
        resolve: (parent, _args, context) => shownValue(ids, read(parent, key), parent.document, context),
      });
      return [
        [name, value],
        [idsField(name), ofIds],
      ] as const;
    }
    const id = t.id({
      ...options,
      description: `The \`_id\` in \`${name}\`, whether or not its document exists.`,
      resolve: (parent) => shownText(read(parent, key)),
    });
    return [
      [name, value],
      [idField(name), id],
    ] as const;
  });
  return Object.fromEntries(entries);
}

/** The type of a field, or of the innermost items of a list. */
function namedType(builder: Builder, nested: string, field: FieldDefinition, types: SharedTypes): NamedType {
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
      return namedType(builder, nested, field.of, types);
    case 'map': {
      const fields = outputFields(builder, nested, field.fields, types);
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
