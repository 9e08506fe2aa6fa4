/**
 * An old client sends a field in its former kind, which GraphQL refuses before any resolver runs. If the
 * collection has `migrate`, the value moves into a member of the input that takes any JSON.
 */
import {
  type ASTNode,
  type DocumentNode,
  type GraphQLError,
  type GraphQLInputFieldMap,
  type GraphQLInputType,
  type GraphQLSchema,
  type GraphQLType,
  getNamedType,
  isInputObjectType,
  isLeafType,
  Kind,
  type ObjectFieldNode,
  type OperationDefinitionNode,
  TypeInfo,
  typeFromAST,
  visit,
  visitWithTypeInfo,
} from 'graphql';
import { isRecord } from '../../common/is-record.ts';
import { memoized } from '../../common/memoized.ts';
import { unconverted } from '../../resolvers/typed/inputs.ts';
import { isCustomField } from '../../schema/extension.ts';
import { inputValue } from '../../schema/graphql-versions.ts';

/** Undefined unless the type is the input of a collection with `migrate`, or a list of it. */
function fieldsOf(type: GraphQLType | null | undefined): GraphQLInputFieldMap | undefined {
  const named = getNamedType(type);
  const fields = isInputObjectType(named) ? named.getFields() : undefined;
  return fields?.[unconverted]?.extensions.isUnconverted === true ? fields : undefined;
}

/** A misspelt member of a map must still be refused. */
const mayMove = (type: GraphQLInputType | undefined, isSingleValue: boolean): type is GraphQLInputType =>
  type !== undefined && (isSingleValue || isLeafType(getNamedType(type)));

/** @param errors of its validation @returns undefined if no literal moves */
export function withUnconvertedLiterals(
  schema: GraphQLSchema,
  document: DocumentNode,
  errors: readonly GraphQLError[],
): DocumentNode | undefined {
  const refused = errors.flatMap(({ nodes = [] }) => nodes);
  const isRefused = ({ loc }: ASTNode) =>
    refused.some((node) => loc && node.loc && loc.start <= node.loc.start && node.loc.end <= loc.end);
  const types = new TypeInfo(schema);
  const visitor = visitWithTypeInfo(types, {
    ObjectValue: {
      leave(node) {
        const [fields, root] = [fieldsOf(types.getInputType()), types.getFieldDef()];
        // Own code would miss the value.
        if (fields === undefined || !root || isCustomField(root)) return undefined;
        const moved = node.fields.filter(({ name, value }) => {
          const isSingleValue = value.kind !== Kind.OBJECT && value.kind !== Kind.LIST;
          return mayMove(fields[name.value]?.type, isSingleValue) && isRefused(value);
        });
        if (moved.length === 0) return undefined;
        const member: ObjectFieldNode = {
          kind: Kind.OBJECT_FIELD,
          name: { kind: Kind.NAME, value: unconverted },
          value: { kind: Kind.OBJECT, fields: moved },
        };
        return { ...node, fields: [...node.fields.filter((field) => !moved.includes(field)), member] };
      },
    },
  });
  const changed = visit(document, visitor);
  return changed === document ? undefined : changed;
}

const inputsOf = memoized((schema: GraphQLSchema) =>
  memoized(({ variableDefinitions = [], selectionSet }: OperationDefinitionNode) => {
    const roots = schema.getMutationType()?.getFields() ?? {};
    const areGenerated = selectionSet.selections.every((selection) => {
      const root = selection.kind === Kind.FIELD && roots[selection.name.value];
      return root === undefined || (root && !isCustomField(root));
    });
    return (areGenerated ? variableDefinitions : []).flatMap(({ variable, type }) => {
      const fields = fieldsOf(typeFromAST(schema, type));
      return fields ? [{ name: variable.name.value, fields }] : [];
    });
  }),
);

type Variables = Readonly<Record<string, unknown>>;

export function withUnconvertedVariables<Request extends { readonly variables?: Variables | null | undefined }>(
  request: Request,
  operation: OperationDefinitionNode,
  schema: GraphQLSchema,
): Request & { readonly sentVariables?: Variables } {
  const inputs = inputsOf(schema)(operation);
  if (inputs.length === 0) return request;
  const variables: Record<string, unknown> = { ...request.variables };
  for (const { name, fields } of inputs) if (name in variables) variables[name] = moving(fields, variables[name]);
  return { ...request, variables, sentVariables: request.variables ?? {} };
}

function moving(fields: GraphQLInputFieldMap, input: unknown): unknown {
  if (Array.isArray(input)) return input.map((item) => (isRecord(item) ? moving(fields, item) : item));
  if (!isRecord(input) || unconverted in input) return input;
  const members = Object.entries(input);
  const moved = members.filter(([name, value]) => {
    const type = fields[name]?.type;
    return mayMove(type, typeof value !== 'object') && !fits(value, type);
  });
  if (moved.length === 0) return input;
  return Object.fromEntries([
    ...members.filter((one) => !moved.includes(one)),
    [unconverted, Object.fromEntries(moved)],
  ]);
}

const fits = (value: unknown, type: GraphQLInputType): boolean => inputValue(value, type) !== undefined;
