import { useState } from 'react';
import { type Live, useLive } from './client.ts';
import { graphql, type ResultOf } from './graphql.ts';
import { type Status, useIssueActions } from './issues.ts';
import { byRank } from './ranks.ts';

export type Card = ResultOf<typeof board>['issues']['nodes'][number];

export interface Filter {
  readonly search: string;
  readonly label: string | null;
  /** The id of a membership. */
  readonly assignee: string | null;
}

export interface Move {
  readonly id: string;
  readonly status: Status;
  readonly rank: string;
}

export interface Board {
  /** Sorted by rank. */
  readonly cards: readonly Card[];
  /** How many more issues match. */
  readonly more: number;
}

// One subscription for all columns, so a card leaves one column and enters the next in the same event.
const board = graphql(`
  subscription Board($where: IssueFilter!, $search: String, $first: Int!) {
    issues(where: $where, search: $search, orderBy: [{ rank: ASC }], first: $first) {
      totalCount
      nodes {
        _id number title status rank labels assigneeId
        comments(first: 0) { totalCount }
        uploads(first: 0) { totalCount }
      }
    }
  }
`);

const pageSize = 200;

export function useBoard(workspace: string, { search, label, assignee }: Filter) {
  const [first, setFirst] = useState(pageSize);
  // A dropped card shows in its new place at once, and jumps back if the server refuses the move.
  const [moves, setMoves] = useState<readonly Move[]>([]);
  const { update } = useIssueActions();

  function withMove(card: Card): Card {
    const last = moves.findLast(({ id }) => id === card._id);
    return last ? { ...card, status: last.status, rank: last.rank } : card;
  }

  const where = {
    workspaceId: { eq: workspace },
    ...(label !== null && { labels: { contains: label } }),
    ...(assignee !== null && { assigneeId: { eq: assignee } }),
  };
  const live: Live<Board> = useLive(board, { where, search, first }, ({ issues: { nodes, totalCount } }) => ({
    cards: nodes.map(withMove).sort(byRank),
    more: totalCount - nodes.length,
  }));

  async function move(made: Move): Promise<void> {
    setMoves((others) => [...others, made]);
    try {
      await update({ id: made.id, set: { status: made.status, rank: made.rank } });
    } finally {
      setMoves((all) => all.filter((other) => other !== made));
    }
  }

  return { ...live, move, showMore: () => setFirst(first + pageSize) };
}
