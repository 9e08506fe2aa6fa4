/** The documents of the app, and what each screen must show of them. */
import { createHash } from 'node:crypto';
import { type Screen, shownCounts, statuses, workspace } from './app.ts';

const counts = { users: 200, projects: 100, commentedIssues: 1_000, comments: 5, messages: 20 };

export const times = <Item>(length: number, make: (number: number) => Item): Item[] =>
  Array.from({ length }, (_, number) => make(number));

export const userAt = (number: number): string => `user${number % counts.users}`;

/** Text that compression cannot hide. */
const noise = (seed: string): string => createHash('sha256').update(seed).digest('base64url');

const issueAt = (number: number) => ({
  _id: `issue${number}`,
  workspace,
  project: `project${number % counts.projects}`,
  status: statuses[Math.floor(number / counts.projects) % statuses.length] ?? '',
  rank: `${1e8 + ((number * 6_180_341) % 10_000_019)}`,
  title: `The tide table of harbour ${number} is late`,
  description: `A pilot has asked for it twice: ${noise(`${number}`)}`,
  assignee: userAt(number % 199),
});

const textsOf = (field: string, parent: string, count: number) =>
  times(count, (number) => ({
    _id: `${parent}-${number}`,
    workspace,
    [field]: parent,
    sent: new Date(Date.UTC(2030, 0, 1, number)).toISOString(),
    body: `See you at the quay: ${noise(parent + number)}`,
  }));

const commentsOf = (issue: number) => textsOf('issue', `issue${issue}`, counts.comments);
const messagesOf = (chat: string) => textsOf('chat', chat, counts.messages);
const chatIds = times(shownCounts.chats, (number) => `chat${1_000 + number}`);
const idOf = ({ _id }: { readonly _id: string }) => _id;

export const tablesOf = (issues: number) => ({
  workspaces: () => [{ _id: workspace, name: workspace }],
  memberships: () => times(counts.users, userAt).map((user) => ({ _id: user, workspace, user })),
  users: () => times(counts.users, userAt).map((_id) => ({ _id, workspace, name: `Pilot ${_id}` })),
  issues: () => times(issues, issueAt),
  comments: () => times(counts.commentedIssues, commentsOf).flat(),
  chats: () => chatIds.map((_id) => ({ _id, workspace, name: _id })),
  messages: () => chatIds.flatMap(messagesOf),
});

export function boardAt(project: number, issues: number): Screen {
  const all = times(Math.ceil((issues - project) / counts.projects), (at) => issueAt(at * counts.projects + project));
  all.sort((one, other) => Number(one.rank) - Number(other.rank));
  const cards = statuses.flatMap((wanted) => all.filter(({ status }) => status === wanted).slice(0, shownCounts.cards));
  return { kind: 'board', id: `project${project}`, ids: cards.flatMap(({ _id, assignee }) => [_id, assignee]).join() };
}

/** Every fifth screen is a board, and the others are issues. The first 500 all differ. */
export function screenAt(number: number, issues: number): Screen {
  if (number % 5 === 0) return boardAt((number / 5) % counts.projects, issues);
  const place = number % counts.commentedIssues;
  const { _id, assignee } = issueAt(place);
  return { kind: 'issue', id: _id, ids: [_id, assignee, ...commentsOf(place).map(idOf)].join() };
}

export function chatList(): Screen {
  const latest = (chat: string) => messagesOf(chat).slice(-shownCounts.messages).reverse().map(idOf);
  return { kind: 'chats', id: workspace, ids: chatIds.flatMap((chat) => [chat, ...latest(chat)]).join() };
}
