/**
 * Reads the types of an SDL. It builds no schema, because real files use directives and scalars that they never
 * declare, and extend types of other files.
 */
import {
  type ASTNode,
  type ConstDirectiveNode,
  type DefinitionNode,
  type FieldDefinitionNode,
  GraphQLError,
  type InputValueDefinitionNode,
  isTypeDefinitionNode,
  isTypeExtensionNode,
  Kind,
  parse,
  type Source,
  type TypeDefinitionNode,
  type TypeExtensionNode,
  type TypeNode,
  valueFromASTUntyped,
} from 'graphql';
import { printable } from '../../../common/printable.ts';

export interface Directive {
  readonly name: string;
  readonly values: Readonly<Record<string, unknown>>;
  readonly node: ConstDirectiveNode;
}

export interface SchemaField {
  readonly name: string;
  /** The named type inside its lists. */
  readonly type: string;
  /** How many lists are around that type. */
  readonly lists: number;
  readonly isNonNull: boolean;
  readonly parameters: readonly SchemaField[];
  readonly directives: readonly Directive[];
  readonly description: string | undefined;
  readonly node: ASTNode;
}

export interface SchemaType {
  readonly kind: 'object' | 'input' | 'abstract' | 'enum' | 'scalar';
  readonly name: string;
  readonly fields: Map<string, SchemaField>;
  /** Of an enum. */
  readonly values: Set<string>;
  readonly directives: Directive[];
  readonly node: ASTNode;
}

export interface Schema {
  /** With their extensions, in the order of the files. */
  readonly types: ReadonlyMap<string, SchemaType>;
  /** The names of the root types, which the files may lack. */
  readonly roots: Readonly<Record<'query' | 'mutation' | 'subscription', string>>;
}

/** @throws {Error} names the file, line and column of a syntax error */
export function readSchema(sources: readonly Source[]): Schema {
  const types = new Map<string, SchemaType>();
  const roots = { query: 'Query', mutation: 'Mutation', subscription: 'Subscription' };
  for (const node of sources.flatMap(definitionsIn)) {
    if (isTypeDefinitionNode(node) || isTypeExtensionNode(node)) addType(types, node);
    if (node.kind !== Kind.SCHEMA_DEFINITION && node.kind !== Kind.SCHEMA_EXTENSION) continue;
    for (const { operation, type } of node.operationTypes ?? []) roots[operation] = type.name.value;
  }
  return { types, roots };
}

function definitionsIn(source: Source): readonly DefinitionNode[] {
  try {
    return parse(source).definitions;
  } catch (cause) {
    if (cause instanceof RangeError) throw new Error(`${source.name} is nested too deeply`, { cause });
    if (!(cause instanceof GraphQLError)) throw cause;
    const { line = 1, column = 1 } = cause.locations?.[0] ?? {};
    throw new Error(printable(`${source.name}:${line}:${column}: ${cause.message}`), { cause });
  }
}

function kindOf({ kind }: TypeDefinitionNode | TypeExtensionNode): SchemaType['kind'] {
  if (kind.startsWith('Object')) return 'object';
  if (kind.startsWith('Input')) return 'input';
  if (kind.startsWith('Enum')) return 'enum';
  return kind.startsWith('Scalar') ? 'scalar' : 'abstract';
}

function addType(types: Map<string, SchemaType>, node: TypeDefinitionNode | TypeExtensionNode): void {
  const name = node.name.value;
  const type: SchemaType = types.get(name) ?? {
    kind: kindOf(node),
    name,
    fields: new Map(),
    values: new Set(),
    directives: [],
    node: node.name,
  };
  types.set(name, type);
  type.directives.push(...directivesOf(node));
  if ('values' in node) for (const value of node.values ?? []) type.values.add(value.name.value);
  if (!('fields' in node)) return;
  for (const field of (node.fields ?? []).map(fieldOf)) {
    // A second declaration of a field must not drop a directive that protects it.
    const directives = [...(type.fields.get(field.name)?.directives ?? []), ...field.directives];
    if (!field.name.startsWith('__')) type.fields.set(field.name, { ...field, directives });
  }
}

function fieldOf(node: FieldDefinitionNode | InputValueDefinitionNode): SchemaField {
  let inner: TypeNode = node.type;
  let lists = 0;
  for (; inner.kind !== Kind.NAMED_TYPE; inner = inner.type) if (inner.kind === Kind.LIST_TYPE) lists += 1;
  return {
    name: node.name.value,
    type: inner.name.value,
    lists,
    isNonNull: node.type.kind === Kind.NON_NULL_TYPE,
    parameters: node.kind === Kind.FIELD_DEFINITION ? (node.arguments ?? []).map(fieldOf) : [],
    directives: directivesOf(node),
    description: node.description?.value,
    node: node.name,
  };
}

const directivesOf = (owner: { readonly directives?: readonly ConstDirectiveNode[] | undefined }): Directive[] =>
  (owner.directives ?? []).map((node) => ({
    name: node.name.value,
    values: Object.fromEntries((node.arguments ?? []).map((one) => [one.name.value, valueFromASTUntyped(one.value)])),
    node,
  }));

export const directiveOf = (owner: SchemaField | SchemaType, ...names: readonly string[]): Directive | undefined =>
  owner.directives.find(({ name }) => names.includes(name));

export const fieldsOf = (type: SchemaType | undefined): readonly SchemaField[] => [...(type?.fields.values() ?? [])];

/** The strings of an argument. GraphQL takes a single value for a list of one. */
export const textsIn = (value: unknown): readonly string[] => [value].flat().filter((one) => typeof one === 'string');
