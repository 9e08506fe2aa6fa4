/** Builds the GraphQL schema: the generic API, the typed API of defined collections, and what custom resolvers add. */
import type { GraphQLSchema } from 'graphql';
import { DefinitionError } from '../common/errors.ts';
import { handled } from '../common/handled.ts';
import { invariant } from '../common/invariant.ts';
import { ApiNames } from '../definitions/api-names.ts';
import type { Definitions } from '../definitions/definitions.ts';
import { describeFailure } from '../definitions/error-place.ts';
import type { IssueToken } from '../definitions/tool-types.ts';
import { prepareForApps } from './app-schema.ts';
import { boundResults } from './bounded-results.ts';
import { type Builder, checkRegistered, createBuilder } from './builder/builder.ts';
import { addInterface, builtInView, collectionsView, runExtension } from './builder/views.ts';
import { addClientMutationIds } from './client-mutation-ids.ts';
import { addCollection } from './collections/collection.ts';
import { SharedTypes } from './collections/shared-types.ts';
import { addDeviceOperations } from './device-operations.ts';
import { exposureFaults } from './exposure.ts';
import { prepareCustomFields } from './extension.ts';
import { addFederation } from './federation.ts';
import { orderNamespaces } from './mutation-fields.ts';
import { recordFootprints } from './mutation-footprints.ts';
import { nameMutations } from './named-mutations.ts';
import { allowOwnIds } from './own-ids.ts';
import type { DeclaredTypes } from './own-schema.ts';
import { addPendingFields } from './pending-fields.ts';
import { helpersWith } from './pothos-helpers.ts';
import { withoutPrivateCollections } from './private-collections.ts';
import { profileFields } from './profiled-fields.ts';
import { bindTypeTests, serverContexts } from './server-context.ts';
import { addSync } from './sync.ts';
import { addAccess } from './types/access.ts';
import { addAggregates } from './types/aggregate.ts';
import { addAttachment } from './types/attachment.ts';
import { addChanges } from './types/changes.ts';
import { addConflicts } from './types/conflict.ts';
import { addDeciders } from './types/deciders.ts';
import { addDocument } from './types/document.ts';
import { addErasure } from './types/erasure.ts';
import { addFilter } from './types/filter.ts';
import { addHistory } from './types/history.ts';
import { addInspection } from './types/inspection.ts';
import { addLinks } from './types/links.ts';
import { addLive } from './types/live.ts';
import { addMigration } from './types/migration.ts';
import { addNode } from './types/node.ts';
import { addPage } from './types/page.ts';
import { addPresence } from './types/presence.ts';
import { addRefusedWrites } from './types/refused-writes.ts';
import { addReplica } from './types/replica.ts';
import { addReserve } from './types/reserve.ts';
import { addScalars } from './types/scalars.ts';
import { addTransaction } from './types/transaction.ts';
import { addUndo } from './types/undo.ts';
import { addViewer } from './types/viewer.ts';
import { addWriting } from './types/writing.ts';
import { acceptUploads, addUploadScalar } from './upload-scalar.ts';

/** The description of the schema, which documentation explorers show first. */
const description = `Begin with \`collections\`: it lists the collections that have documents. \`documents\` reads any of them, page by page, and
\`upsert\`, \`update\` and \`remove\` write. A collection that is defined in \`collections.ts\` also has typed fields:
\`countries\` has \`countries\`, \`country\`, \`upsertCountry\`, \`updateCountry\` and \`removeCountry\`. Subscriptions with the same
names send changes as they happen. \`replica\` shows the state of this server and of the other replicas of its site.`;

export const withoutServer: IssueToken = () => Promise.reject(new Error('issueToken needs a running server'));

/**
 * @param declared the definitions' `typeDefs`, which `loadSchema` reads
 * @throws {DefinitionError} a custom resolver does not fit the schema, or only seems to protect documents
 */
