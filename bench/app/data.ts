/** The documents of the tracker. Each depends only on its number and the size, so no list of them is kept in memory. */
import { partitionPoint } from '../../replica/values/binary-search.ts';

export type Row = { readonly _id: string } & Readonly<Record<string, string | number | readonly string[]>>;

/** The documents of each collection, in an order that has nothing to do with their ids. */
export type Rows = Readonly<Record<string, () => Iterable<Row>>>;

export const statuses = ['BACKLOG', 'TODO', 'DOING', 'DONE'] as const;
export const labels = ['bug', 'feature', 'design', 'docs', 'speed', 'security', 'mobile', 'billing', 'api', 'infra'];

const workspaces = 200;
const users = 2_000;
const workspacesOfUser = 3;
const firstInstant = Date.UTC(2024, 0, 1);

/** A number in [0, 1) that depends only on its arguments. */
function chance(kind: number, number: number): number {
  let bits = Math.imul(number + 1, 0x9e3779b1) ^ Math.imul(kind + 1, 0x85ebca6b);
  bits = Math.imul(bits ^ (bits >>> 16), 0x7feb352d);
  bits = Math.imul(bits ^ (bits >>> 15), 0x846ca68b);
  return ((bits ^ (bits >>> 16)) >>> 0) / 2 ** 32;
}

/** Independent sequences of `chance`. */
const kinds = { id: 100, workspace: 1, member: 2, status: 3, rank: 4, assignee: 5, issue: 6, other: 7, text: 1_000 };

const oneOf = <Item>(items: readonly Item[], share: number): Item => {
  const item = items[Math.floor(share * items.length)];
  if (item === undefined) throw new RangeError('there is nothing to choose from');
  return item;
};

/** Chooses among `count` numbers; the weight of each is 1 / (number + offset), as Zipf's law has it. */
function unevenly(count: number, offset: number): (share: number) => number {
  let sum = 0;
  const sums = Array.from({ length: count }, (_, number) => (sum += 1 / (number + offset)));
  return (share) => partitionPoint(0, count - 1, (number) => (sums[number] ?? 0) <= share * sum);
}

const collections = ['users', 'workspaces', 'memberships', 'issues', 'comments', 'visits'] as const;

/** 24 hexadecimal digits in no order, as the server's own ids have. */
export function idOf(collection: (typeof collections)[number], number: number): string {
  const digits = (part: number) =>
    (chance(kinds.id + 3 * collections.indexOf(collection) + part, number) * 2 ** 32).toString(16).padStart(8, '0');
  return digits(0) + digits(1) + digits(2);
}

const syllables = [...'bdfgklmnprstvz'].flatMap((consonant) => [...'aeiou'].map((vowel) => consonant + vowel));

/** Made-up words, the most frequent first. The frequent ones have two syllables, and the others three. */
export const words = Array.from({ length: 5_000 }, (_, number) => {
  const syllable = (step: number) => syllables[Math.floor((number * 37) / step) % syllables.length];
  return `${syllable(1)}${syllable(70)}${number < 500 ? 'n' : syllable(4_900)}`;
});
const wordNumber = unevenly(words.length, 8);

const textOf = (kind: number, number: number, length: number): string =>
  Array.from({ length }, (_, place) => words[wordNumber(chance(kinds.text + 32 * kind + place, number))]).join(' ');

const instantOf = (number: number): string => new Date(firstInstant + 1_001 * number).toISOString();

function* times(from: number, to: number, rowAt: (number: number) => Row): Generator<Row> {
  for (let number = from; number < to; number += 1) yield rowAt(number);
}

/** The user who asks where only one does. */
export const member = idOf('users', 0);
const ofMember = [0, 9, 39, 99, 199];
/** From the largest of all workspaces to the smallest. */
export const workspacesOfMember = ofMember.map((number) => idOf('workspaces', number));

const workspaceNumber = unevenly(workspaces, 4.2);

/** The numbers of each workspace's users. Each has at least one. */
const members = Array.from({ length: workspaces }, (_, workspace) => new Set([1 + workspace]));
for (const workspace of ofMember) members[workspace]?.add(0);
for (let place = workspacesOfUser; place < users * workspacesOfUser; place += 1)
  members[workspaceNumber(chance(kinds.member, place))]?.add(Math.floor(place / workspacesOfUser));
const memberLists = members.map((numbers) => [...numbers]);

export interface Member {
  readonly id: string;
  /** The numbers of their workspaces. */
  readonly workspaces: readonly number[];
}

/** The users who take turns. Their documents together do not fit into the server's cache. */
export const signedIn: readonly Member[] = Array.from({ length: 300 }, (_, user) => ({
  id: idOf('users', user),
  workspaces: members.flatMap((numbers, workspace) => (numbers.has(user) ? workspace : [])),
}));

/** Who makes a request, and in which of their workspaces. */
export function turnOf(request: number): { readonly member: Member; readonly workspace: number } {
  const member = signedIn[request % signedIn.length];
  const workspace = member?.workspaces[Math.floor(request / signedIn.length) % member.workspaces.length];
  if (member === undefined || workspace === undefined) throw new RangeError('each member has a workspace');
  return { member, workspace };
}

