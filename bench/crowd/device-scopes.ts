/** The requests of the benchmark's devices, and the rows that each should have. */
import { modeDocument } from '../../common/sync-documents.ts';
import type { SyncMode } from '../../resolvers/sync/rows.ts';
import type { Row } from '../app/data.ts';
import { type Collection, collections, statuses, type Team, userOf } from './teams.ts';

export type DeviceKind = 'devices' | 'autoSync';

/** By `_id`. */
export type Rows = Readonly<Record<string, Row>>;

/** The documents of a team and of its members' own workspaces, as the admin reads them. */
export type TeamRows = Readonly<Record<Collection, readonly Row[]>>;

export interface Scope {
  readonly collection: Collection;
  readonly where?: object;
  readonly orderBy?: readonly object[];
  readonly first?: number;
}

/** `autoSync` keeps some rows more than the 50 of a column. */
const windowRows = 64;

/** Three issues in a row have one assignee. */
function assigneesOf(team: Team): string[] {
  const length = Math.min(team.members, Math.ceil((statuses.length * windowRows) / 3));
  return Array.from({ length }, (_, number) => userOf(team, number));
}

/** `devices` declare all collections. For the board, `autoSync` derives a window for each column and the set of the assignees. */
export function scopesOf(kind: DeviceKind, team: Team): readonly Scope[] {
  if (kind === 'devices') return collections.map((collection) => ({ collection }));
  const among = (field: string, values: readonly string[]) => ({ $each: { path: [field, 'eq'], values } });
  const columns = statuses.map(
    (status): Scope => ({
      collection: 'issues',
      where: { ...among('workspaceId', [team.name]), status: { eq: status } },
      orderBy: [{ rank: 'ASC' }],
      first: windowRows,
    }),
  );
  return [...columns, { collection: 'users', where: among('_id', assigneesOf(team)) }];
}

interface DeviceVariables {
  readonly scopes: readonly object[];
  readonly after: string | undefined;
  readonly manifest: string | undefined;
  readonly client: string;
}

/** The request of a client without unsent writes. */
export function syncRequestOf(device: DeviceVariables, run: { mode: SyncMode; name: string }) {
  const extensions = { causality: false, roaming: true };
  const variables = { ...device, sent: [], mutations: [] };
  return { query: modeDocument, variables: { ...variables, ...run, answered: [] }, extensions };
}

export const byId = (rows: readonly Row[]): Rows => Object.fromEntries(rows.map((row) => [row._id, row]));

/** @returns the rows of each scope for a member. Colleagues get the same objects for their issues and comments */
export function expectedRows(kind: DeviceKind, team: Team, rows: TeamRows): (user: string) => readonly Rows[] {
  const usersAmong = (ids: ReadonlySet<unknown>, reader: string) => {
    const users = rows.users.filter(({ _id }) => ids.has(_id));
    return byId(users.map(({ email, ...shown }) => (shown._id === reader && email ? { ...shown, email } : shown)));
  };
  if (kind === 'autoSync') {
    const ranked = rows.issues.toSorted((one, other) => Number(one.rank) - Number(other.rank));
    const columns = statuses.map((status) => byId(ranked.filter((one) => one.status === status).slice(0, windowRows)));
    return (user) => [...columns, usersAmong(new Set(assigneesOf(team)), user)];
  }
  const shared = [byId(rows.issues), byId(rows.comments)];
  return (user) => {
    const isOwn = (workspace: unknown) => workspace === team.name || workspace === user;
    const memberships = rows.memberships.filter(({ workspace }) => isOwn(workspace));
    const workspaces = rows.workspaces.filter(({ _id }) => isOwn(_id));
    const colleagues = new Set(memberships.map((membership) => membership.user));
    return [usersAmong(colleagues, user), byId(workspaces), byId(memberships), ...shared];
  };
}
