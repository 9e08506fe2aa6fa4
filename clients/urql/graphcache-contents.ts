/**
 * V25. Takes a former user's data out of Graphcache, which has no reset and shows no exchange its store.
 *
 * Graphcache deletes a field that a result gives as null with an error. So each result that it has got is given again,
 * with a second copy of each field under an alias, as such a null. The original fields still lead to the entities,
 * whatever the app's `keys` are.
 */
import { CombinedError, createRequest, makeOperation, type Operation, type OperationResult } from '@urql/core';
import { type DocumentNode, Kind, OperationTypeNode, type SelectionNode, visit } from 'graphql';
import { idOf, isContainer } from '../libraries/data.ts';

type ErrorPath = readonly (string | number)[];

interface Given {
  readonly operation: Operation;
  /** By entity, the last data that had it. An entity that has left a result may stay in the cache. */
  readonly dataByEntity: Map<string, object>;
}

const aliasOf = (responseKey: string): string => `erased_${responseKey}`;

/** Graphcache selects `__typename` in each object, which tells one from the value of a JSON scalar. */
const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  isContainer(value) && '__typename' in value;

function* entitiesBelow(value: unknown): Generator<string> {
  for (const member of isContainer(value) ? Object.values(value) : []) {
    if (isObject(member)) yield `${member.__typename} ${idOf(member)}`;
    yield* entitiesBelow(member);
  }
}

function withErasingCopy(selection: SelectionNode): readonly SelectionNode[] {
  if (selection.kind !== Kind.FIELD || selection.name.value === '__typename') return [selection];
  const { value } = selection.alias ?? selection.name;
  return [selection, { ...selection, alias: { kind: Kind.NAME, value: aliasOf(value) } }];
}

/** Under its own name, a root field of a mutation or subscription would run the app's `updates` again. */
function renamed(selection: SelectionNode): SelectionNode {
  if (selection.kind !== Kind.FIELD || selection.name.value === '__typename') return selection;
  return { ...selection, alias: selection.alias ?? selection.name, name: { kind: Kind.NAME, value: 'erased' } };
}

function erasingOperationOf({ query, variables, context }: Operation): Operation {
  const given: DocumentNode = query;
  const document = visit(given, {
    OperationDefinition: {
      leave(node) {
        const selectionSet = { ...node.selectionSet, selections: node.selectionSet.selections.map(renamed) };
        return node.operation === OperationTypeNode.QUERY ? node : { ...node, selectionSet };
      },
    },
    SelectionSet: { leave: (node) => ({ ...node, selections: node.selections.flatMap(withErasingCopy) }) },
  });
  // urql caches a key in each document, and the copy must not share that of the original.
  const request = createRequest({ kind: Kind.DOCUMENT, definitions: document.definitions }, variables);
  return makeOperation('query', request, context);
}

/** @param errors gets the path of each null */
function withNulls(object: object, path: ErrorPath, errors: ErrorPath[]): object {
  const below = (value: unknown, at: ErrorPath): unknown => {
    if (Array.isArray(value)) return value.map((item, index) => below(item, [...at, index]));
    return isObject(value) ? withNulls(value, at, errors) : value;
  };
  const entries = Object.entries(object).flatMap(([key, value]) => {
    errors.push([...path, aliasOf(key)]);
    return [
      [key, below(value, [...path, key])],
      [aliasOf(key), null],
    ];
  });
  return Object.fromEntries(entries);
}

/**
 * Graphcache reads `data`, and then `error` for its write. Any other read of `error` finds none, or else an exchange of
 * the app would report a failure to the user.
 */
function erasingResultOf(operation: Operation, given: object): OperationResult {
  const paths: ErrorPath[] = [];
  const data = withNulls(given, [], paths);
  // The constructor would make an `Error` with a stack for each of many thousand fields.
  const error = Object.assign(new CombinedError({}), { graphQLErrors: paths.map((path) => ({ path })) });
  let unread: CombinedError | undefined;
  return {
    operation,
    stale: false,
    hasNext: false,
    get data() {
      unread = error;
      return data;
    },
    get error() {
      const read = unread;
      unread = undefined;
      return read;
    },
  };
}

export class GraphcacheContents {
  readonly #givenByKey = new Map<number, Given>();

  /** Call it with all data that Graphcache gets. */
  note(operation: Operation, data: unknown): void {
    if (!isContainer(data)) return;
    const given = this.#givenByKey.get(operation.key) ?? { operation, dataByEntity: new Map() };
    this.#givenByKey.set(operation.key, given);
    for (const entity of ['root', ...entitiesBelow(data)]) given.dataByEntity.set(entity, data);
  }

  /** The results that delete all that was noted. */
  takeErasures(): readonly OperationResult[] {
    const all = [...this.#givenByKey.values()];
    this.#givenByKey.clear();
    return all.flatMap(({ operation, dataByEntity }) => {
      const erasing = erasingOperationOf(operation);
      return Array.from(new Set(dataByEntity.values()), (data) => erasingResultOf(erasing, data));
    });
  }
}
