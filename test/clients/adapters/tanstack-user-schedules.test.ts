/**
 * Random schedules of two devices with `tideline/tanstack-db`: writes, pages that go offline and are loaded again,
 * answers that get lost, replicas that restart, tokens that expire or are missing, another user who signs in, writes
 * that are refused. No page shows a user the other's rows. At the end, each page has what the server has, and each
 * increment of each user counted once.
 */
import { createHash } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import fc from 'fast-check';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { scaled } from '../../seed.ts';
import { freePort } from '../../servers/free-port.ts';
import type { RedisServer } from '../../servers/redis.ts';
import { startRedisWithLog } from '../../servers/redis-with-log.ts';
import { type EmbeddedServer, openServer } from '../../servers/tideline.ts';
import { eventually } from '../../servers/wait.ts';
import { type Account, addMember, closedSite, type Member, notesOf, upsert } from './members.ts';
import { announceOnline } from './network.ts';
import { byId, Device, Page, type Row } from './page.ts';

const runs = scaled(15);

let redis: RedisServer;
let folder: string;
const ports: number[] = [];
const servers: EmbeddedServer[] = [];
const devices: Device[] = [];

const open = async (replica: number) => {
  servers[replica] = await openServer({
    ...closedSite,
    REDIS_URL: redis.url,
    REPLICA_ID: `r${replica}`,
    PORT: String(ports[replica]),
    DATA_DIR: join(folder, `r${replica}`),
  });
};
beforeAll(async () => {
  redis = await startRedisWithLog();
  folder = await mkdtemp(join(tmpdir(), 'tideline-schedules-'));
  for (const replica of [0, 1]) {
    ports.push(await freePort());
    await open(replica);
  }
  for (const _ of [0, 1]) devices.push(await Device.open(ports));
});
afterAll(async () => {
  for (const opened of [...devices, ...servers, redis]) await opened?.[Symbol.asyncDispose]();
  await rm(folder, { recursive: true, force: true });
});

const device = fc.nat({ max: 1 });
const replica = fc.nat({ max: 1 });
const id = fc.constantFrom('a', 'b', 'c', 'd');
const token = fc.constantFrom('valid', 'expired', 'missing', 'of the other');
const fault = fc.constantFrom<object>(
  { text: 'NO_STOCK' },
  { text: 'NOT_FOUND' },
  { n: Number.NaN },
  { n: 2n ** 70n },
  { tags: { a: new Set() } },
);
const step = fc.oneof(
  { weight: 8, arbitrary: fc.record({ kind: fc.constant('token' as const), device, token }) },
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('write in vain' as const), device, fault }) },
  { weight: 12, arbitrary: fc.record({ kind: fc.constant('write' as const), device, id, n: fc.nat({ max: 9 }) }) },
  { weight: 8, arbitrary: fc.record({ kind: fc.constant('count' as const), device }) },
  { weight: 4, arbitrary: fc.record({ kind: fc.constant('remove' as const), device, id }) },
  { weight: 4, arbitrary: fc.record({ kind: fc.constant('offline' as const), device }) },
  { weight: 6, arbitrary: fc.record({ kind: fc.constant('online' as const), device, replica }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('lose answers' as const), device }) },
  { weight: 4, arbitrary: fc.record({ kind: fc.constant('reload' as const), device }) },
  {
    weight: 8,
    arbitrary: fc.record({ kind: fc.constant('wait' as const), device, milliseconds: fc.nat({ max: 40 }) }),
  },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('restart' as const), replica }) },
);

const hashOf = (rows: readonly Row[]) => createHash('sha256').update(JSON.stringify(rows)).digest('hex');

function serverAt(replica: number): EmbeddedServer {
  const server = servers[replica];
  if (server === undefined) throw new Error('there are two replicas');
  return server;
}

async function stored(replica: number, member: Member): Promise<readonly Row[]> {
  const notes: readonly Row[] = await notesOf(serverAt(replica), member);
  return notes.map(({ _id, text, n, hits }) => ({ _id, text, n, hits })).sort(byId);
}

/** A device, its open page, and who sits in front of it. The app stores the data of both users under one name. */
class Seat {
  readonly device: Device;
  readonly #name: string;
  readonly account: Account;
  user: Member;
  page: Page;

  constructor(device: Device, name: string, user: Member) {
    this.device = device;
    this.#name = name;
    this.account = { token: user.token };
    this.user = user;
    this.page = this.#open();
  }

