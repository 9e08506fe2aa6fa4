/** The requests of the tracker. Aliases give the answers of both servers one shape. */
import { idOf, issuesByWorkspace, labels, newIssue, statuses, turnOf, words } from './data.ts';

export interface Work {
  /** For `--only`. */
  readonly key: string;
  readonly name: string;
  readonly tideline: string;
  readonly postgres: string;
  variablesOf(index: number): object;
  /** By default, the member whose turn it is. */
  readonly user?: 'admin';
  /** The part of an answer that must be equal; all of it by default. */
  compared?(data: unknown): unknown;
}

/** Goes round the items. Counts without a common factor give all combinations. */
const turn = <Item>(items: readonly Item[], index: number): Item | undefined => items[index % items.length];
const workspaceOf = (index: number) => ({ workspace: idOf('workspaces', turnOf(index).workspace) });
const issueOf = (idsByWorkspace: readonly (readonly string[])[], index: number) =>
  turn(idsByWorkspace[turnOf(index).workspace] ?? [], index);
/** Words that are in 2 to 14 % of the issues. */
const wordOf = (index: number) => words[20 + (index % 173)];

const card = {
  tideline: 'id: _id title status rank labels createdAt assignee { id: _id name }',
  postgres: 'id title status rank labels createdAt assignee { id name }',
};
const newest = { tideline: 'orderBy: { createdAt: DESC }, first: 50', postgres: 'orderBy: CREATED_AT_DESC, first: 50' };
const page = {
  tideline: `nodes { ${card.tideline} } pageInfo { hasNextPage }`,
  postgres: `nodes { ${card.postgres} } pageInfo { hasNextPage }`,
};

const column = {
  tideline: (status: string, more = '') =>
    `issues(where: { workspaceId: { eq: $workspace }, status: { eq: ${status} } }, orderBy: { rank: ASC }, first: 50) {
      totalCount nodes { ${card.tideline} ${more} } }`,
  postgres: (status: string, more = '') =>
    `allIssues(condition: { workspaceId: $workspace, status: ${status} }, orderBy: RANK_ASC, first: 50) {
      totalCount nodes { ${card.postgres} ${more} } }`,
};

export const columnWithCounts = (status: string): string =>
  column.tideline(status, 'comments(first: 0) { totalCount }');

const boardPage: Work = {
  key: 'page',
  name: 'a column of a board, with its total',
  tideline: `query ($workspace: ID!, $status: Status!) { ${column.tideline('$status')} }`,
  postgres: `query ($workspace: String!, $status: Status!) { issues: ${column.postgres('$status')} }`,
  variablesOf: (index) => ({ ...workspaceOf(index), status: turn(statuses, Math.floor(index / 7)) }),
};

export const board: Work = {
  key: 'board',
  name: 'a board of 4 columns with comment counts',
  tideline: `query ($workspace: ID!) { ${statuses.map((status) => `${status}: ${columnWithCounts(status)}`).join(' ')} }`,
  postgres: `query ($workspace: String!) {
    ${statuses.map((status) => `${status}: ${column.postgres(status, 'comments { totalCount }')}`).join(' ')} }`,
  variablesOf: workspaceOf,
};

/** The statuses and counts in an answer, in any order and shape. */
const countsByStatus = (data: unknown): readonly string[] =>
  Array.from(JSON.stringify(data).matchAll(/([A-Z]{4,})\D+(\d+)/g), ([, status, count]) => `${status} ${count}`).sort();

