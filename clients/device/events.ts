/** The events of subscriptions: the difference between two states. */
import type { CollectionDefinition } from '../../definitions/definitions.ts';
import { atOnce } from '../../replica/environment/turns.ts';
import type { PageRequest } from '../../replica/query/pages/page-request.ts';
import { longestIncreasing } from '../../replica/query/structures/longest-increasing.ts';
import { checkPageSize } from '../../resolvers/arguments.ts';
import { checkName, liveQueryOf } from '../../resolvers/document-names.ts';
import type { TypedDocument } from '../../resolvers/nodes.ts';
import { type Info, selectedFields } from '../../resolvers/selection.ts';
import type { SharedContext } from '../../resolvers/shared-context.ts';
import { globalId, type TypedLiveArguments, typedReads } from '../../resolvers/typed/documents.ts';
import { rowOf, showSame } from './row.ts';

export type LiveEvent = Readonly<Record<string, unknown>>;

/** The members of events that say what has changed. */
export const editLists = ['inserted', 'updated', 'removed', 'moved', 'changed'];

export abstract class LiveState {
  /** An event that shows each document in all the ways that any event can. */
  abstract everything(): LiveEvent;
  /**
   * Undefined if nothing has changed.
   * @param showsOther whether the selection shows something else for a document, which may be behind a
   * reference. Without an id, whether it does for any.
   */
  abstract since(former: LiveState | undefined, showsOther: (id?: string) => boolean): LiveEvent | undefined;
}

export function liveStates(definition: CollectionDefinition) {
  const { query } = typedReads(definition);
  function listOf({ reader }: SharedContext, request: PageRequest, info: Info): LiveState {
    const page = atOnce(reader.page(request));
    const total = selectedFields(info, []).has('totalCount') ? atOnce(page.totalCount()) : undefined;
    return new ListState(
      page.documents.map((document) => ({ definition, document })),
      total,
    );
  }
  return {
    one: (_: unknown, { id }: { readonly id: string }, context: SharedContext, info: Info) =>
      listOf(context, liveQueryOf(checkName(context, definition.name, id)), info),

    list: (_: unknown, args: TypedLiveArguments, context: SharedContext, info: Info) =>
      listOf(context, { first: checkPageSize(args.first, 'first'), ...atOnce(query(args, context)) }, info),
  };
}

interface Placed {
  readonly index: number;
  readonly node: TypedDocument;
}

const namesOf = (node: TypedDocument) => ({ id: globalId(node), _id: node.document.id });

class ListState extends LiveState {
  readonly #placed: readonly Placed[];
  readonly #whole: { readonly nodes: readonly TypedDocument[]; readonly totalCount: number | undefined };

  constructor(nodes: readonly TypedDocument[], totalCount: number | undefined) {
    super();
    this.#placed = nodes.map((node, index) => ({ index, node }));
    this.#whole = { nodes, totalCount };
  }

  everything(): LiveEvent {
    return { ...this.#whole, initial: true, inserted: this.#placed, updated: this.#placed, removed: [], moved: [] };
  }

  since(former: LiveState | undefined, showsOther: (id: string) => boolean): LiveEvent | undefined {
    if (!(former instanceof ListState)) return { ...this.everything(), updated: [] };
    const left = new Map(former.#placed.map((placed) => [placed.node.document.id, placed]));
    const inserted: Placed[] = [];
    const kept: Kept[] = [];
    for (const { index, node } of this.#placed) {
      const was = left.get(node.document.id);
      left.delete(node.document.id);
      if (was === undefined) inserted.push({ index, node });
      else
        kept.push({
          index,
          node,
          from: was.index,
          isTouched: !showSame(rowOf(was.node.document), rowOf(node.document)),
        });
    }
    const edits = {
      inserted,
      updated: kept.filter(({ node, isTouched }) => isTouched || showsOther(node.document.id)),
      removed: Array.from(left.values(), ({ index, node }) => ({ index, ...namesOf(node) })),
      moved: movedAmong(kept).map(({ from, index, node }) => ({ from, to: index, ...namesOf(node) })),
    };
    const isSame =
      this.#whole.totalCount === former.#whole.totalCount && Object.values(edits).every(({ length }) => length === 0);
    return isSame ? undefined : { ...this.#whole, ...edits, initial: false };
  }
}

interface Kept extends Placed {
  readonly from: number;
  readonly isTouched: boolean;
}

/** The fewest rows that must move to give the new order. If either of two could move, the written one does. */
function movedAmong(kept: readonly Kept[]): readonly Kept[] {
  if (kept.every(({ from }, place) => from > (kept[place - 1]?.from ?? -1))) return [];
  const weights = Float64Array.from(kept, ({ isTouched }) => kept.length + (isTouched ? 1 : 2));
  const stays = longestIncreasing(
    Int32Array.from(kept, ({ from }) => from),
    weights,
  );
  return kept.filter((_, place) => stays[place] === 0);
}
