/** What a query selects, by response keys. It needs no schema, so it also describes the server's own types. */
import {
  type DocumentNode,
  type FieldNode,
  getOperationAST,
  Kind,
  type OperationDefinitionNode,
  type OperationTypeNode,
  type SelectionSetNode,
} from 'graphql';
import { entryOf } from '../keyed.ts';

type Fragments = ReadonlyMap<string, SelectionSetNode>;

export class Selection {
  /** The response path without the indexes of lists. */
  readonly place: string;
  readonly nodes: readonly FieldNode[];
  /** Only the root has it. */
  readonly operation: OperationTypeNode | undefined;
  readonly #sets: readonly SelectionSetNode[];
  readonly #fragments: Fragments;
  #members: ReadonlyMap<string, Selection> | undefined;

  private constructor(
    place: string,
    nodes: readonly FieldNode[],
    fragments: Fragments,
    root?: OperationDefinitionNode,
  ) {
    this.place = place;
    this.nodes = nodes;
    this.operation = root?.operation;
    this.#sets = root ? [root.selectionSet] : nodes.flatMap(({ selectionSet }) => selectionSet ?? []);
    this.#fragments = fragments;
  }

  static of(document: DocumentNode, operationName: string | undefined): Selection {
    const fragments = new Map<string, SelectionSetNode>();
    for (const one of document.definitions)
      if (one.kind === Kind.FRAGMENT_DEFINITION) fragments.set(one.name.value, one.selectionSet);
    return new Selection('', [], fragments, getOperationAST(document, operationName) ?? undefined);
  }

  /** A leaf may hold any JSON, which must not be taken for documents. */
  get isLeaf(): boolean {
    return this.#sets.length === 0;
  }

  /** With the fields of all fragments, whatever their types and directives are. */
  get members(): ReadonlyMap<string, Selection> {
    this.#members ??= this.#collect();
    return this.#members;
  }

  at(path: readonly (string | number)[]): Selection | undefined {
    let found: Selection | undefined = this;
    for (const key of path) if (typeof key === 'string') found = found?.members.get(key);
    return found;
  }

  #collect(): ReadonlyMap<string, Selection> {
    const nodesByKey = new Map<string, FieldNode[]>();
    const sets = new Set<SelectionSetNode | undefined>(this.#sets);
    for (const set of sets)
      for (const node of set?.selections ?? [])
        if (node.kind === Kind.FIELD) entryOf(nodesByKey, (node.alias ?? node.name).value, () => []).push(node);
        else sets.add(node.kind === Kind.INLINE_FRAGMENT ? node.selectionSet : this.#fragments.get(node.name.value));
    const members = new Map<string, Selection>();
    for (const [key, nodes] of nodesByKey)
      members.set(key, new Selection(`${this.place}.${key}`, nodes, this.#fragments));
    return members;
  }
}