  async signIn(user: Member): Promise<void> {
    this.user = user;
    this.account.token = user.token;
    await this.page.connection.user();
  }

  async reload(): Promise<void> {
    await this.page.close();
    this.page = this.#open();
  }

  #open(): Page {
    const quiet = { onError: () => undefined, onRefused: () => undefined };
    return new Page(this.device, { collection: 'notes', offline: this.#name, ...quiet }, this.account);
  }
}

async function run(steps: readonly (typeof step extends fc.Arbitrary<infer Step> ? Step : never)[]): Promise<void> {
  const [ann, bob] = [await addMember(serverAt(0), 'ann'), await addMember(serverAt(0), 'bob')];
  for (const { name } of [ann, bob]) await upsert(serverAt(0), 'notes', { _id: `${name} all`, project: name });
  await eventually('both replicas have the projects', async () => (await stored(1, bob)).length === 1);
  const seats = devices.map((found, index) => new Seat(found, `${ann.name} ${index}`, ann));
  await eventually('the pages are loaded', () => seats.every(({ page }) => page.rows.length === 1));
  const counted = new Map([ann, bob].map((member) => [member, 0]));
  let restarted = Promise.resolve();
  for (const each of steps) {
    if (each.kind === 'restart') {
      restarted = restarted.then(async () => {
        await servers[each.replica]?.[Symbol.asyncDispose]();
        await open(each.replica);
      });
      continue;
    }
    const seat = seats[each.device];
    if (seat === undefined) continue;
    const { user, account, device, page } = seat;
    const { collection: rows } = page;
    const project = user.name;
    expect(page.rows.filter(({ _id }) => !_id.startsWith(`${project} `))).toEqual([]);
    const _id = `${project} ${'id' in each ? each.id : 'all'}`;
    if (each.kind === 'write') {
      const text = `${counted.get(user)} ${each.n}`;
      if (rows.has(_id)) rows.update(_id, (draft) => void Object.assign(draft, { text, n: each.n }));
      else if (rows.isReady()) rows.insert({ _id, project, n: each.n });
    } else if (each.kind === 'count' && rows.has(_id)) {
      counted.set(user, (counted.get(user) ?? 0) + 1);
      rows.update(_id, (draft) => void Object.assign(draft, { hits: (draft.hits ?? 0) + 1 }));
    } else if (each.kind === 'write in vain' && rows.has(_id)) {
      rows.update(_id, (draft) => void Object.assign(draft, each.fault));
    } else if (each.kind === 'remove' && rows.has(_id)) rows.delete(_id);
    else if (each.kind === 'token') {
      if (each.token === 'of the other') await seat.signIn(user === ann ? bob : ann);
      else account.token = { valid: user.token, expired: user.expired, missing: undefined }[each.token];
    } else if (each.kind === 'offline') device.goOffline();
    else if (each.kind === 'online') device.goOnline(each.replica);
    else if (each.kind === 'lose answers') device.loseAnswers();
    else if (each.kind === 'wait') await sleep(each.milliseconds);
    else if (each.kind === 'reload') await seat.reload();
  }
  await restarted;
  for (const member of [bob, ann]) {
    for (const [index, seat] of seats.entries()) {
      await seat.signIn(member);
      seat.device.goOnline(index);
    }
    let wanted: readonly Row[] = [];
    await eventually('all have the same rows, and all increments', async () => {
      announceOnline();
      wanted = await stored(0, member);
      const others = [await stored(1, member), ...seats.map(({ page }) => page.rows)];
      const hits = wanted.find(({ _id }) => _id.endsWith('all'))?.hits ?? 0;
      const unsent = await Promise.all(seats.map(({ page }) => page.unsent(member)));
      return (
        others.every((rows) => hashOf(rows) === hashOf(wanted)) &&
        hits === counted.get(member) &&
        unsent.every((n) => n === 0)
      );
    }).catch((error) => {
      const states = seats.map(({ page }) => [page.rows, page.collection.status]);
      expect.unreachable(`${error}: ${JSON.stringify([counted.get(member), wanted, ...states])}`);
    });
  }
  for (const { page } of seats) await page.close();
}

it(`ends with the same rows everywhere, in ${runs} schedules`, { timeout: 60_000 + 10_000 * runs }, async () => {
  const property = fc.asyncProperty(fc.array(step, { minLength: 5, maxLength: 40, size: 'max' }), run);
  await fc.assert(property, { numRuns: runs, endOnFailure: true });
});
