/** Gives the type of each collection the field `_pending`, which only a device answers with true. */
import { GraphQLBoolean, type GraphQLField, GraphQLNonNull, type GraphQLSchema, isObjectType } from 'graphql';
import type { Definitions } from '../definitions/definitions.ts';
import { fieldsOf } from './graphql-versions.ts';

const _pending = {
  type: new GraphQLNonNull(GraphQLBoolean),
  description: 'On a device: whether an unconfirmed mutation wrote this document. False at the server.',
  extensions: { isPendingMark: true },
  resolve: () => false,
};

/** A collection or a custom resolver that has taken the name keeps it. */
export function addPendingFields(schema: GraphQLSchema, { collections }: Definitions): void {
  for (const type of collections.map((collection) => schema.getType(collection.type)).filter(isObjectType))
    for (const field of fieldsOf(type.name, { _pending })) type.getFields()._pending ??= field;
}

export const isPendingField = ({ extensions }: GraphQLField<unknown, unknown>): boolean =>
  extensions.isPendingMark === true;
