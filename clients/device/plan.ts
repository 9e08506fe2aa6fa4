/** An operation with its variables, as a tree of the fields to resolve. */
import {
  assertObjectType,
  type FieldNode,
  type FormattedExecutionResult,
  type GraphQLError,
  type GraphQLLeafType,
  type GraphQLObjectType,
  type GraphQLOutputType,
  type GraphQLSchema,
  GraphQLString,
  getArgumentValues,
  getNamedType,
  getOperationAST,
  getVariableValues,
  isAbstractType,
  isLeafType,
  isListType,
  isNonNullType,
  Kind,
  type SelectionSetNode,
  typeFromAST,
} from 'graphql';
import { withOwnMembers } from '../../resolvers/inherited-names.ts';
import { type Info, isSkipped } from '../../resolvers/selection.ts';
import { appFields, type Resolver, resolvers } from './bindings.ts';
import type { LocalRequest, Variables } from './engine-types.ts';
import { entryOf } from './keyed.ts';
import { NotSyncedError, needsServer, plainError } from './results.ts';
import { obstacleToSearch } from './searches.ts';
import { nodesIn } from './syntax-nodes.ts';
import { typeNameOf } from './type-names.ts';

export interface SelectedField {
  /** Whether the server's schema forbids null. For a field that is left to the server, `type` does not tell. */
  readonly isNonNull: boolean;
  readonly key: string;
  readonly name: string;
  readonly type: GraphQLOutputType;
  readonly args: Variables;
  readonly info: Info;
  readonly resolve: Resolver | undefined;
  /** If the field leads to a namespace of mutations: the fields that are selected there. */
  readonly inner?: readonly SelectedField[] | undefined;
}

export interface PlannedField extends SelectedField {
  readonly resolve: Resolver;
  readonly shape: Shape;
}

export type Shape = { readonly isRequired: boolean } & (
  | { readonly kind: 'leaf'; readonly type: GraphQLLeafType }
  | { readonly kind: 'list'; readonly item: Shape }
  | {
      readonly kind: 'abstract';
      readonly types: ReadonlyMap<unknown, Shape>;
      nameOf(value: unknown, own?: string): unknown;
    }
  | { readonly kind: 'object' | 'document'; readonly name: string; readonly fields: readonly PlannedField[] }
);

/**
 * @param faults what the validation of the document has found
 * @returns the errors if the request is invalid @throws {NotSyncedError}
 */
export function planOf(
  schema: GraphQLSchema,
  request: LocalRequest,
  faults: readonly GraphQLError[],
): Plan | FormattedExecutionResult {
  const { document, operationName, variables } = request;
  if (faults.length > 0) return { errors: faults.map((fault) => plainError(fault, 'GRAPHQL_VALIDATION_FAILED')) };
  const operation = getOperationAST(document, operationName);
  const root = operation && schema.getRootType(operation.operation);
  if (!root)
    return {
      errors: [
        plainError(new Error('operationName must name one operation of the document'), 'OPERATION_RESOLUTION_FAILURE'),
      ],
    };
  const { variableDefinitions = [] } = operation;
  const known = variableDefinitions.filter(({ type }) => typeFromAST(schema, type));
  const foreign = variableDefinitions.filter((one) => !known.includes(one)).map(({ variable }) => variable.name.value);
  if (foreign.length > 0 && root.name === 'Subscription') throw needsServer(`the type of $${foreign[0]}`);
  const values = getVariableValues(schema, known, withOwnMembers(variables, schema));
  if (values.errors) return { errors: values.errors.map((error) => plainError(error)) };
  const fragments = document.definitions.flatMap((one) =>
    one.kind === Kind.FRAGMENT_DEFINITION ? [[one.name.value, one] as const] : [],
  );
  // graphql-js 16 has another name and form for the values, which its own functions take.
  const variableValues = values.variableValues ?? Reflect.get(values, 'coerced');
  const scope = { fragments: Object.fromEntries(fragments), variableValues };
  return new Plan(schema, root, operation.selectionSet, scope, foreign);
}

