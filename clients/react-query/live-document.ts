/** Subscriptions whose lists travel as changes, though their readers see whole lists. */
import { type DocumentNode, type FieldNode, Kind, print, type SelectionNode, type VariableNode } from 'graphql';

export interface LiveDocument {
  /** The text to send. If it has the variable `after`, the first event brings only what changed since that token. */
  readonly query: string;
  /** The value of `after` for a reader that has this data. */
  tokenOf(data: object | undefined): string | undefined;
  /** @returns the data after an event, as the reader selected it */
  after<Data extends object>(before: Data | undefined, event: Data): Data;
}

interface Placed {
  readonly index: number;
  readonly node: unknown;
}

/** What a list subscription selects for us. The first event has all these fields; the reader's data keeps `token`. */
interface LiveList {
  readonly initial?: boolean;
  readonly token?: string;
  readonly removed?: readonly { readonly index: number }[];
  readonly moved?: readonly { readonly from: number; readonly to: number }[];
  readonly inserted?: readonly Placed[];
  readonly updated?: readonly Placed[];
  readonly [selected: string]: unknown;
}

const known = new WeakMap<DocumentNode, LiveDocument>();

/** @param document contains one subscription */
export function liveDocument(document: DocumentNode): LiveDocument {
  const found = known.get(document) ?? listDocument(document) ?? wholeDocument(document);
  known.set(document, found);
  return found;
}

/** Each event brings all that the reader selected. */
export const wholeDocument = (document: DocumentNode): LiveDocument => ({
  query: print(document),
  tokenOf: () => undefined,
  after: (_, event) => event,
});

/** @returns undefined unless the subscription selects `nodes`, and neither the changes nor `after` */
function listDocument(document: DocumentNode): LiveDocument | undefined {
  const operation = document.definitions.find(({ kind }) => kind === Kind.OPERATION_DEFINITION);
  if (operation?.kind !== Kind.OPERATION_DEFINITION) return undefined;
  const [root] = operation.selectionSet.selections;
  if (root?.kind !== Kind.FIELD || root.selectionSet === undefined) return undefined;
  const { selections } = root.selectionSet;
  const nodes = selections.find((selection) => selection.kind === Kind.FIELD && selection.name.value === 'nodes');
  if (nodes?.kind !== Kind.FIELD || nodes.selectionSet === undefined) return undefined;
  const isTaken = (selection: SelectionNode) => selection.kind === Kind.FIELD && ownFields.has(selection.name.value);
  if (selections.some(isTaken) || root.arguments?.some(({ name }) => name.value === 'after')) return undefined;

  const node: FieldNode = { ...field('node'), selectionSet: nodes.selectionSet };
  const changes = [
    field('initial'),
    field('token'),
    field('removed', [field('index')]),
    field('moved', [field('from'), field('to')]),
    field('inserted', [field('index'), node]),
    field('updated', [field('index'), node]),
  ];
  const live = {
    ...operation,
    variableDefinitions: [
      ...(operation.variableDefinitions ?? []),
      { kind: Kind.VARIABLE_DEFINITION, variable: after, type: { kind: Kind.NAMED_TYPE, name: named('CausalToken') } },
    ],
    selectionSet: {
      kind: Kind.SELECTION_SET,
      selections: [
        {
          ...root,
          arguments: [...(root.arguments ?? []), { kind: Kind.ARGUMENT, name: after.name, value: after }],
          selectionSet: field('', [...selections.filter((selection) => selection !== nodes), ...changes]).selectionSet,
        },
      ],
    },
  } as const;
  const definitions = document.definitions.map((definition) => (definition === operation ? live : definition));
  const rootName = (root.alias ?? root.name).value;
  const listName = (nodes.alias ?? nodes.name).value;
  return {
    query: print({ ...document, definitions }),
    tokenOf: (data) => listIn(data, rootName).token,
    after(before, event) {
      const { initial, removed = [], moved = [], inserted = [], updated = [], ...shown } = listIn(event, rootName);
      const list = initial ? [] : listIn(before, rootName)[listName];
      const nodes = changed(Array.isArray(list) ? list : [], { removed, moved, inserted, updated });
      return { ...event, [rootName]: { ...shown, [listName]: nodes } };
    },
  };
}

const isList = (data: unknown): data is LiveList => typeof data === 'object' && data !== null;
function listIn(data: object | undefined, rootName: string): LiveList {
  const list: unknown = data && Reflect.get(data, rootName);
  return isList(list) ? list : {};
}

/**
 * Applies a live query's change to the previous result. It takes out the removed and moved documents, puts in the
 * inserted and moved ones by ascending index, and replaces the updated ones.
 */
function changed(
  before: readonly unknown[],
  change: Required<Pick<LiveList, 'removed' | 'moved' | 'inserted' | 'updated'>>,
): readonly unknown[] {
  const taken = new Set([...change.removed.map(({ index }) => index), ...change.moved.map(({ from }) => from)]);
  const list = before.filter((_, index) => !taken.has(index));
  const placed = [...change.inserted, ...change.moved.map(({ from, to }) => ({ index: to, node: before[from] }))];
  for (const { index, node } of placed.sort((a, b) => a.index - b.index)) list.splice(index, 0, node);
  for (const { index, node } of change.updated) list[index] = node;
  return list;
}

const ownFields: ReadonlySet<string> = new Set(['initial', 'token', 'removed', 'moved', 'inserted', 'updated']);

const named = (value: string) => ({ kind: Kind.NAME, value }) as const;
const after: VariableNode = { kind: Kind.VARIABLE, name: named('after') };
const field = (name: string, selections?: readonly SelectionNode[]): FieldNode => ({
  kind: Kind.FIELD,
  name: named(name),
  ...(selections && { selectionSet: { kind: Kind.SELECTION_SET, selections } }),
});
