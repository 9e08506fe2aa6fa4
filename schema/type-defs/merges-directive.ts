/** The directive `@merges`, which stands for `extensions: { merges: true }` of a mutation's field. */
import { type DocumentNode, type FieldDefinitionNode, type GraphQLField, Kind, parse, visit } from 'graphql';
import { DefinitionError } from '../../common/errors.ts';
import { placeOf } from './sdl.ts';

export const mergesName = 'merges';

export const hasMerges = ({ astNode }: GraphQLField<unknown, unknown>): boolean =>
  astNode?.directives?.some(({ name }) => name.value === mergesName) ?? false;

/**
 * Declares the directive unless the app does.
 * @throws {DefinitionError} it stands elsewhere than on a mutation
 */
export function withMerges(documents: readonly DocumentNode[]): readonly DocumentNode[] {
  const mutations = new Set<unknown>(mutationFields(documents).flatMap(({ directives = [] }) => directives));
  const faults: string[] = [];
  for (const document of documents)
    visit(document, {
      Directive(node) {
        if (node.name.value === mergesName && !mutations.has(node))
          faults.push(`${placeOf(node)}: @merges belongs on a field of Mutation: move it there, or remove it`);
      },
    });
  if (faults.length > 0) throw new DefinitionError(faults.join('\n'));
  const isDeclared = documents.some(({ definitions }) =>
    definitions.some((node) => node.kind === Kind.DIRECTIVE_DEFINITION && node.name.value === mergesName),
  );
  return isDeclared ? documents : [...documents, parse('directive @merges on FIELD_DEFINITION', { noLocation: true })];
}

function mutationFields(documents: readonly DocumentNode[]): readonly FieldDefinitionNode[] {
  const nodes = documents.flatMap(({ definitions }) => definitions);
  const roots = nodes.flatMap((node) => ('operationTypes' in node && node.operationTypes) || []);
  const name = roots.find(({ operation }) => operation === 'mutation')?.type.name.value ?? 'Mutation';
  return nodes.flatMap((node) => {
    const isObject = node.kind === Kind.OBJECT_TYPE_DEFINITION || node.kind === Kind.OBJECT_TYPE_EXTENSION;
    return (isObject && node.name.value === name && node.fields) || [];
  });
}
