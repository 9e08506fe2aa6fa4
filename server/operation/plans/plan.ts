/**
 * A plan: the precomputed execution of an operation, with its fields by type, its known arguments and the completion of
 * each value. graphql-js computes this anew for each execution, which takes longer than a small mutation itself.
 *
 * A plan only handles executions that succeed. In any other case (an invalid value, a resolver that throws) it fails,
 * and graphql-js executes the operation from the start, so all errors are graphql-js's own. Resolvers are called in the
 * same order and with the same arguments as by graphql-js. Mutations with promises are left to graphql-js, which awaits
 * one field before it begins the next.
 * Source: GraphQL specification, October 2021, section 6 (Execution), as implemented in graphql-js.
 */
import {
  BREAK,
  type DocumentNode,
  defaultFieldResolver,
  defaultTypeResolver,
  type FieldNode,
  type FragmentDefinitionNode,
  type GraphQLAbstractType,
  type GraphQLNonNull,
  type GraphQLNullableType,
  type GraphQLObjectType,
  type GraphQLOutputType,
  type GraphQLResolveInfo,
  type GraphQLSchema,
  getNamedType,
  isAbstractType,
  isLeafType,
  isListType,
  isNonNullType,
  isObjectType,
  Kind,
  type NamedTypeNode,
  type OperationDefinitionNode,
  SchemaMetaFieldDef,
  type SelectionSetNode,
  TypeMetaFieldDef,
  visit,
} from 'graphql';
import { PacedList } from '../../../resolvers/operation-turns.ts';
import { plannedResolver } from '../../../schema/wrappers.ts';
import { planArguments, planVariables, refuse, type Variables } from './input.ts';
import { Promised } from './promised.ts';

export type Data = Record<string, unknown>;

type Path = GraphQLResolveInfo['path'];

/** The constants of one execution. */
interface Run {
  readonly variables: Variables;
  readonly contextValue: unknown;
  readonly rootValue: unknown;
  /** Undefined if promises are left to graphql-js. */
  readonly promised: Promised | undefined;
}

/**
 * Completes a resolver's value.
 * @param info of its field
 * @param path of the value, which for a list item is below the field's
 */
type Complete = (value: unknown, info: GraphQLResolveInfo, path: Path, run: Run) => unknown;

/** Leaves the operation to graphql-js permanently. */
export class NotPlannedError extends Error {}

type NullableOutputType = Exclude<GraphQLOutputType, GraphQLNonNull<GraphQLNullableType>>;

/** The nodes of one response key, in the order of their occurrence. */
type FieldNodes = [FieldNode, ...FieldNode[]];

interface PlannedField {
  /** The response key: the alias, or else the name. */
  readonly key: string;
  /** Puts the value into the data, now or once it has come. */
  readonly read: (source: unknown, path: Path | undefined, run: Run, data: Data) => void;
}

type Selection = readonly PlannedField[];

const noSources = Object.freeze({});
const getAbortSignal = () => undefined;

/** The default `resolveType` hands these the promises of `isTypeOf`, so that none is rejected unhandled. */
const getAsyncHelpers: GraphQLResolveInfo['getAsyncHelpers'] = () => ({
  promiseAll: (values) => Promise.all(values),
  track: (values) => void Promise.allSettled(values),
});

/** The fields that a query has for introspection, without listing them. */
const schemaFields = new Map([SchemaMetaFieldDef, TypeMetaFieldDef].map((field) => [field.name, field]));

export class Plan {
  readonly #schema: GraphQLSchema;
  readonly #operation: OperationDefinitionNode;
  readonly #fragments: Record<string, FragmentDefinitionNode> = Object.create(null);
  readonly #readVariables: (given: Variables) => Variables;
  readonly #root: Selection;
  /** How many more fields may be planned. */
  #room: number;

  /**
   * @param document valid, with a single operation
   * @param room the maximum number of planned fields: each takes about a kilobyte of memory
   * @throws {NotPlannedError}
   */
  constructor(schema: GraphQLSchema, document: DocumentNode, operation: OperationDefinitionNode, room: number) {
    if (!isPlannable(document)) throw new NotPlannedError();
    this.#schema = schema;
    this.#operation = operation;
    this.#room = room;
    for (const definition of document.definitions) {
      if (definition.kind === Kind.FRAGMENT_DEFINITION) this.#fragments[definition.name.value] = definition;
    }
    const type = schema.getRootType(operation.operation);
    if (type == null) throw new NotPlannedError();
    this.#readVariables = planVariables(schema, operation.variableDefinitions ?? []);
    this.#root = this.#planSelection(type, [operation]);
  }