/** Of the fields that only the server has, the manifest lists those that are non-null. */
function forbidsNull(type: GraphQLObjectType, name: string): boolean {
  const { nonNull } = type.extensions;
  if (Array.isArray(nonNull) && nonNull.includes(name)) return true;
  const field = type.getFields()[name];
  return field !== undefined && isNonNullType(field.type);
}

/**
 * A field that only the server can answer gets a resolver that throws NotSyncedError. In a subscription, and at the
 * root of a mutation, the methods throw that error.
 */
export class Plan {
  readonly root: string;
  readonly fields: readonly SelectedField[];
  /** Why the server must answer some of the fields that are planned so far. */
  readonly serverOnly: NotSyncedError[] = [];
  /** Whether the app resolves one of the fields that are planned so far. */
  hasAppFields = false;
  readonly #schema: GraphQLSchema;
  readonly #scope: Omit<Info, 'fieldNodes'>;
  /** The variables of types that only the server knows. */
  readonly #foreignVariables: readonly string[];
  readonly #withinValues = new Map<object, Map<string, readonly PlannedField[] | undefined>>();

  constructor(
    schema: GraphQLSchema,
    root: GraphQLObjectType,
    selection: SelectionSetNode,
    scope: Omit<Info, 'fieldNodes'>,
    foreignVariables: readonly string[],
  ) {
    this.#foreignVariables = foreignVariables;
    this.#schema = schema;
    this.#scope = scope;
    this.root = root.name;
    this.fields = this.#selected(root, [selection]);
  }

