/** Caches parsed and validated queries by their text, and finds the requested operation in them. */

import {
  type ASTNode,
  assertValidSchema,
  BREAK,
  type DocumentNode,
  GraphQLError,
  type GraphQLField,
  type GraphQLSchema,
  getOperationAST,
  isInterfaceType,
  Kind,
  NoSchemaIntrospectionCustomRule,
  type OperationDefinitionNode,
  parse,
  type SelectionSetNode,
  specifiedRules,
  TypeInfo,
  validate,
  visit,
  visitWithTypeInfo,
} from 'graphql';
import { LRUCache } from 'lru-cache';
import { withoutStack } from '../../common/errors.ts';
import { operationLimits } from '../../common/limits/operations.ts';
import { withBuiltInNames } from '../../schema/built-in-names.ts';
import { isCustomField, isPersonalField, isServerField } from '../../schema/extension.ts';
import { customMutations } from '../../schema/named-mutations.ts';
import { isWrappedField } from '../../schema/plugin-context.ts';
import { fragmentsOf } from './fragments.ts';
import { clientError, requestError } from './graphql-errors.ts';
import { withIdentities } from './identities.ts';
import { OperationCost } from './operation-cost.ts';
import { Repetition } from './plans/repetition.ts';
import { extentOf, nestingOf } from './query-limits.ts';
import { conditionsAtRoot } from './subscription-root.ts';
import { withUnconvertedLiterals } from './unconverted.ts';

/** One operation of a valid document. */
export interface Operation {
  /** The one by which it is valid, and on which it runs. */
  readonly schema: GraphQLSchema;
  readonly document: DocumentNode;
  readonly definition: OperationDefinitionNode;
  /** True if the operation selects only the schema: it does not need the store. */
  readonly isIntrospection: boolean;
  /** True if its document selects `__schema` or `__type`. */
  readonly readsSchema: boolean;
  /** True if its document selects fields of custom resolvers or plugins: these may answer each caller differently. */
  readonly runsCustomResolvers: boolean;
  /** True if its document selects a custom field that is not marked as shared. */
  readonly runsForEachToken: boolean;
  /** True if its document selects a custom mutation, and a resolver that only the server has. */
  readonly runsServerCode: boolean;
  /** Set if it also selects what a device needs to merge the result with its rows. */
  readonly isIdentified?: true;
  readonly cost: OperationCost;
  /** Executes the operation by a plan once it is repeated. */
  readonly repetition: Repetition;
}

/** A valid document, with those of its operations that were requested. */
interface KnownDocument {
  readonly document: DocumentNode;
  readonly readsSchema: boolean;
  readonly runsCustomResolvers: boolean;
  readonly runsForEachToken: boolean;
  readonly runsServerCode: boolean;
  readonly operations: Map<OperationDefinitionNode, Operation>;
}

type ValidationOptions = Parameters<typeof validate>[3];

