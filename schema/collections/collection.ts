/** Adds a defined collection to the schema: its types and its root fields. */

import type { CollectionDefinition, Definitions } from '../../definitions/definitions.ts';
import { liveCollectionType, singularField } from '../../definitions/names.ts';
import { typedReads } from '../../resolvers/typed/documents.ts';
import { typedSubscriptions } from '../../resolvers/typed/subscriptions.ts';
import { documentIdArgument, liveArguments, pageArguments, resumeArgument } from '../builder/arguments.ts';
import type { Builder } from '../builder/builder.ts';
import { afterDescription } from '../types/live.ts';
import { addListChanges, addLiveDocument, addLiveList } from '../types/live-events.ts';
import { addConnection } from '../types/page.ts';
import { addTypedAggregates } from './aggregates.ts';
import { addFieldEnum, addTypedDocument } from './document.ts';
import { addFilter, addOrder, documentInput } from './inputs.ts';
import { addMutations } from './mutations.ts';
import { queryArguments } from './references.ts';
import type { SharedTypes } from './shared-types.ts';

export function addCollection(
  builder: Builder,
  definition: CollectionDefinition,
  definitions: Definitions,
  types: SharedTypes,
): void {
  const { name, plural, type, description } = definition;
  const singular = singularField(type);
  const reads = typedReads(definition);
  const own = types.of(name);
  const fieldEnum = addFieldEnum(builder, definition);
  addTypedDocument(builder, definition, definitions, fieldEnum, types);
  addFilter(builder, definition, types);
  addOrder(builder, definition, types);
  addConnection(builder, own.shown, `${type}Edge`, own.connection);
  if (definition.api === false) {
    documentInput(builder, definition, types);
    return;
  }

  builder.queryFields((t) => ({
    [singular]: t.field({
      type: own.document,
      nullable: true,
      description: description ?? `One document of the collection \`${name}\`; null if there is none with that id.`,
      args: { id: documentIdArgument(t.arg) },
      resolve: reads.one,
    }),
    [plural]: t.field({
      type: own.connection,
      description: description ?? `Documents of the collection \`${name}\`, page by page.`,
      args: {
        ...queryArguments(t.arg, own),
        ...pageArguments(t.arg),
      },
      resolve: reads.page,
    }),
  }));

  addMutations(builder, definition, fieldEnum, types);
  addTypedAggregates(builder, definition, types);

  const subscriptions = typedSubscriptions(definition);
  const changes = addListChanges(builder, own.shown, `Live${type}`);
  const liveList = addLiveList(builder, own.shown, liveCollectionType(definition), changes);
  const liveOne = addLiveDocument(builder, own.shown, `Live${type}`, singular);
  builder.subscriptionFields((t) => ({
    [singular]: t.field({
      type: liveOne,
      description: `Watches one document of the collection \`${name}\`.`,
      args: { id: documentIdArgument(t.arg), after: resumeArgument(t.arg) },
      subscribe: subscriptions.liveOne,
      resolve: (event) => event,
    }),
    [plural]: t.field({
      type: liveList,
      description: afterDescription,
      args: {
        ...queryArguments(t.arg, own),
        ...liveArguments(t.arg),
      },
      subscribe: subscriptions.live,
      resolve: (event) => event,
    }),
  }));
}