/** What a member reads. @param issues how many the tracker has */
export function lists(issues: number): readonly Work[] {
  const discussed = issuesByWorkspace(23, issues);
  return [
    {
      key: 'issue',
      name: 'an issue with its assignee and 10 comments',
      tideline: `query ($id: ID!) { issue(id: $id) { ${card.tideline} description
        comments(orderBy: { createdAt: DESC }, first: 10) { nodes { id: _id body createdAt author { name } } } } }`,
      postgres: `query ($id: String!) { issue: issueById(id: $id) { ${card.postgres} description
        comments(orderBy: CREATED_AT_DESC, first: 10) { nodes { id body createdAt author { name } } } } }`,
      variablesOf: (index) => ({ id: issueOf(discussed, index) }),
    },
    boardPage,
    {
      key: 'assigned',
      name: 'assigned to me, in all my workspaces',
      tideline: `query ($me: ID!) { issues(where: { assigneeId: { eq: $me } }, ${newest.tideline}) { ${page.tideline} } }`,
      postgres: `query ($me: String!) {
        issues: allIssues(condition: { assigneeId: $me }, ${newest.postgres}) { ${page.postgres} } }`,
      variablesOf: (index) => ({ me: turnOf(index).member.id }),
    },
    {
      key: 'newest',
      name: 'the newest, in all my workspaces',
      tideline: `query { issues(${newest.tideline}) { ${page.tideline} } }`,
      postgres: `query { issues: allIssues(${newest.postgres}) { ${page.postgres} } }`,
      variablesOf: () => ({}),
    },
    {
      key: 'count',
      name: 'a count of open issues',
      tideline: `query ($workspace: ID!) {
        issues(where: { workspaceId: { eq: $workspace }, status: { in: [BACKLOG, TODO, DOING] } }, first: 0) { totalCount } }`,
      postgres: `query ($workspace: String!) {
        issues: allIssues(condition: { workspaceId: $workspace }, filter: { status: { in: [BACKLOG, TODO, DOING] } }) {
          totalCount } }`,
      variablesOf: workspaceOf,
    },
    {
      key: 'groups',
      name: 'counts by status',
      tideline: `query ($workspace: ID!) {
        issuesAggregate(where: { workspaceId: { eq: $workspace } }, groupBy: [status]) { groups { key { status } count } } }`,
      postgres: 'query ($workspace: String!) { countsByStatus(workspace: $workspace) { nodes { status count } } }',
      variablesOf: workspaceOf,
      compared: countsByStatus,
    },
    {
      key: 'label',
      name: 'issues with a label',
      tideline: `query ($workspace: ID!, $label: String!) {
        issues(where: { workspaceId: { eq: $workspace }, labels: { contains: $label } }, ${newest.tideline}) {
          ${page.tideline} } }`,
      postgres: `query ($workspace: String!, $label: String!) {
        issues: allIssues(condition: { workspaceId: $workspace }, filter: { labels: { contains: [$label] } }, ${newest.postgres}) {
          ${page.postgres} } }`,
      variablesOf: (index) => ({ ...workspaceOf(index), label: turn(labels, Math.floor(index / 7)) }),
    },
    {
      key: 'contains',
      name: 'the title contains a word',
      tideline: `query ($workspace: ID!, $word: String!) {
        issues(where: { workspaceId: { eq: $workspace }, title: { contains: $word } }, ${newest.tideline}) {
          ${page.tideline} } }`,
      postgres: `query ($workspace: String!, $word: String!) {
        issues: allIssues(condition: { workspaceId: $workspace }, filter: { title: { includes: $word } }, ${newest.postgres}) {
          ${page.postgres} } }`,
      variablesOf: (index) => ({ ...workspaceOf(index), word: wordOf(index) }),
    },
    {
      ...boardPage,
      key: 'live',
      name: "a live column, until its first event (beside the peer's query)",
      tideline: boardPage.tideline.replace('query', 'subscription'),
    },
    board,
  ];
}

const twoWords = (index: number) => ({ text: `${wordOf(index)} ${wordOf(7 * index + 50)}` });
const searchOfPeer = (byRelevance: boolean) => `query ($text: String!) {
  issues: searchIssues(text: $text, byRelevance: ${byRelevance}, first: 20) { nodes { ${card.postgres} } } }`;

export const searches: readonly Work[] = [
  {
    key: 'search',
    name: 'a search of two words, the newest first',
    tideline: `query ($text: String!) {
      issues(search: $text, orderBy: { createdAt: DESC }, first: 20) { nodes { ${card.tideline} } } }`,
    postgres: searchOfPeer(false),
    variablesOf: twoWords,
  },
  {
    key: 'relevance',
    name: 'a search of two words, by relevance',
    tideline: `query ($text: String!) { issues(search: $text, first: 20) { nodes { ${card.tideline} } } }`,
    postgres: searchOfPeer(true),
    variablesOf: twoWords,
    // Each server has its own measure of relevance, so a full page may have other issues.
    compared(data) {
      const titles = JSON.stringify(data).match(/"title":"[^"]*"/g) ?? [];
      return titles.length < 20 ? titles.toSorted() : titles.length;
    },
  },
];