export function buildSchema(
  definitions: Definitions,
  issueToken = withoutServer,
  declared?: DeclaredTypes,
): GraphQLSchema {
  invariant(declared !== undefined || definitions.ownSchema === undefined, 'loadSchema builds a schema with typeDefs');
  const isExtended = declared !== undefined || definitions.extend !== undefined;
  const schema = isExtended ? withExtension(definitions, issueToken, declared) : withoutExtension(definitions);
  schema.description = description;
  recordFootprints(schema);
  nameMutations(schema, definitions);
  addClientMutationIds(schema);
  addPendingFields(schema, definitions);
  acceptUploads(schema);
  addDeviceOperations(schema);
  orderNamespaces(schema);
  profileFields(schema);
  boundResults(schema);
  prepareForApps(schema, definitions);
  const faults = [...(declared?.faults ?? []), ...exposureFaults(schema, definitions)];
  if (faults.length > 0) throw new DefinitionError(faults.join('\n'));
  return schema;
}

function withoutExtension(definitions: Definitions): GraphQLSchema {
  const names = new ApiNames(definitions.collections, []);
  return withoutPrivateCollections(generatedSchema(definitions, names), definitions.collections, names);
}

function withExtension(definitions: Definitions, issueToken: IssueToken, declared?: DeclaredTypes): GraphQLSchema {
  if (definitions.pothos) checkRegistered(definitions.pothos);
  try {
    const builder = createBuilder(definitions.pothos);
    const contextOf = serverContexts(issueToken);
    const tools = {
      ...helpersWith(contextOf),
      implement: (addInterface<Builder['$inferSchemaTypes']>).bind(undefined, builder),
      uploadScalar: addUploadScalar.bind(undefined, builder),
      issueToken: (...asked: Parameters<IssueToken>) => handled(issueToken(...asked)),
    };
    const documentTypes = definitions.collections.map(({ type }) => type);
    const own = runExtension(builder, documentTypes, (view) => {
      declared?.addTo(view);
      definitions.extend?.(view, tools);
    });
    const names = new ApiNames(definitions.collections, own.keys);
    addGenerated(builder, definitions, names);
    own.addHeldFields();
    const schema = allowOwnIds(schemaOf(builder, names), definitions.collections, names);
    const generated = generatedSchema(definitions, names);
    bindTypeTests(schema, generated, contextOf);
    prepareCustomFields(schema, generated, names, contextOf);
    return withoutPrivateCollections(declared?.complete(schema) ?? schema, definitions.collections, names);
  } catch (cause) {
    const option = definitions.extend ? 'extend' : 'typeDefs';
    throw new DefinitionError(`${option}: ${describeFailure(cause)}`, { cause });
  }
}

/** The schema without custom resolvers. */
export function generatedSchema(definitions: Definitions, names: ApiNames): GraphQLSchema {
  const builder = createBuilder();
  addGenerated(builder, definitions, names);
  return schemaOf(builder, names);
}

const schemaOf = (builder: Builder, names: ApiNames) => builder.toSchema({ sortSchema: false, extensions: { names } });

function addGenerated(builder: Builder, definitions: Definitions, names: ApiNames): void {
  const [builtIn, typed] = [builtInView(builder, names), collectionsView(builder, names)];
  addGeneric(builtIn, names);
  addReserve(builtIn, definitions);
  const types = new SharedTypes(typed, builtIn, definitions.collections, names);
  for (const definition of definitions.collections) addCollection(typed, definition, definitions, types);
  if (definitions.federation) addFederation(typed, definitions, types);
}

function addGeneric(builder: Builder, names: ApiNames): void {
  builder.queryType({
    description: 'Reads. All the fields of one query operation show the same version of the documents.',
  });
  builder.mutationType({
    description:
      'All the fields of one mutation operation are one transaction: applied together, in order, or not at all, and seen together by every other replica.',
  });
  builder.subscriptionType({
    description: 'Live queries: first the result, then an event for each transaction that changes it.',
  });
  addScalars(builder);
  addNode(builder, names);
  addFilter(builder);
  addDocument(builder);
  addPage(builder);
  addWriting(builder);
  addAttachment(builder);
  addReplica(builder);
  addConflicts(builder);
  addInspection(builder);
  addViewer(builder);
  addAccess(builder);
  addLive(builder);
  addTransaction(builder);
  addChanges(builder);
  addHistory(builder);
  addSync(builder);
  addAggregates(builder);
  addPresence(builder);
  addLinks(builder);
  addDeciders(builder);
  addErasure(builder);
  addRefusedWrites(builder);
  addMigration(builder);
  addUndo(builder);
}
