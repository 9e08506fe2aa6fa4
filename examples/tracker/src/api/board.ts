/** The browser answers these queries, so filters, search and counts work offline. */
import { useQuery } from 'urql';
import { conflictFields } from './conflicts.ts';
import { graphql, type ResultOf, type VariablesOf } from './graphql.ts';
import type { Status } from './issues.ts';

const column = graphql(
  `
  fragment Column on IssueConnection {
    totalCount
    nodes {
      _id number title status rank labels
      assignee { user { name } }
      comments { totalCount }
      uploads { totalCount }
      ...Conflicts
    }
  }
`,
  [conflictFields],
);

const board = graphql(
  `
  query Board(
    $where: [IssueFilter!]!, $search: String!, $order: [IssueOrder!] = [{ rank: ASC }],
    $BACKLOG: Int!, $TODO: Int!, $IN_PROGRESS: Int!, $DONE: Int!
  ) {
    BACKLOG: issues(
      where: { status: { eq: BACKLOG }, and: $where }, search: $search, orderBy: $order, first: $BACKLOG
    ) { ...Column }
    TODO: issues(
      where: { status: { eq: TODO }, and: $where }, search: $search, orderBy: $order, first: $TODO
    ) { ...Column }
    IN_PROGRESS: issues(
      where: { status: { eq: IN_PROGRESS }, and: $where }, search: $search, orderBy: $order, first: $IN_PROGRESS
    ) { ...Column }
    DONE: issues(
      where: { status: { eq: DONE }, and: $where }, search: $search, orderBy: $order, first: $DONE
    ) { ...Column }
  }
`,
  [column],
);

const overview = graphql(`
  query Overview($where: IssueFilter!) {
    top: issues(where: $where, orderBy: [{ rank: ASC }], first: 1) { nodes { rank } }
    labels: issuesAggregate(where: $where, groupBy: [labels]) { groups { key { labels } } }
  }
`);

export type Board = ResultOf<typeof board>;
export type Card = ResultOf<typeof column>['nodes'][number];

/** How many cards to read for each column. */
export type Lengths = Readonly<Record<Status, number>>;

export interface Filter {
  readonly search: string;
  readonly label: string | null;
  /** The id of a membership. */
  readonly assignee: string | null;
}

export function useBoard(workspace: string, { search, label, assignee }: Filter, lengths: Lengths) {
  const where: VariablesOf<typeof board>['where'] = [{ workspaceId: { eq: workspace } }];
  if (label !== null) where.push({ labels: { contains: label } });
  if (assignee !== null) where.push({ assigneeId: { eq: assignee } });
  const words: string[] = [];
  for (const word of search.trim().split(/\s+/)) {
    if (/^#?\d{1,9}$/.test(word)) where.push(hasNumber(word));
    else words.push(word);
  }
  return useQuery({ query: board, variables: { where, search: words.join(' '), ...lengths } })[0];
}

/** `search` looks only in texts, but a number may also be the issue's own. */
const hasNumber = (word: string) => ({
  or: [
    { number: { eq: Number(word.replace('#', '')) } },
    { title: { contains: word } },
    { description: { contains: word } },
    { labels: { contains: word } },
  ],
});

/** The workspace's topmost issue and all its labels, whatever the filter is. */
export function useOverview(workspace: string) {
  const [{ data }] = useQuery({ query: overview, variables: { where: { workspaceId: { eq: workspace } } } });
  return { top: data?.top.nodes, labels: data?.labels.groups.flatMap(({ key }) => key.labels ?? []).sort() ?? [] };
}