  /** With all that is selected below the field. */
  planned(field: SelectedField): PlannedField {
    const { key, name, type, args, info, resolve, isNonNull } = field;
    try {
      if (resolve === undefined) throw needsServer(`the field ${name}`);
      return { key, name, type, args, info, resolve, isNonNull, shape: this.#shapeOf(type, info.fieldNodes) };
    } catch (error) {
      return this.#leftToServer(field, error);
    }
  }

  /**
   * The fields that these nodes select of a document inside a server's value, or undefined if the device cannot tell.
   */
  fieldsOf(typeName: string, nodes: readonly FieldNode[]): readonly PlannedField[] | undefined {
    const byType = entryOf(this.#withinValues, nodes, () => new Map());
    if (!byType.has(typeName)) {
      const type = assertObjectType(this.#schema.getType(typeName));
      const info = { ...this.#scope, fieldNodes: nodes };
      const field = { key: typeName, name: typeName, type, args: {}, info, isNonNull: false };
      const { shape } = this.planned({ ...field, resolve: () => undefined });
      byType.set(typeName, 'fields' in shape ? shape.fields : undefined);
    }
    return byType.get(typeName);
  }

  #leftToServer(field: Omit<SelectedField, 'type' | 'args' | 'resolve'>, error: unknown): PlannedField {
    if (this.root === 'Subscription' || !(error instanceof NotSyncedError)) throw error;
    this.serverOnly.push(error);
    const resolve = () => {
      throw error;
    };
    return { ...field, type: GraphQLString, args: {}, resolve, shape: this.#shapeOf(GraphQLString, []) };
  }

  #shapeOf(type: GraphQLOutputType, nodes: readonly FieldNode[], isRequired = false): Shape {
    if (isNonNullType(type)) return this.#shapeOf(type.ofType, nodes, true);
    if (isListType(type)) return { kind: 'list', isRequired, item: this.#shapeOf(type.ofType, nodes) };
    if (type.extensions.isOpaque) throw needsServer(`the type ${type}`);
    if (isLeafType(type)) return { kind: 'leaf', isRequired, type };
    if (isAbstractType(type)) {
      const possible = this.#schema.getPossibleTypes(type);
      const types = possible.map((one) => [one.name, this.#shapeOf(one, nodes)] as const);
      return {
        kind: 'abstract',
        isRequired,
        types: new Map(types),
        nameOf: (value, own) => typeNameOf(type, possible, value, own),
      };
    }
    const fields = this.#selected(
      type,
      nodes.map(({ selectionSet }) => selectionSet),
    ).map((field) => this.planned(field));
    return { kind: type.extensions.is === 'node' ? 'document' : 'object', isRequired, name: type.name, fields };
  }

  /** Source: the GraphQL specification, CollectFields. */
  #selected(type: GraphQLObjectType, sets: readonly (SelectionSetNode | undefined)[]): readonly SelectedField[] {
    const { fragments, variableValues } = this.#scope;
    const byKey = new Map<string, [FieldNode, ...FieldNode[]]>();
    const seen = new Set<SelectionSetNode>();
    const add = (node: FieldNode): void => {
      const { value: key } = node.alias ?? node.name;
      if (!byKey.get(key)?.push(node)) byKey.set(key, [node]);
    };
    const collect = (set: SelectionSetNode | undefined): void => {
      if (set === undefined || seen.has(set)) return;
      seen.add(set);
      for (const node of set.selections.filter((one) => !isSkipped(one, variableValues))) {
        if (node.kind === Kind.FIELD) {
          add(node);
          continue;
        }
        const fragment = node.kind === Kind.INLINE_FRAGMENT ? node : fragments[node.name.value];
        if (this.#isA(type, fragment?.typeCondition?.name.value)) collect(fragment?.selectionSet);
      }
    };
    sets.forEach(collect);
    return Array.from(byKey, ([key, fieldNodes]) => {
      // An assignment to this key would set the result's prototype.
      if (key === '__proto__') throw needsServer(`the alias ${key}`);
      const [node] = fieldNodes;
      const name = node.name.value;
      const info = { fieldNodes, fragments, variableValues };
      const isNonNull = forbidsNull(type, name);
      try {
        const bound = this.#bound(type, node);
        return { key, name, info, isNonNull, ...bound, inner: this.#inNamespace(bound.type, fieldNodes) };
      } catch (error) {
        if (type.name === 'Mutation' || type.extensions.isNamespace) throw error;
        return this.#leftToServer({ key, name, info, isNonNull }, error);
      }
    });
  }

  #inNamespace(type: GraphQLOutputType, nodes: readonly FieldNode[]): readonly SelectedField[] | undefined {
    const named = getNamedType(type);
    if (!named.extensions.isNamespace) return undefined;
    return this.#selected(
      assertObjectType(named),
      nodes.map(({ selectionSet }) => selectionSet),
    );
  }

  #bound(type: GraphQLObjectType, node: FieldNode): Pick<SelectedField, 'type' | 'args' | 'resolve'> {
    const name = node.name.value;
    if (name === '__typename') return { type: GraphQLString, args: {}, resolve: () => type.name };
    const field = type.getFields()[name];
    if (field === undefined && type.extensions.is === 'attachment')
      throw new NotSyncedError(`the field ${name} needs the server: select id, and pass it to useFile or client.files`);
    if (field === undefined) throw needsServer(`the field ${name}`);
    if (this.#foreignVariables.length > 0) this.#checkVariables(node);
    const args = getArgumentValues(field, node, this.#scope.variableValues);
    const mayUseIndex = type.name !== 'Mutation' && this.#schema.extensions.hasTextIndex === true;
    const obstacle = obstacleToSearch(args.search, mayUseIndex);
    if (obstacle) throw needsServer(obstacle);
    this.hasAppFields ||= appFields.has(field);
    return { type: field.type, args, resolve: resolvers.get(field) };
  }

  #checkVariables(node: FieldNode): void {
    for (const part of nodesIn([...(node.arguments ?? []), ...(node.directives ?? [])]))
      if (part.kind === Kind.VARIABLE && this.#foreignVariables.includes(part.name.value))
        throw needsServer(`the type of $${part.name.value}`);
  }

  #isA(type: GraphQLObjectType, name = type.name): boolean {
    const condition = this.#schema.getType(name);
    if (!condition || condition.extensions.isOpaque) throw needsServer(`the type ${name}`);
    return condition === type || (isAbstractType(condition) && this.#schema.isSubType(condition, type));
  }
}