export class Operations {
  readonly #schema: GraphQLSchema;
  readonly #options: ValidationOptions;
  readonly #documentsByQuery = new LRUCache<string, KnownDocument>({
    maxSize: operationLimits.cachedQueryCharacters,
    sizeCalculation: (_, query) => query.length,
  });
  readonly #identified = new WeakMap<Operation, Operation>();
  /** The operation requested last, which is the most likely next one: found without hashing the text. */
  #last: { readonly query: string; readonly name: string | undefined; readonly operation: Operation } | undefined;

  /** @param options for errors: `hideSuggestions` keeps names of the schema out of them */
  constructor(schema: GraphQLSchema, options: ValidationOptions) {
    // Takes a tenth of a second for a hundred collections. Otherwise the first request would do it.
    assertValidSchema(schema);
    this.#schema = schema;
    this.#options = options;
  }

  /** The operation, or the errors in the query. */
  find(query: string, name: string | undefined): Operation | readonly GraphQLError[] {
    if (this.#last?.query === query && this.#last.name === name) return this.#last.operation;
    const known = this.#documentsByQuery.get(query) ?? this.#check(query);
    if (!('document' in known)) return known;
    const { document, operations } = known;
    const definition = getOperationAST(document, name);
    if (definition == null) {
      const problem =
        name === undefined ? 'the query has several operations: name one' : `the query has no operation ${name}`;
      return [requestError(problem, 'OPERATION_RESOLUTION_FAILURE')];
    }
    const operation = operations.get(definition) ?? this.#operation(definition, known, query.length);
    operations.set(definition, operation);
    this.#last = { query, name, operation };
    return operation;
  }

  /**
   * The query with the id of each document added to its selection, at the same cost.
   * @param characters the length of its text
   */
  identified(operation: Operation, characters: number): Operation {
    const known = this.#identified.get(operation);
    if (known) return known;
    const document = withIdentities(this.#schema, operation.document);
    const definition = getOperationAST(document, operation.definition.name?.value) ?? operation.definition;
    const plain = this.#operation(definition, { ...operation, document }, characters);
    const made: Operation = { ...plain, cost: operation.cost, isIdentified: true };
    this.#identified.set(operation, made);
    return made;
  }

  #operation(
    definition: OperationDefinitionNode,
    { document, readsSchema, runsCustomResolvers, runsForEachToken, runsServerCode }: Omit<KnownDocument, 'operations'>,
    characters: number,
  ): Operation {
    // Where a plan fails, the operation starts over: what a custom resolver does elsewhere would happen twice.
    const room = runsCustomResolvers ? 0 : characters / operationLimits.charactersPerPlannedField;
    const readsSchemaOnly = isIntrospection(definition, document);
    return {
      schema: this.#schema,
      document,
      definition,
      isIntrospection: readsSchemaOnly,
      readsSchema,
      runsCustomResolvers,
      runsForEachToken,
      runsServerCode,
      cost: new OperationCost(this.#schema, document, definition),
      repetition: new Repetition(this.#schema, document, definition, room, readsSchemaOnly),
    };
  }

  #check(query: string): KnownDocument | readonly GraphQLError[] {
    const document = checkedDocument(this.#schema, query, this.#options);
    if (!('kind' in document)) return document;
    // The words alone may also stand in a string or a comment.
    const readsSchema =
      (/\b__(?:schema|type)\b/.test(query) &&
        validate(this.#schema, document, [NoSchemaIntrospectionCustomRule]).length > 0) ||
      (query.includes('_service') &&
        selects(this.#schema, document, ({ extensions }) => extensions.readsSchema === true));
    const runsCustomResolvers = selects(
      this.#schema,
      document,
      (field) => isCustomField(field) || isWrappedField(field),
    );
    const known = {
      document,
      readsSchema,
      runsCustomResolvers,
      runsForEachToken: runsCustomResolvers && selects(this.#schema, document, isPersonalField),
      runsServerCode: runsCustomResolvers && runsServerCode(this.#schema, document),
      operations: new Map(),
    };
    this.#documentsByQuery.set(query, known);
    return known;
  }
}

function runsServerCode(schema: GraphQLSchema, document: DocumentNode): boolean {
  const mutations = new Set(customMutations(schema).map(({ field }) => field));
  return selects(schema, document, (field) => mutations.has(field)) && selects(schema, document, isServerField);
}

export function selects(
  schema: GraphQLSchema,
  document: DocumentNode,
  isWanted: (field: GraphQLField<unknown, unknown>) => boolean,
): boolean {
  const types = new TypeInfo(schema);
  let isFound = false;
  const look = () => {
    const field = types.getFieldDef();
    if (field == null) return undefined;
    const parent = types.getParentType();
    // The field of an interface runs the resolvers of the types that implement it.
    const fields = isInterfaceType(parent)
      ? schema.getPossibleTypes(parent).flatMap((type) => type.getFields()[field.name] ?? [])
      : [field];
    isFound = fields.some(isWanted);
    return isFound ? BREAK : undefined;
  };
  visit(document, visitWithTypeInfo(types, { Field: look }));
  return isFound;
}

/** Parses a document, within the limits. */
export function parsedDocument(query: string): DocumentNode | GraphQLError {
  const { queryCharacters, queryNesting, queryTokens, queryDepth, queryFields } = operationLimits;
  const refuse = (problem: string) => requestError(problem, 'GRAPHQL_VALIDATION_FAILED');
  if (query.length > queryCharacters) {
    return refuse(
      `a query may have at most ${queryCharacters} characters, not ${query.length}: pass data as variables`,
    );
  }
  try {
    const nesting = nestingOf(query);
    if (nesting > queryNesting) return refuse(`a query may nest at most ${queryNesting} brackets, not ${nesting}`);
    const document = withoutStack(() => parse(query, { maxTokens: queryTokens }));
    const { depth, fields } = extentOf(document);
    if (depth > queryDepth) return refuse(`a query may be at most ${queryDepth} fields deep, not ${depth}`);
    if (fields <= queryFields) return document;
    return refuse(`a query may have at most ${queryFields} fields with its fragments expanded: spread them less often`);
  } catch (error) {
    if (!(error instanceof GraphQLError)) throw error;
    return withCode(error, 'GRAPHQL_PARSE_FAILED');
  }
}

/** Parses and validates a document, within the limits. @returns the errors in it, if there are any */
export function checkedDocument(
  schema: GraphQLSchema,
  query: string,
  options?: ValidationOptions,
): DocumentNode | readonly GraphQLError[] {
  const document = parsedDocument(query);
  if (document instanceof GraphQLError) return [document];
  try {
    const conditions = conditionsAtRoot(document);
    const errors = conditions.length > 0 ? conditions : validate(schema, document, specifiedRules, options);
    if (errors.length === 0) return document;
    for (const adapt of conditions.length > 0 ? [] : [withBuiltInNames, withUnconvertedLiterals]) {
      const adapted = adapt(schema, document, errors);
      if (adapted !== undefined && validate(schema, adapted, specifiedRules, options).length === 0) return adapted;
    }
    return errors.map((error) => withCode(named(error, document), 'GRAPHQL_VALIDATION_FAILED'));
  } catch (error) {
    if (!(error instanceof GraphQLError)) throw error;
    return [withCode(error, 'GRAPHQL_PARSE_FAILED')];
  }
}

function withCode(error: GraphQLError, code: string): GraphQLError {
  const { message, nodes, source, positions, originalError, extensions } = error;
  return clientError(message, { nodes, source, positions, originalError, extensions: { code, ...extensions } });
}

/** Adds the argument's name to an error of a scalar, which does not know the place of the literal that it refuses. */
function named(error: GraphQLError, document: DocumentNode): GraphQLError {
  const [literal] = error.nodes ?? [];
  if (literal === undefined || error.extensions.code !== 'BAD_USER_INPUT') return error;
  const argument = argumentOf(literal, document);
  if (argument === '') return error;
  const { message, nodes, originalError, extensions } = error;
  return clientError(`${argument}: ${message}`, { nodes, originalError, extensions: { ...extensions, argument } });
}

/**
 * The place of a value in the arguments of its field, as `where.or.1.in.0`; empty if it is not in one, as a variable's
 * default.
 */
function argumentOf(value: ASTNode, document: DocumentNode): string {
  let argument = '';
  visit(document, {
    enter(node, _key, parent, _path, ancestors) {
      if (node !== value || parent === undefined) return undefined;
      const places = [...ancestors, parent, node].map((ancestor, depth, all) => {
        if (!('kind' in ancestor)) return undefined;
        if (ancestor.kind === Kind.ARGUMENT || ancestor.kind === Kind.OBJECT_FIELD) return ancestor.name.value;
        const list = all[depth - 1];
        const isItem = list !== undefined && !('kind' in list) && isList(all[depth - 2]);
        return isItem ? String(list.indexOf(ancestor)) : undefined;
      });
      argument = places.filter((place) => place !== undefined).join('.');
      return BREAK;
    },
  });
  return argument;
}

const isList = (node: ASTNode | readonly ASTNode[] | undefined): boolean =>
  node !== undefined && 'kind' in node && node.kind === Kind.LIST;

function isIntrospection({ operation, selectionSet }: OperationDefinitionNode, document: DocumentNode): boolean {
  const fragments = fragmentsOf(document);
  const spread = new Set<string>();
  const isMeta = ({ selections }: SelectionSetNode): boolean =>
    selections.every((selection) => {
      if (selection.kind === Kind.FIELD) return selection.name.value.startsWith('__');
      if (selection.kind === Kind.INLINE_FRAGMENT) return isMeta(selection.selectionSet);
      const name = selection.name.value;
      if (spread.has(name)) return true;
      spread.add(name);
      const fragment = fragments.get(name);
      return fragment === undefined || isMeta(fragment.selectionSet);
    });
  return operation === 'query' && isMeta(selectionSet);
}