const user = (number: number): Row => ({ _id: idOf('users', number), name: textOf(0, number, 2) });
const workspace = (number: number): Row => ({ _id: idOf('workspaces', number), name: textOf(1, number, 2) });
const membership = (number: number, workspace: number, user: number): Row => ({
  _id: idOf('memberships', number),
  workspace: idOf('workspaces', workspace),
  user: idOf('users', user),
});

const workspaceOfIssue = (number: number): number => workspaceNumber(chance(kinds.workspace, number));

export function issue(number: number, workspace = workspaceOfIssue(number)): Row {
  const label = (kind: number) => oneOf(labels, chance(kinds.other + kind, number) ** 2);
  return {
    _id: idOf('issues', number),
    workspace: idOf('workspaces', workspace),
    title: textOf(2, number, 6),
    description: textOf(3, number, 20),
    status: oneOf(statuses, chance(kinds.status, number)),
    rank: Math.floor(chance(kinds.rank, number) * 2 ** 32) / 4,
    priority: Math.floor(chance(kinds.other, number) * 5),
    labels: [...new Set([label(1), label(2)])],
    assignee: idOf('users', oneOf(memberLists[workspace] ?? [users - 1], chance(kinds.assignee, number))),
    createdAt: instantOf(number),
  };
}

/** Most issues have a comment or two, and the first ones have many. */
const comment = (number: number, issues: number): Row => ({
  _id: idOf('comments', number),
  issue: idOf('issues', Math.floor(chance(kinds.issue, number) ** 2 * issues)),
  author: idOf('users', Math.floor(chance(kinds.assignee, number) * users)),
  body: textOf(4, number, 12),
  createdAt: instantOf(number),
});

/** The tracker, with twice as many comments as issues. */
export function tracker(issues: number): Rows {
  const pairs = memberLists.flatMap((numbers, workspace) => numbers.map((user) => [workspace, user] as const));
  return {
    users: () => times(0, users, user),
    workspaces: () => times(0, workspaces, workspace),
    memberships: () => pairs.map(([workspace, user], number) => membership(number, workspace, user)),
    issues: () => times(0, issues, issue),
    comments: () => times(0, 2 * issues, (number) => comment(number, issues)),
  };
}

/** The ids of the first issues of each workspace, at most `count`: they have the most comments. */
export function issuesByWorkspace(count: number, issues: number): readonly (readonly string[])[] {
  const found = Array.from({ length: workspaces }, (): string[] => []);
  for (let number = 0; number < issues; number += 1) {
    const ids = found[workspaceOfIssue(number)];
    if (ids !== undefined && ids.length < count) ids.push(idOf('issues', number));
  }
  return found;
}

/** A further user, whose workspaces have a fiftieth of the issues. */
export function syncingMember(issues: number) {
  const sizes = new Map<number, number>();
  for (let number = 0; number < issues; number += 1)
    sizes.set(workspaceOfIssue(number), (sizes.get(workspaceOfIssue(number)) ?? 0) + 1);
  const own = new Set<number>();
  let count = 0;
  for (let workspace = 20; workspace < workspaces; workspace += 1) {
    const size = sizes.get(workspace) ?? 0;
    if (count + size > issues / 50) continue;
    own.add(workspace);
    count += size;
  }
  const numbers = Array.from({ length: issues }, (_, number) => number);
  const idsOf = (isOwn: boolean) =>
    numbers.filter((number) => own.has(workspaceOfIssue(number)) === isOwn).map((number) => idOf('issues', number));
  return {
    id: idOf('users', users),
    memberships: [...own].map((workspace) => membership(1e7 + workspace, workspace, users)),
    ownIssues: idsOf(true),
    otherIssues: idsOf(false),
  };
}

/** An issue that the tracker lacks, in the workspace whose turn it is. */
export const newIssue = (request: number): Row => issue(1e9 + request, turnOf(request).workspace);

/** Further workspaces, up to `count` in all. Each has three members and an issue; nobody who is signed in. */
export function moreWorkspaces(count: number, issues: number): Rows {
  const added = (number: number) => workspaces + (number % (count - workspaces));
  const other = (number: number) =>
    signedIn.length + Math.floor(chance(kinds.member, number) * (users - signedIn.length));
  return {
    workspaces: () => times(workspaces, count, workspace),
    memberships: () =>
      times(1e6, 1e6 + 3 * (count - workspaces), (number) => membership(number, added(number), other(number))),
    issues: () => times(issues, issues + count - workspaces, (number) => issue(number, added(number))),
  };
}

/** Nine further issues for each that the tracker has, in the workspaces of others. */
export function moreIssues(issues: number): Rows {
  // The members who are signed in are in nearly all workspaces of the tracker.
  const elsewhere = (number: number) => issue(number, workspaces + workspaceOfIssue(number));
  return {
    workspaces: () => times(workspaces, 2 * workspaces, workspace),
    issues: () => times(issues, 10 * issues, elsewhere),
  };
}

export function visits(count: number): Rows {
  const visit = (number: number): Row => ({
    _id: idOf('visits', number),
    page: `/${textOf(5, number, 1)}`,
    country: oneOf(syllables, chance(kinds.status, number) ** 2),
    // All differ, so that both servers order them alike.
    milliseconds: (number * 7_919) % 1_000_003,
  });
  return { visits: () => times(0, count, visit) };
}
