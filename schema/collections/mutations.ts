/** Adds the mutations of a collection, with their payloads. */
import type { CollectionDefinition } from '../../definitions/definitions.ts';
import { singularField } from '../../definitions/names.ts';
import { hasKeys } from '../../definitions/values.ts';
import type { TypedDocument } from '../../resolvers/nodes.ts';
import { typedWrites } from '../../resolvers/typed/writes.ts';
import {
  allArgument,
  argumentDescriptions,
  documentIdArgument,
  ifUnchangedSinceArgument,
  strategyArgument,
} from '../builder/arguments.ts';
import type { Builder } from '../builder/builder.ts';
import type { FieldEnum } from './document.ts';
import { creationInput, documentIncrement, documentInput, documentMembers } from './inputs.ts';
import type { CollectionTypes, SharedTypes } from './shared-types.ts';

export function addMutations(
  builder: Builder,
  definition: CollectionDefinition,
  fieldEnum: FieldEnum,
  types: SharedTypes,
): void {
  const { name, type } = definition;
  const { document, filter, names } = types.of(name);
  const writes = typedWrites(definition);
  const input = documentInput(builder, definition, types);
  const creation = creationInput(builder, definition, types);
  const increment = documentIncrement(builder, definition);
  const add = documentMembers(builder, definition, 'add', types);
  const discard = documentMembers(builder, definition, 'discard', types);
  const payload = addPayload(builder, definition, document);
  const payloadOfMany = addManyPayload(builder, definition, types.of(name));

  builder.mutationFields((t) => {
    // The compiler does not know this argument's name. Typed as `object`, it leaves the other argument's type intact.
    const documentArgument = (of: typeof input): object => ({
      [singularField(type)]: t.arg({ type: of, required: true, description: 'The fields to write.' }),
    });
    const changes = {
      set: t.arg({ type: input, description: 'Fields and their new values.' }),
      ...(increment && { increment: t.arg({ type: increment, description: 'Counters and what to add to them.' }) }),
      remove: t.arg({ type: [fieldEnum], description: 'Fields to remove.' }),
      ...(Object.values(definition.fields).some(hasKeys) && {
        removeKeys: t.arg.stringList({
          description: 'Keys to remove within fields, as keypaths: `size.width`, `prices["1.5"]`.',
        }),
      }),
      ...(add && { add: t.arg({ type: add, description: 'Members to add to sets.' }) }),
      ...(discard && { discard: t.arg({ type: discard, description: 'Members or keys to take out.' }) }),
    };
    const ifUnchangedSince = ifUnchangedSinceArgument(t.arg);
    const selection = {
      where: t.arg({ type: filter, required: true, description: argumentDescriptions.whereOfMany }),
      all: allArgument(t.arg),
    };
    return {
      [names.create]: t.field({
        type: payload,
        description: 'Creates a document. If its `_id` is taken, it fails with NOT_UNIQUE.',
        args: { ...documentArgument(creation) },
        resolve: writes.create,
      }),
      [`upsert${type}`]: t.field({
        type: payload,
        description: 'Creates or merges. Without `_id`, one is generated.',
        args: { ...documentArgument(input), strategy: strategyArgument(t.arg) },
        resolve: writes.upsert,
      }),
      [`update${type}`]: t.field({
        type: payload,
        description: '`set` replaces the fields it names, `remove` removes them, `increment` adds; all in one step.',
        args: { id: documentIdArgument(t.arg), ...changes, ifUnchangedSince },
        resolve: writes.update,
      }),
      [`remove${type}`]: t.field({
        type: 'IdsPayload',
        description: 'Removes the document. If it does not exist, `ids` is empty.',
        args: { id: documentIdArgument(t.arg), ifUnchangedSince },
        resolve: writes.remove,
      }),
      [names.upsertMany]: t.field({
        type: payloadOfMany,
        description: `Like \`upsert${type}\`, for many documents in one step.`,
        args: {
          documents: t.arg({ type: [input], required: true, description: 'The documents to write.' }),
          strategy: strategyArgument(t.arg),
        },
        resolve: writes.upsertMany,
      }),
      [names.updateMany]: t.field({
        type: payloadOfMany,
        description: `Like \`update${type}\`, for all documents of \`${name}\` that match.`,
        args: { ...selection, ...changes },
        resolve: writes.updateMany,
      }),
      [names.removeMany]: t.field({
        type: 'IdsPayload',
        description: `Removes all documents of \`${name}\` that match.`,
        args: selection,
        resolve: writes.removeMany,
      }),
    };
  });
}

/** Adds `PersonPayload`. */
const addPayload = (builder: Builder, { type }: CollectionDefinition, document: CollectionTypes['document']) =>
  builder.objectRef<TypedDocument>(`${type}Payload`).implement({
    description: 'The document that was written.',
    fields: (t) => ({
      [singularField(type)]: t.field({
        type: document,
        description: 'As the transaction leaves it.',
        resolve: (parent) => parent,
      }),
    }),
  });

/** Adds `PeoplePayload`. */
const addManyPayload = (builder: Builder, definition: CollectionDefinition, { document, names }: CollectionTypes) =>
  builder.objectRef<readonly TypedDocument[]>(names.manyPayload).implement({
    description: 'The documents that were written.',
    fields: (t) => ({
      [definition.plural]: t.field({
        type: [document],
        description: 'As the transaction leaves them.',
        resolve: (parent) => parent,
      }),
    }),
  });
