/** One server, the members who are online at it, and what they should have. */
import { deepStrictEqual } from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import type { Row } from '../app/data.ts';
import { dataOf } from '../app/server.ts';
import { Tideline } from '../app/tideline.ts';
import type { Compiled } from '../children.ts';
import { byId, type DeviceKind, expectedRows, type Rows, type TeamRows } from './device-scopes.ts';
import { Device } from './devices.ts';
import { boardOf, card, column, columnVariables, copiesAfter, Member, type Workload } from './member.ts';
import { post } from './post.ts';
import {
  type Collection,
  collections,
  type Kind,
  rowsOf,
  statuses,
  type Team,
  userOf,
  type Write,
  Writes,
} from './teams.ts';

const upsert =
  'mutation ($collection: String!, $document: JSON!) { upsert(collection: $collection, document: $document) { __typename } }';
const answered = z.object({ extensions: z.object({ causality: z.object({ token: z.string() }) }) });
const withId = z.object({ _id: z.string() });
const row = z.custom<Row>((value) => withId.safeParse(value).success);

/** A built checkout, and a place for its data. */
export interface Version {
  /** For the labels of its figures. */
  readonly suffix: string;
  readonly checkout: string;
  readonly folder: string;
}

function startServer(compiled: Compiled, { checkout, folder }: Version): Promise<Tideline> {
  return Tideline.start(compiled, folder, { COLLECTIONS: join(import.meta.dirname, 'collections.ts') }, checkout);
}

export class Site implements AsyncDisposable {
  server: Tideline;
  readonly version: Version;
  readonly #compiled: Compiled;
  readonly online: Member[] = [];
  readonly #writes = new Writes();
  readonly #written: (Write & { readonly team: Team })[] = [];
  /** How many writes there were when each member came. */
  readonly #since = new Map<Member, number>();
  readonly #tokens = new Map<string, string>();
  readonly #devices = new Map<string, Device>();

  private constructor(compiled: Compiled, version: Version, server: Tideline) {
    this.#compiled = compiled;
    this.version = version;
    this.server = server;
  }

  static async start(compiled: Compiled, version: Version): Promise<Site> {
    return new Site(compiled, version, await startServer(compiled, version));
  }