const ofNewIssue = (id: string, dateTime: string) =>
  `$_id: ${id}!, $workspace: ${id}, $title: String, $description: String, $status: Status, $rank: Float, $priority: Int,
  $labels: [String!], $assignee: ${id}, $createdAt: ${dateTime}`;
const newFields =
  'title: $title, description: $description, status: $status, rank: $rank, priority: $priority, labels: $labels, createdAt: $createdAt';

export const setStatus = `mutation ($id: ID!, $status: Status!) {
  updateIssue(id: $id, set: { status: $status }) { issue { id: _id status } } }`;

/** What a member writes. */
export function writes(issues: number): readonly Work[] {
  const ids = issuesByWorkspace(997, issues);
  return [
    {
      key: 'update',
      name: 'an update of a status',
      tideline: setStatus,
      postgres: `mutation ($id: String!, $status: Status!) {
        updateIssue: updateIssueById(input: { id: $id, issuePatch: { status: $status } }) { issue { id status } } }`,
      variablesOf: (index) => ({ id: issueOf(ids, index), status: turn(statuses, index) }),
    },
    {
      key: 'insert',
      name: 'an insert of an issue',
      tideline: `mutation (${ofNewIssue('ID', 'DateTime')}) {
        created: upsertIssue(issue: { _id: $_id, workspace: $workspace, assignee: $assignee, ${newFields} }) {
          issue { id: _id status } } }`,
      postgres: `mutation (${ofNewIssue('String', 'Datetime')}) {
        created: createIssue(input: { issue: { id: $_id, workspaceId: $workspace, assigneeId: $assignee, ${newFields} } }) {
          issue { id status } } }`,
      variablesOf: newIssue,
    },
  ];
}

/** What the admin asks of all issues, without an index. */
export const scansOfIssues: readonly Work[] = [
  {
    key: 'scan',
    name: 'a count of issues',
    user: 'admin',
    tideline: 'query ($priority: Int!) { issues(where: { priority: { eq: $priority } }, first: 0) { totalCount } }',
    postgres: 'query ($priority: Int!) { issues: allIssues(condition: { priority: $priority }) { totalCount } }',
    variablesOf: (index) => ({ priority: index % 5 }),
  },
  {
    key: 'scan',
    name: 'an ordered page of issues, with its total',
    user: 'admin',
    tideline: `query ($priority: Int!) {
      issues(where: { priority: { eq: $priority } }, orderBy: { rank: DESC }, first: 50) {
        totalCount nodes { id: _id title } } }`,
    postgres: `query ($priority: Int!) {
      issues: allIssues(condition: { priority: $priority }, orderBy: RANK_DESC, first: 50) { totalCount nodes { id title } } }`,
    variablesOf: (index) => ({ priority: index % 5 }),
  },
];

const countryOf = (index: number) => ({ country: turn(['ba', 'be', 'bi'], index) });

export const scansOfVisits: readonly Work[] = [
  {
    key: 'visits',
    name: 'a count of small documents',
    user: 'admin',
    tideline: 'query ($country: String!) { visits(where: { country: { eq: $country } }, first: 0) { totalCount } }',
    postgres: 'query ($country: String!) { visits: allVisits(condition: { country: $country }) { totalCount } }',
    variablesOf: countryOf,
  },
  {
    key: 'visits',
    name: 'an ordered page of small documents, with its total',
    user: 'admin',
    tideline: `query ($country: String!) {
      visits(where: { country: { eq: $country } }, orderBy: { milliseconds: DESC }, first: 50) {
        totalCount nodes { id: _id page } } }`,
    postgres: `query ($country: String!) {
      visits: allVisits(condition: { country: $country }, orderBy: MILLISECONDS_DESC, first: 50) {
        totalCount nodes { id page } } }`,
    variablesOf: countryOf,
  },
];
