/** The board filters, searches and counts in the browser, so all of that works offline. */
import { count, useLiveQuery } from '@tanstack/react-db';
import { useMemo } from 'react';
import { type Issue, labelsOf } from './issues.ts';
import { byRank } from './ranks.ts';
import { store } from './store.ts';

export interface Filter {
  readonly search: string;
  readonly label: string | null;
  /** The id of a membership. */
  readonly assignee: string | null;
}

/** The issues that match, sorted by rank. */
export function matching(issues: readonly Issue[], { search, label, assignee }: Filter): Issue[] {
  const words = plain(search).split(/\s+/).filter(Boolean);
  return issues
    .filter((issue) => assignee === null || issue.assignee === assignee)
    .filter((issue) => label === null || labelsOf(issue).includes(label))
    .filter((issue) => words.every((word) => word.replace(/^#/, '') === String(issue.number) || has(issue, word)))
    .sort(byRank);
}

/** Without case and accents. */
const plain = (text: string) => text.normalize('NFKD').replaceAll(/\p{M}/gu, '').toLowerCase();

const has = (issue: Issue, word: string) =>
  plain([issue.title, issue.description, ...labelsOf(issue)].join(' ')).includes(word);

/** How many comments or files each issue has, by its id. */
export type Counts = ReadonlyMap<string, number>;

export function useCounts(name: 'comments' | 'uploads'): Counts {
  const { data } = useLiveQuery({
    query: (q) =>
      q
        .from({ row: store[name] })
        .groupBy(({ row }) => row.issue)
        .select(({ row }) => ({ issue: row.issue, total: count(row._id) })),
  });
  return useMemo(() => new Map(data.map(({ issue, total }) => [issue, total])), [data]);
}