  async restart(): Promise<void> {
    await this.server[Symbol.asyncDispose]();
    this.server = await startServer(this.#compiled, this.version);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.server[Symbol.asyncDispose]();
  }

  /** The server's processor time, in milliseconds. */
  async timeOf(work: () => Promise<unknown>): Promise<number> {
    const before = await this.server.seconds();
    await work();
    return 1_000 * ((await this.server.seconds()) - before);
  }

  async membersOf(team: Team, count = team.members): Promise<Member[]> {
    const members: Member[] = [];
    for (let n = 0; n < count; n += 1)
      members.push(new Member(team, userOf(team, n), await this.#tokenOf(userOf(team, n))));
    return members;
  }

  async join(members: readonly Member[], workload: Workload, atOnce = 8): Promise<void> {
    const waiting = members.values();
    const work = async () => {
      for (const member of waiting) {
        await this.#open(member, workload);
        this.#since.set(member, this.#written.length);
        this.online.push(member);
      }
    };
    await Promise.all(Array.from({ length: atOnce }, work));
  }

  /** As one of the team. @returns the token of the write */
  async write(kind: Kind, team: Team): Promise<string> {
    const write = this.#writes.next(kind, team);
    const count = this.#written.push({ ...write, team });
    return await this.#send(await this.#tokenOf(userOf(team, count % 19)), upsert, write);
  }

  /** Checks the result of each member, and closes all sockets. @throws {AssertionError} */
  async leave(workload: Workload): Promise<void> {
    await sleep(500);
    const members = this.online.splice(0);
    for (const member of members) member.close();
    if (workload === 'devices' || workload === 'autoSync') await this.#checkDevices(members, workload);
    else await this.#checkResults(members, workload);
    this.#since.clear();
    await sleep(500);
  }

  /** These members begin with a first load when they next join. */
  dropDevices(members: readonly Member[], kind: DeviceKind): void {
    for (const { user } of members) this.#devices.delete(`${kind} ${user}`);
  }

  /** A device outlasts its socket and the server, so only its first visit is a load. */
  #deviceOf({ user }: Member, kind: DeviceKind): Device {
    const device = this.#devices.get(`${kind} ${user}`) ?? new Device(kind);
    this.#devices.set(`${kind} ${user}`, device);
    return device;
  }

  async #open(member: Member, workload: Workload): Promise<void> {
    const { url } = this.server;
    if (workload === 'boards') return await member.open(url, boardOf(member.team));
    if (workload !== 'copies') return await this.#deviceOf(member, workload).open(url, member);
    await member.open(url, copiesAfter(await this.#send(member.token, '{ viewer { subject } }', {})));
  }

  async #checkResults(members: readonly Member[], workload: Workload): Promise<void> {
    const expected = new Map<string, readonly object[]>();
    for (const member of members) {
      const [{ team }, since] = [member, workload === 'boards' ? undefined : this.#since.get(member)];
      const name = `${team.name} ${since}`;
      const rows = expected.get(name) ?? (await (since === undefined ? this.#board(team) : this.#edited(team, since)));
      expected.set(name, rows);
      deepStrictEqual(member.rows(), rows);
    }
  }

  async #checkDevices(members: readonly Member[], kind: DeviceKind): Promise<void> {
    for (const team of new Set(members.map((member) => member.team))) {
      const rowsFor = expectedRows(kind, team, await this.#presentRows(team));
      for (const member of members.filter((one) => one.team === team)) {
        const device = this.#deviceOf(member, kind);
        device.takeMessages(member);
        device.check(rowsFor(member.user));
      }
    }
  }

  async #presentRows(team: Team): Promise<TeamRows> {
    const imported = rowsOf([team]);
    const edited = await this.#edited(team, 0);
    const of = (name: Collection): Row[] =>
      Object.values({ ...byId([...imported[name]()]), ...edited[collections.indexOf(name)] });
    return {
      users: [...imported.users()],
      workspaces: of('workspaces'),
      memberships: of('memberships'),
      issues: of('issues'),
      comments: of('comments'),
    };
  }

  #board({ name: workspace }: Team): Promise<object[]> {
    const query = `query (${columnVariables}) { ${column} { nodes ${card} } }`;
    const shape = z.object({ issues: z.object({ nodes: z.array(row) }) });
    const read = async (status: string) =>
      shape.parse(await this.server.request('admin', query, { workspace, status }));
    return Promise.all(statuses.map(async (status) => byId((await read(status)).issues.nodes)));
  }

  /** The written documents of a team, and its new colleagues without their addresses. */
  #edited(team: Team, since: number): Promise<Rows[]> {
    const own = this.#written.slice(since).filter((write) => write.team === team);
    const query = `query ($name: String!, $ids: [JSON!]) {
      documents(collection: $name, where: { path: "_id", in: $ids }, first: 5000) { nodes { value } } }`;
    const shape = z.object({ documents: z.object({ nodes: z.array(z.object({ value: row })) }) });
    return Promise.all(
      collections.map(async (name) => {
        const idOf = ({ collection, document }: Write) =>
          name === 'users' ? document.user : collection === name && document._id;
        const ids = own.map(idOf).filter(Boolean);
        const { nodes } = shape.parse(await this.server.request('admin', query, { name, ids })).documents;
        return byId(nodes.map(({ value: { email: _, ...shown } }) => shown));
      }),
    );
  }

  async #tokenOf(user: string): Promise<string> {
    const token = this.#tokens.get(user) ?? (await this.server.tokenOf(user));
    this.#tokens.set(user, token);
    return token;
  }

  async #send(token: string, query: string, variables: object): Promise<string> {
    const answer = await post(this.server.url, token, query, variables);
    dataOf(answer);
    return answered.parse(answer).extensions.causality.token;
  }
}