  /**
   * Returns a promise only if a resolver does.
   * @throws if there is an error; the execution must then be discarded. The promise rejects likewise
   */
  execute(given: Variables, contextValue: unknown, rootValue: unknown): Data | Promise<Data> {
    const promised = this.#operation.operation === 'mutation' ? undefined : new Promised();
    const run = { variables: this.#readVariables(given), contextValue, rootValue, promised };
    const data = read(this.#root, rootValue, undefined, run);
    return promised === undefined || promised.waiting === 0 ? data : promised.all().then(() => data);
  }

  #planSelection(
    type: GraphQLObjectType,
    nodes: readonly { readonly selectionSet?: SelectionSetNode | undefined }[],
  ): Selection {
    const nodesByKey = new Map<string, FieldNodes>();
    const spread = new Set<string>();
    for (const { selectionSet } of nodes) {
      if (selectionSet !== undefined) this.#collect(type, selectionSet, nodesByKey, spread);
    }
    return [...nodesByKey].map(([key, fieldNodes]) => this.#planField(type, key, fieldNodes));
  }

  /** Merges fields with the same key at the place of the first. */
  #collect(
    type: GraphQLObjectType,
    { selections }: SelectionSetNode,
    nodesByKey: Map<string, FieldNodes>,
    spread: Set<string>,
  ): void {
    for (const selection of selections) {
      if (selection.kind === Kind.FIELD) {
        const key = (selection.alias ?? selection.name).value;
        const nodes = nodesByKey.get(key);
        if (nodes === undefined) nodesByKey.set(key, [selection]);
        else nodes.push(selection);
        continue;
      }
      let fragment: { readonly typeCondition?: NamedTypeNode | undefined; readonly selectionSet: SelectionSetNode };
      if (selection.kind === Kind.INLINE_FRAGMENT) fragment = selection;
      else {
        const name = selection.name.value;
        const definition = this.#fragments[name];
        if (definition === undefined || spread.has(name)) continue;
        spread.add(name);
        fragment = definition;
      }
      if (this.#applies(type, fragment.typeCondition)) this.#collect(type, fragment.selectionSet, nodesByKey, spread);
    }
  }

  #applies(type: GraphQLObjectType, condition: NamedTypeNode | undefined): boolean {
    if (condition === undefined || condition.name.value === type.name) return true;
    const conditional = this.#schema.getType(condition.name.value);
    return isAbstractType(conditional) && this.#schema.isSubType(conditional, type);
  }

  #planField(parentType: GraphQLObjectType, key: string, fieldNodes: FieldNodes): PlannedField {
    this.#room -= 1;
    if (this.#room < 0) throw new NotPlannedError();
    const [{ name, arguments: argumentNodes = [] }] = fieldNodes;
    const fieldName = name.value;
    if (fieldName === '__typename') {
      return {
        key,
        read(_source, _path, _run, data) {
          data[key] = parentType.name;
        },
      };
    }
    // The document is valid, so these are at the root of a query.
    const field = schemaFields.get(fieldName) ?? parentType.getFields()[fieldName];
    if (field === undefined) throw new NotPlannedError();
    const returnType = field.type;
    const resolve = plannedResolver(field.resolve ?? defaultFieldResolver, fieldNodes[0]);
    const readArguments = planArguments(field.args, argumentNodes);
    const complete = this.#planCompletion(returnType, fieldNodes);
    const schema = this.#schema;
    const fragments = this.#fragments;
    const operation = this.#operation;
    const typename = parentType.name;
    // The info is that of graphql-js 17. Only directives and custom resolvers read its variables, and have no plans.
    // Each member by itself, as a copy of an object takes several times as long.
    const infoOf = (path: Path, rootValue: unknown, coerced: Data): GraphQLResolveInfo => ({
      fieldName,
      fieldNodes,
      returnType,
      parentType,
      path,
      schema,
      fragments,
      rootValue,
      operation,
      variableValues: { coerced, sources: noSources },
      getAbortSignal,
      getAsyncHelpers,
    });
    // Most fields are scalars whose resolvers take no info: these share one, which nobody reads.
    const isInfoRead = resolve.length > 3 || !isLeafType(getNamedType(returnType));
    const unread = infoOf({ prev: undefined, key, typename }, undefined, {});
    return {
      key,
      read(source, prev, run, data) {
        const { variables: variableValues, contextValue, rootValue } = run;
        const path = isInfoRead ? { prev, key, typename } : unread.path;
        const info = isInfoRead ? infoOf(path, rootValue, variableValues) : unread;
        const value = resolve(source, readArguments(variableValues), contextValue, info);
        if (isPromise(value)) {
          // Holds the place among the keys.
          data[key] = null;
          promisedOf(run, value).add(value, (come) => {
            data[key] = complete(come, info, path, run);
          });
        } else data[key] = complete(value, info, path, run);
      },
    };
  }

  #planCompletion(type: GraphQLOutputType, fieldNodes: readonly FieldNode[]): Complete {
    if (isNonNullType(type)) {
      const complete = this.#planCompletion(type.ofType, fieldNodes);
      return (value, info, path, run) => complete(value, info, path, run) ?? refuse();
    }
    const complete = this.#planPresent(type, fieldNodes);
    return (value, info, path, run) => {
      if (value === null || value === undefined) return null;
      if (value instanceof Error) refuse();
      return complete(value, info, path, run);
    };
  }

