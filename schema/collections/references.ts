/** The fields of a document that list the documents that refer to it. */

import type { FieldMap } from '@pothos/core';
import { invariant } from '../../common/invariant.ts';
import type { CollectionDefinition, Definitions } from '../../definitions/definitions.ts';
import { storedPath } from '../../replica/query/filters/fields.ts';
import type { TypedDocument } from '../../resolvers/nodes.ts';
import { contextAt, readsOthers } from '../../resolvers/recording.ts';
import { typedReads } from '../../resolvers/typed/documents.ts';
import { type Arguments, argumentDescriptions, pageArguments, searchArgument } from '../builder/arguments.ts';
import type { ObjectFields } from '../builder/builder.ts';
import type { CollectionTypes, SharedTypes } from './shared-types.ts';

/** `where` of a collection, and `search` if it has a text index. */
export const selectingArguments = (arg: Arguments, { filter, hasSearch }: CollectionTypes) => ({
  where: arg({ type: filter, description: argumentDescriptions.where }),
  ...(hasSearch && { search: searchArgument(arg) }),
});

export const queryArguments = (arg: Arguments, types: CollectionTypes) => ({
  ...selectingArguments(arg, types),
  orderBy: arg({ type: [types.order], description: argumentDescriptions.orderBy }),
});

export const reverseFields = (
  t: ObjectFields<TypedDocument>,
  { referencedBy = [] }: CollectionDefinition,
  definitions: Definitions,
  types: SharedTypes,
): FieldMap =>
  Object.fromEntries(
    referencedBy.map(({ name, collection, path }) => {
      const definition = definitions.get(collection);
      invariant(definition !== undefined, 'a reference stands in a defined collection');
      const { pageOf } = typedReads(definition);
      const field = t.field({
        type: types.of(collection).connection,
        description: `The documents of \`${collection}\` that refer to this one by \`${storedPath(path).join('.')}\`, page by page.`,
        args: { ...queryArguments(t.arg, types.of(collection)), ...pageArguments(t.arg) },
        extensions: readsOthers,
        resolve: ({ document }, args, context, info) => pageOf(path, document.id, args, contextAt(context, info), info),
      });
      return [name, field];
    }),
  );
