/** The documents of the benchmark, and its writes. */
import type { Row } from '../app/data.ts';

export interface Team {
  /** The `_id` of its workspace. */
  readonly name: string;
  readonly members: number;
  readonly issues: number;
}

export const statuses = ['BACKLOG', 'TODO', 'IN_PROGRESS', 'DONE'];
export const collections = ['users', 'workspaces', 'memberships', 'issues', 'comments'] as const;
export type Collection = (typeof collections)[number];

export const userOf = ({ name, members }: Team, number: number): string => `${name}-user${number % members}`;

const times = <Item>(length: number, make: (number: number) => Item) => Array.from({ length }, (_, n) => make(n));
const rankOf = (number: number) => `${5_000_000 + number}`;

const issueOf = (team: Team, number: number): Row => ({
  _id: `${team.name}-issue${number}`,
  workspace: team.name,
  title: `The tide table of harbour ${number} is late`,
  status: statuses[Math.abs(number) % statuses.length] ?? '',
  rank: rankOf(number),
  assignee: userOf(team, Math.abs(Math.trunc(number / 3))),
});

const userRow = (_id: string): Row => ({ _id, name: `Member ${_id}`, email: `${_id}@example.org` });
const membershipOf = (workspace: string, user: string): Row => ({ _id: `${workspace}-${user}`, workspace, user });

/** Users who are in no team yet. */
const newcomers = 2_000;

/** Every fourth member also has a workspace of their own, so that grants differ within a team. */
export function rowsOf(teams: readonly Team[]): Record<Collection, () => Iterable<Row>> {
  const users = (team: Team) => times(team.members, (n) => userOf(team, n));
  const owners = (team: Team) => users(team).filter((_, n) => n % 4 === 3);
  const all = (rows: (team: Team) => readonly Row[]) => () => teams.flatMap(rows);
  return {
    users: () => [...teams.flatMap(users), ...times(newcomers, (n) => `newcomer${n}`)].map(userRow),
    workspaces: all((team) => [team.name, ...owners(team)].map((_id) => ({ _id, name: _id }))),
    memberships: all((team) => [
      ...users(team).map((user) => membershipOf(team.name, user)),
      ...owners(team).map((user) => membershipOf(user, user)),
    ]),
    issues: all((team) => times(team.issues, (n) => issueOf(team, n))),
    comments: all(({ name, issues }) =>
      times(2 * issues, (n) => ({
        _id: `${name}-comment${n}`,
        issue: `${name}-issue${n >> 1}`,
        text: 'I see it too.',
      })),
    ),
  };
}

export const kinds = ['title', 'comment', 'issue', 'membership'] as const;
export type Kind = (typeof kinds)[number];

export interface Write {
  readonly collection: Collection;
  readonly document: Row;
}

/** Makes writes that show on the boards, except for memberships. */
export class Writes {
  /** By team: the number of its top card. New issues have negative numbers. */
  readonly #tops = new Map<Team, number>();
  #count = 0;
  #joined = 0;

  next(kind: Kind, team: Team): Write {
    const [count, top] = [++this.#count, this.#tops.get(team) ?? 0];
    // The newest issues may still be on their way.
    const issue = `${team.name}-issue${top + 20 + (count % 80)}`;
    if (kind === 'title') return { collection: 'issues', document: { _id: issue, title: `Title number ${count}` } };
    if (kind === 'comment') return { collection: 'comments', document: { _id: `new${count}`, issue, text: 'Me too.' } };
    if (kind === 'membership')
      return { collection: 'memberships', document: membershipOf(team.name, `newcomer${this.#joined++ % newcomers}`) };
    this.#tops.set(team, top - 1);
    return { collection: 'issues', document: issueOf(team, top - 1) };
  }
}
