/** Parses `typeDefs` into a schema without resolvers, and names the places in it. */
import { makeExecutableSchema } from '@graphql-tools/schema';
import type { IResolvers } from '@graphql-tools/utils';
import {
  type ASTNode,
  type DocumentNode,
  GraphQLError,
  type GraphQLSchema,
  getLocation,
  isEnumType,
  isScalarType,
  isTypeDefinitionNode,
  Kind,
  parse,
  print,
  Source,
  visit,
} from 'graphql';
import { DefinitionError } from '../../common/errors.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { describeFailure } from '../../definitions/error-place.ts';
import type { OwnSchema, TypeDocument } from '../../definitions/own-schema.ts';
import { scalarFunctions } from '../../resolvers/typed/scalar-functions.ts';

/** Such as `typeDefs, line 12`. The line is counted within the SDL, and a list's item has its index. */
export function placeOf(node: ASTNode | null | undefined): string {
  if (node?.loc === undefined) return 'typeDefs';
  // A definition begins with its description, which may be long.
  const { source, start } = ('name' in node && node.name?.loc) || node.loc;
  return `${source.name}, line ${getLocation(source, start).line}`;
}

/** @throws {DefinitionError} */
export function documentsOf({ typeDefs }: OwnSchema, { collections }: Definitions): readonly DocumentNode[] {
  const documents = typeDefs.flatMap((given, index) => {
    const text = textOf(given);
    const name = typeDefs.length === 1 ? 'typeDefs' : `typeDefs[${index}]`;
    return text.trim() === '' ? [] : parsed(new Source(text, name));
  });
  const lacking = uploadNames.filter(
    (name) => isOnlyUsed(name, documents) && !collections.some(({ type }) => type === name),
  );
  return [...documents, ...lacking.map((name) => parse(`scalar ${name}`, { noLocation: true }))];
}

/** What graphql-upload and Yoga call the scalar of files. Apollo Server 2 declared it by itself. */
export const uploadNames: readonly string[] = ['Upload', 'File'];

function isOnlyUsed(name: string, documents: readonly DocumentNode[]): boolean {
  const definitions = documents.flatMap((document) => document.definitions);
  const isDeclared = definitions.some((node) => isTypeDefinitionNode(node) && node.name.value === name);
  return !isDeclared && firstUseOf(name, documents)?.kind === Kind.NAMED_TYPE;
}

/** The tag `gql` strips a document's nodes of their lines, so its text is parsed anew. */
function textOf(given: string | TypeDocument): string {
  if (typeof given === 'string') return given;
  // The check of the definitions has seen that this is a document.
  const printed = print(given as DocumentNode);
  const original = given.loc?.source.body;
  // Code may have changed the document since it was parsed.
  return original !== undefined && print(parse(original)) === printed ? original : printed;
}

function parsed(source: Source): DocumentNode {
  try {
    return parse(source);
  } catch (cause) {
    if (!(cause instanceof GraphQLError)) throw cause;
    const [{ line = 1 } = {}] = cause.locations ?? [];
    const isPath = /^\S+\.(graphqls?|gql)$/.test(source.body.trim());
    const remedy = isPath ? ' Pass the text of the file, not its path.' : '';
    throw new DefinitionError(`${source.name}, line ${line}: ${cause.message}${remedy}`, { cause });
  }
}

/**
 * Merges the documents as Apollo Server and Yoga do, so a type may be extended or declared in several of them.
 * @param borrowed the functions and values of the generated scalars and enums that the documents declare
 * @throws {DefinitionError}
 */
export function schemaOf(documents: readonly DocumentNode[], own: OwnSchema, borrowed: IResolvers): GraphQLSchema {
  try {
    const bare = makeExecutableSchema({ typeDefs: documents.map(copyOf) });
    // Default values depend on the functions of scalars, and on the values that stand for an enum's names.
    const leaves = Object.entries({ ...own.resolvers, ...own.serverResolvers, ...borrowed }).flatMap(
      ([name, given]) => {
        const type = bare.getType(name);
        if (given === undefined) return [];
        if (isScalarType(type)) return [[name, scalarOf(given)]];
        return isEnumType(type) ? [[name, given]] : [];
      },
    );
    if (leaves.length === 0) return bare;
    // The library checks the members of each scalar and enum itself.
    const resolvers = Object.fromEntries(leaves) as IResolvers;
    return makeExecutableSchema({ typeDefs: documents.map(copyOf), resolvers });
  } catch (cause) {
    const lines = describeFailure(cause).split('\n').filter(Boolean);
    const located = [...new Set(lines)].map((line) => `${placeOf(unknownNodeOf(line, documents))}: ${line}`);
    throw new DefinitionError(located.join('\n'), { cause });
  }
}

/** The library changes the nodes that it merges, and so would overwrite the arguments of a directive. */
const copyOf = (document: DocumentNode): DocumentNode => visit(document, { leave: (node) => ({ ...node }) });

/** The library would also copy the scalar's name, and rename the type. */
function scalarOf(given: object): object {
  const { description, specifiedByURL } = Object(given);
  return { ...scalarFunctions(given), ...(description && { description }), ...(specifiedByURL && { specifiedByURL }) };
}

/** graphql-js reports the faults of an SDL without their places, so this finds the name that a message quotes. */
function unknownNodeOf(message: string, documents: readonly DocumentNode[]): ASTNode | undefined {
  const [, name] = /^Unknown (?:type|directive):? "@?(\w+)"/.exec(message) ?? [];
  return name === undefined ? undefined : firstUseOf(name, documents);
}

function firstUseOf(name: string, documents: readonly DocumentNode[]): ASTNode | undefined {
  const found: ASTNode[] = [];
  for (const document of documents)
    visit(document, {
      enter(node) {
        const isUse = node.kind === Kind.NAMED_TYPE || node.kind === Kind.DIRECTIVE;
        if (isUse && node.name.value === name) found.push(node);
      },
    });
  return found[0];
}
