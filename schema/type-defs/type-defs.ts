/**
 * Serves an app's own SDL. Its types and fields are added to the Pothos builder like those of `extend`, so live
 * queries, sync and access rules treat them alike. Only a site with `typeDefs` loads this folder.
 */
import {
  type DocumentNode,
  type GraphQLSchema,
  isIntrospectionType,
  isObjectType,
  Kind,
  validateSchema,
} from 'graphql';
import { DefinitionError } from '../../common/errors.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import type { OwnSchema } from '../../definitions/own-schema.ts';
import type { IssueToken } from '../../definitions/tool-types.ts';
import type { DeclaredTypes } from '../own-schema.ts';
import { serverContexts } from '../server-context.ts';
import { borrow, type GeneratedSchema } from './borrowed-types.ts';
import { completed } from './completion.ts';
import { DirectiveFunctions } from './directive-functions.ts';
import { directiveFaults, directiveUsesIn } from './directive-uses.ts';
import { type FieldScope, resolutionsOf } from './field-resolvers.ts';
import { withMerges } from './merges-directive.ts';
import { PothosTypes } from './pothos-types.ts';
import { ResolverMaps } from './resolver-maps.ts';
import { documentsOf, placeOf, schemaOf } from './sdl.ts';
import { withoutSubgraphDirectives } from './subgraph-directives.ts';

/** @throws {DefinitionError} lists all faults, one per line, each with its place */
export function readTypeDefs(
  own: OwnSchema,
  definitions: Definitions,
  issueToken: IssueToken,
  generated: GeneratedSchema,
): DeclaredTypes {
  const subgraph = withoutSubgraphDirectives(documentsOf(own, definitions), definitions);
  const documents = withMerges(subgraph.documents);
  const borrowing = borrow(documents, own, definitions, generated);
  const sdl = schemaOf(borrowing.documents, own, borrowing.leaves);
  borrowing.mark(sdl);
  sdl.extensions = { entityKeys: subgraph.keys };
  const undecided = undecidedApi(documents, sdl, definitions);
  const uses = directiveUsesIn(documents, sdl);
  const ofDirectives = directiveFaults(uses, own.directives, sdl);
  const misfits = faultsOf(sdl, definitions);
  if (misfits.length > 0) refuse([...misfits, ...ofDirectives, ...undecided]);
  const maps = new ResolverMaps(own, sdl, definitions);
  const faults = [...maps.faults(definitions.extend !== undefined)];
  const directives = new DirectiveFunctions(uses, own.directives, faults);
  const scope: FieldScope = { sdl, definitions, maps, directives, contextOf: serverContexts(issueToken), faults };
  const types = Object.values(sdl.getTypeMap()).filter((type) => !isIntrospectionType(type));
  const resolutions = resolutionsOf(types.filter(isObjectType), scope);
  if (faults.length > 0 || undecided.length > 0) refuse([...faults, ...ofDirectives, ...undecided]);
  return {
    faults: ofDirectives,
    addTo(builder) {
      const pothos = new PothosTypes(builder, scope, resolutions);
      for (const type of types) pothos.add(type);
    },
    complete: (schema) => completed(schema, scope),
  };
}

function refuse(faults: readonly string[]): never {
  throw new DefinitionError(faults.join('\n'));
}

function faultsOf(sdl: GraphQLSchema, { collections }: Definitions): readonly string[] {
  // The generated API has a root type of queries, so the SDL may do without one.
  const errors = validateSchema(sdl).filter(({ message }) => !message.startsWith('Query root type must be provided'));
  const taken = collections.flatMap(({ name, type }) => {
    const declared = sdl.getType(type);
    if (declared === undefined || isObjectType(declared)) return [];
    const remedy = `give the collection another type name, such as ${type}Row, and let __resolveType choose the types`;
    return `${placeOf(declared.astNode)}: ${type} is no object type, so it cannot show the collection ${name}: ${remedy}`;
  });
  return [...errors.map(({ nodes, message }) => `${placeOf(nodes?.at(-1))}: ${message}`), ...taken];
}

/** A ported schema may keep its checks in resolvers, and generated fields would lead users around them. */
function undecidedApi(documents: readonly DocumentNode[], sdl: GraphQLSchema, { api }: Definitions): readonly string[] {
  if (api.stated.generated !== undefined) return [];
  const roots = [sdl.getQueryType(), sdl.getMutationType(), sdl.getSubscriptionType()].map((type) => type?.name);
  const root = documents
    .flatMap(({ definitions }) => definitions.filter((node) => node.kind === Kind.OBJECT_TYPE_DEFINITION))
    .find(({ name }) => roots.includes(name.value));
  if (root === undefined) return [];
  return [
    `${placeOf(root)}: ${root.name.value} is a root type of your own, so choose in the options of defineCollections what users get:`,
    '  api: { generated: false }  only your fields',
    '  api: { generated: true }   also the generated queries and mutations, which go around your resolvers',
  ];
}
