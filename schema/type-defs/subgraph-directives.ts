/** Reads the SDL of an Apollo Federation subgraph. The option `federation` makes the keys and the link by itself. */
import { type ASTNode, type DirectiveNode, type DocumentNode, Kind, print, visit } from 'graphql';
import { DefinitionError } from '../../common/errors.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import type { EntityKeys } from '../own-schema.ts';
import { entityCollections } from '../subgraph-sdl.ts';
import { placeOf } from './sdl.ts';

const generated: readonly string[] = ['link', 'key', 'shareable'];

const unsupported: readonly string[] = [
  ...['external', 'requires', 'provides', 'extends', 'override', 'inaccessible', 'tag'],
  ...['interfaceObject', 'composeDirective', 'authenticated', 'requiresScopes', 'policy'],
];

/**
 * Leaves out the directives that the option `federation` generates, unless the app declares them.
 * @throws {DefinitionError} the subgraph would lack what a directive asks for
 */
export function withoutSubgraphDirectives(
  documents: readonly DocumentNode[],
  definitions: Definitions,
): { readonly documents: readonly DocumentNode[]; readonly keys: EntityKeys } {
  const declared = documents
    .flatMap((document) => document.definitions)
    .flatMap((node) => (node.kind === Kind.DIRECTIVE_DEFINITION ? [node.name.value] : []));
  const faults = new Map<string, string>();
  const keys = new Map<string, string[]>();
  const stripped = documents.map((document) =>
    visit(document, {
      Directive(node, _key, _parent, _path, ancestors) {
        const name = node.name.value;
        if (declared.includes(name) || ![...generated, ...unsupported].includes(name)) return undefined;
        const type = nameOf(ancestors.at(-1));
        const problem = problemOf(node, type, definitions);
        if (name === 'key') keys.getOrInsert(type, []).push(print(node));
        if (problem) faults.getOrInsert(problem, `${placeOf(node)}: ${problem}`);
        return null;
      },
      SchemaExtension: { leave: (node) => (node.directives?.length || node.operationTypes?.length ? undefined : null) },
    }),
  );
  if (faults.size > 0) throw new DefinitionError([...faults.values()].join('\n'));
  return { documents: stripped, keys };
}

const nameOf = (owner: ASTNode | readonly ASTNode[] | undefined): string =>
  (owner && 'name' in owner && owner.name?.value) || 'the schema';

function problemOf(node: DirectiveNode, type: string, definitions: Definitions): string | undefined {
  const name = node.name.value;
  if (unsupported.includes(name)) return `@${name} of Apollo Federation is not supported: remove it`;
  if (!definitions.federation)
    return `@${name} belongs to Apollo Federation: add the option federation: true, or remove the directive`;
  if (name !== 'key') return undefined;
  const isEntity = entityCollections(definitions).some((collection) => collection.type === type);
  if (isEntity && /^@key\(fields: "_?id"\)$/.test(print(node))) return undefined;
  return `${type} cannot have ${print(node)}: only the types of collections are entities, with the keys id and _id`;
}