  /** Completes a value that is neither null nor an error. */
  #planPresent(type: NullableOutputType, fieldNodes: readonly FieldNode[]): Complete {
    if (isLeafType(type)) return (value) => type.serialize(value) ?? refuse();
    if (isListType(type)) return this.#planList(type.ofType, fieldNodes);
    return isAbstractType(type) ? this.#planAbstract(type, fieldNodes) : this.#planObject(type, fieldNodes);
  }

  #planList(itemType: GraphQLOutputType, fieldNodes: readonly FieldNode[]): Complete {
    const complete = this.#planCompletion(itemType, fieldNodes);
    return (value, info, prev, run) => {
      if (!isIterable(value)) return refuse();
      const items: unknown[] = [];
      const add = (item: unknown) => {
        const key = items.length;
        const path = { prev, key, typename: undefined };
        if (isPromise(item)) {
          items.push(null);
          promisedOf(run, item).add(item, (come) => {
            items[key] = complete(come, info, path, run);
          });
        } else items.push(complete(item, info, path, run));
      };
      if (value instanceof PacedList) {
        const completed = value.completeEach(add);
        if (isPromise(completed)) promisedOf(run, completed).add(completed, () => {});
        return items;
      }
      try {
        for (const item of value) add(item);
      } catch (error) {
        for (const item of value) if (isPromise(item)) ignore(item);
        throw error;
      }
      return items;
    };
  }

  /** Plans each object type when a value of it first occurs. */
  #planAbstract(type: GraphQLAbstractType, fieldNodes: readonly FieldNode[]): Complete {
    const completeByType = new Map<string, Complete>();
    const resolveType = type.resolveType ?? defaultTypeResolver;
    return (value, info, path, run) => {
      const name = resolveType(value, run.contextValue, info, type);
      if (isPromise(name)) return abandon(name);
      if (name === undefined) return refuse();
      let complete = completeByType.get(name);
      if (complete === undefined) {
        const found = this.#schema.getType(name);
        if (!isObjectType(found) || !this.#schema.isSubType(type, found)) return refuse();
        complete = this.#planObject(found, fieldNodes);
        completeByType.set(name, complete);
      }
      return complete(value, info, path, run);
    };
  }

  #planObject(type: GraphQLObjectType, fieldNodes: readonly FieldNode[]): Complete {
    const selection = this.#planSelection(type, fieldNodes);
    const { isTypeOf } = type;
    if (isTypeOf == null) return (value, _info, path, run) => read(selection, value, path, run);
    return (value, info, path, run) => {
      const isOfType = isTypeOf(value, run.contextValue, info);
      if (isPromise(isOfType)) abandon(isOfType);
      return isOfType ? read(selection, value, path, run) : refuse();
    };
  }
}

function read(selection: Selection, source: unknown, path: Path | undefined, run: Run): Data {
  const data: Data = {};
  for (const field of selection) field.read(source, path, run, data);
  return data;
}

const promisedOf = ({ promised }: Run, value: PromiseLike<unknown>): Promised => promised ?? abandon(value);

function abandon(value: PromiseLike<unknown>): never {
  ignore(value);
  throw new NotPlannedError();
}

/** Handles the rejection of a promise that no one awaits. */
function ignore(value: PromiseLike<unknown>): void {
  value.then(undefined, () => {});
}

/** The same test as in graphql-js. */
const isPromise = (value: unknown): value is PromiseLike<unknown> =>
  typeof value === 'object' && value !== null && 'then' in value && typeof value.then === 'function';

const isIterable = (value: unknown): value is Iterable<unknown> =>
  typeof value === 'object' && value !== null && Symbol.iterator in value;

/** True if nothing in the document is left to graphql-js: directives, names on Object.prototype. */
function isPlannable(document: DocumentNode): boolean {
  let isOrdinary = document.definitions.filter(({ kind }) => kind === Kind.OPERATION_DEFINITION).length === 1;
  const leave = () => {
    isOrdinary = false;
    return BREAK;
  };
  visit(document, {
    Directive: leave,
    Field: ({ alias }) => (alias?.value === '__proto__' ? leave() : undefined),
    Variable: ({ name }) => (name.value in Object.prototype ? leave() : undefined),
  });
  return isOrdinary;
}
