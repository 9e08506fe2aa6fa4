/** Finds the deprecated fields that a request names. A document is searched once, and then only its variables. */
import {
  type ASTNode,
  type FieldNode,
  type GraphQLNamedType,
  type GraphQLSchema,
  getNamedType,
  isInputObjectType,
  TypeInfo,
  valueFromASTUntyped,
  visit,
  visitWithTypeInfo,
} from 'graphql';
import { isRecord } from '../../common/is-record.ts';
import type { UseKind } from '../../resolvers/inspection.ts';
import { namesOf } from '../../schema/app-schema.ts';
import { fragmentsOf } from '../operation/fragments.ts';
import type { Operation } from '../operation/operation-cache.ts';
import type { OperationRequest } from '../operation/request.ts';
import type { DeprecatedNames, Names, Use } from './deprecated-names.ts';

interface Search {
  readonly inText: ReadonlySet<Use>;
  /** Those whose values may name one. */
  readonly variables: ReadonlyMap<string, GraphQLNamedType>;
  /** Fields that name a collection, and its fields in JSON: those of the generic API, and the scopes of devices. */
  readonly untyped: readonly FieldNode[];
}

/** The arguments of the generic API that have keypaths. */
const kindsByArgument: ReadonlyMap<string, UseKind> = new Map([
  ['where', 'FILTERED'],
  ['orderBy', 'FILTERED'],
  ['operations', 'WRITTEN'],
]);

/** Variables are not checked yet. Deeper ones are refused, or would fill the stack. */
const deepest = 100;

const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : [value]);

export class UseFinder {
  readonly #names: DeprecatedNames;
  readonly #schema: GraphQLSchema;
  readonly #searches = new WeakMap<Operation, Search>();

  constructor(names: DeprecatedNames, schema: GraphQLSchema) {
    this.#names = names;
    this.#schema = schema;
  }

  /** @param found may be called several times for one field */
  find(operation: Operation, request: OperationRequest, found: (use: Use) => void): void {
    const { inText, variables, untyped } = this.#searches.get(operation) ?? this.#search(operation);
    for (const use of inText) found(use);
    for (const [name, type] of variables) this.#inTyped(type, request.variables?.[name], found);
    for (const field of untyped) {
      const values = field.arguments?.map(({ name, value }) => [
        name.value,
        valueFromASTUntyped(value, request.variables),
      ]);
      const given = Object.fromEntries(values ?? []);
      for (const scope of listOf(given.scopes)) this.#inScope(Object(scope), found);
      // The endpoint of the adapters has put the stored keys in the place of the names that the client sent.
      const isByKeys = request.replicated !== undefined && operation.definition.operation === 'mutation';
      const names = this.#names.byCollection.get(given.collection);
      if (names) inGeneric(names, given, isByKeys ? 'present' : 'named', found);
    }
  }

  #search(operation: Operation): Search {
    const search = {
      inText: new Set<Use>(),
      variables: new Map<string, GraphQLNamedType>(),
      untyped: [] as FieldNode[],
    };
    const [types, fragments] = [new TypeInfo(this.#schema), fragmentsOf(operation.document)];
    const reached = new Set<ASTNode>([operation.definition]);
    const meet = (type: GraphQLNamedType | null | undefined, member: string) => {
      const use = this.#names.usesByMember.get(`${type?.name}.${member}`);
      if (use) search.inText.add(use);
    };
    const visitor = visitWithTypeInfo(types, {
      Field(node) {
        meet(types.getParentType(), node.name.value);
        if (node.arguments?.some(({ name }) => name.value === 'collection' || name.value === 'scopes'))
          search.untyped.push(node);
      },
      ObjectField: ({ name }) => meet(getNamedType(types.getParentInputType()), name.value),
      EnumValue: ({ value }) => meet(getNamedType(types.getInputType()), value),
      VariableDefinition: ({ variable }) => {
        const type = getNamedType(types.getInputType());
        if (type && this.#names.inputs.has(type)) search.variables.set(variable.name.value, type);
      },
      FragmentSpread: ({ name }) => void reached.add(fragments.get(name.value) ?? operation.definition),
    });
    for (const node of reached) visit(node, visitor);
    this.#searches.set(operation, search);
    return search;
  }

  #inScope({ collection, where, orderBy }: Readonly<Record<string, unknown>>, found: (use: Use) => void): void {
    // The filter of any collection may follow a reference.
    const type = this.#names.typesByCollection.get(collection);
    const names = namesOf(this.#schema);
    this.#inTyped(this.#schema.getType(names.generated(`${type}Filter`)), where, found);
    this.#inTyped(this.#schema.getType(names.generated(`${type}Order`)), orderBy, found);
  }

  #inTyped(type: GraphQLNamedType | null | undefined, value: unknown, found: (use: Use) => void, depth = 0): void {
    if (!type || !this.#names.inputs.has(type) || depth > deepest) return;
    if (Array.isArray(value)) for (const item of value) this.#inTyped(type, item, found, depth + 1);
    for (const member of typeof value === 'string' ? [value] : isRecord(value) ? Object.keys(value) : []) {
      const use = this.#names.usesByMember.get(`${type.name}.${member}`);
      if (use) found(use);
      if (isInputObjectType(type) && isRecord(value))
        this.#inTyped(getNamedType(type.getFields()[member]?.type), value[member], found, depth + 1);
    }
  }
}

function inGeneric(top: Names, given: Record<string, unknown>, as: 'named' | 'present', found: (use: Use) => void) {
  const step = (names: Names | undefined, key: string, kind: UseKind): Names | undefined => {
    const name = names?.get(key);
    const field = name?.[as];
    if (field) found({ field, kind });
    return name?.within;
  };
  const inValue = (names: Names | undefined, value: unknown): void => {
    for (const item of names ? listOf(value) : [])
      if (isRecord(item)) for (const key of Object.keys(item)) inValue(step(names, key, 'WRITTEN'), item[key]);
  };
  const inPaths = (value: unknown, kind: UseKind, depth: number): void => {
    if (typeof value !== 'object' || value === null || depth > deepest) return;
    const { path, value: written } = Object(value);
    if (typeof path !== 'string') for (const member of Object.values(value)) inPaths(member, kind, depth + 1);
    // The name of a field needs no quotes.
    else
      inValue(
        path.split('.').reduce<Names | undefined>((names, key) => step(names, key, kind), top),
        written,
      );
  };
  inValue(top, given.document ?? given.documents);
  for (const [argument, kind] of kindsByArgument) inPaths(given[argument], kind, 0);
}
