/**
 * Lets `typeDefs` name generated types without declaring them. GraphQL knows only what is declared, so the SDL gets a
 * copy of each such type. The copies only serve its checks and its default values: the schema has the originals.
 */
import type { IResolvers } from '@graphql-tools/utils';
import {
  type DefinitionNode,
  type DocumentNode,
  type GraphQLNamedType,
  type GraphQLSchema,
  isEnumType,
  isInterfaceType,
  isObjectType,
  isScalarType,
  isSpecifiedScalarType,
  isTypeDefinitionNode,
  isTypeExtensionNode,
  Kind,
  parse,
  printType,
  specifiedScalarTypes,
  visit,
} from 'graphql';
import { DefinitionError } from '../../common/errors.ts';
import { invariant } from '../../common/invariant.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import type { OwnSchema } from '../../definitions/own-schema.ts';
import { definedFields, hasItems } from '../../definitions/values.ts';
import { scalars } from '../../resolvers/scalars.ts';
import { borrowedMark } from '../own-schema.ts';
import { placeOf } from './sdl.ts';

/** Builds the schema without the app's own fields. Generated types yield to the given names. */
export type GeneratedSchema = (taken: readonly string[]) => GraphQLSchema;

export interface Borrowing {
  /** The app's documents, and declarations of the generated types that they lead to. */
  readonly documents: readonly DocumentNode[];
  /** The functions of the borrowed scalars, and the values of the borrowed enums. */
  readonly leaves: IResolvers;
  /** Marks the borrowed types and fields in the schema of `documents`. */
  mark(sdl: GraphQLSchema): void;
}

const rootTypes: readonly string[] = ['Query', 'Mutation', 'Subscription'];

/** @throws {DefinitionError} */
export function borrow(
  given: readonly DocumentNode[],
  own: OwnSchema,
  definitions: Definitions,
  generatedSchema: GeneratedSchema,
): Borrowing {
  const written = given.flatMap((document) => document.definitions);
  const nodes = withExtendedRoots(written.filter((node) => !repeatsScalar(node, own, definitions)));
  const declared = nodes.filter(isTypeDefinitionNode).map(({ name }) => name.value);
  const extensions = nodes.filter(isTypeExtensionNode).filter(({ name }) => !declared.includes(name.value));
  const known = [...declared, ...specifiedScalarTypes.map(({ name }) => name)];
  const lacking = [...nodes.flatMap(namesIn), ...extensions.map(({ name }) => name.value)];
  const named = new Set(lacking.filter((name) => !known.includes(name)));
  const generated = named.size === 0 ? undefined : generatedSchema(declared);
  const copies = new Map<GraphQLNamedType, DefinitionNode>();
  const wanted = new Set(named);
  for (const name of wanted) {
    const type = generated?.getType(name);
    if (type === undefined || declared.includes(name) || isSpecifiedScalarType(type)) continue;
    const ofType = extensions.filter((node) => node.name.value === name);
    checkExtensible(ofType[0], name, definitions);
    const copy = copyOf(type, ofType.flatMap(fieldNamesOf));
    copies.set(type, copy);
    for (const inner of namesIn(copy)) wanted.add(inner);
  }
  return {
    documents: [{ kind: Kind.DOCUMENT, definitions: [...copies.values(), ...nodes] }],
    leaves: Object.fromEntries([...copies.keys()].flatMap(leafOf)),
    mark(sdl) {
      for (const [{ name }, copy] of copies) markCopy(sdl.getType(name), fieldNamesOf(copy), named.has(name));
    },
  };
}

/** The generated fields of a root type are of no use to the SDL, so it gets a declaration without them. */
function withExtendedRoots(nodes: readonly DefinitionNode[]): readonly DefinitionNode[] {
  const has = (kind: Kind, name: string) =>
    nodes.some((node) => node.kind === kind && 'name' in node && node.name?.value === name);
  const lacking = rootTypes.filter(
    (name) => has(Kind.OBJECT_TYPE_EXTENSION, name) && !has(Kind.OBJECT_TYPE_DEFINITION, name),
  );
  return [...lacking.flatMap((name) => parse(`type ${name}`, { noLocation: true }).definitions), ...nodes];
}

/**
 * Without functions of the app, a repeated `scalar DateTime` means the generated one. Many schemas call their instants
 * `Date`, so that name means days only if a collection stores some.
 */
function repeatsScalar(node: DefinitionNode, own: OwnSchema, { collections }: Definitions): boolean {
  if (node.kind !== Kind.SCALAR_TYPE_DEFINITION) return false;
  const name = node.name.value;
  if (!Object.hasOwn(scalars, name) || own.resolvers[name] || own.serverResolvers[name]) return false;
  const fields = collections.flatMap((collection) => definedFields(collection).map(({ field }) => field));
  const isTaken = collections.some(({ type }) => type === name);
  return !isTaken && (name !== 'Date' || fields.some((field) => (hasItems(field) ? field.of : field).kind === 'date'));
}

function namesIn(node: DefinitionNode): readonly string[] {
  const names: string[] = [];
  visit(node, { NamedType: ({ name }) => void names.push(name.value) });
  return names;
}

const fieldNamesOf = (node: DefinitionNode): readonly string[] =>
  ('fields' in node && node.fields?.map(({ name }) => name.value)) || [];

function checkExtensible(extension: DefinitionNode | undefined, name: string, { collections }: Definitions): void {
  if (extension === undefined || collections.some(({ type }) => type === name)) return;
  const rule = 'only Query, Mutation, Subscription and the types of collections can be extended';
  throw new DefinitionError(`${placeOf(extension)}: ${name} is generated, and ${rule}: declare a type of your own`);
}

/** @param replaced the fields that the app's extensions of the type have too */
function copyOf(type: GraphQLNamedType, replaced: readonly string[]): DefinitionNode {
  const [copy] = visit(parse(printType(type), { noLocation: true }), {
    FieldDefinition: ({ name }) => (replaced.includes(name.value) ? null : undefined),
    // The app's own `id` may not fit `Node`.
    ObjectTypeDefinition: (node) => (replaced.includes('id') ? { ...node, interfaces: [] } : undefined),
  }).definitions;
  invariant(copy !== undefined, 'a printed type is a definition');
  return copy;
}

function leafOf(type: GraphQLNamedType): [string, IResolvers[string]][] {
  if (isScalarType(type)) return [[type.name, type]];
  if (!isEnumType(type)) return [];
  return [[type.name, Object.fromEntries(type.getValues().map(({ name, value }) => [name, value]))]];
}

function markCopy(type: GraphQLNamedType | undefined, fields: readonly string[], isNamed: boolean): void {
  if (type === undefined) return;
  type.extensions = { ...borrowedMark, isNamed };
  if (!isObjectType(type) && !isInterfaceType(type)) return;
  for (const field of Object.values(type.getFields())) if (fields.includes(field.name)) field.extensions = borrowedMark;
}
