/**
 * Random schedules of two devices with `tideline/tanstack-db`: writes, pages that go offline and are loaded again,
 * answers that get lost, replicas that restart, tokens that expire or are missing, another user who signs in, writes
 * that are refused. No page shows a user the other's rows. At the end, each page has what the server has, and each
 * increment of each user counted once.
 */
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { scaled } from '../../seed.ts';
import type { Site } from '../../world/site.ts';
import type { World } from '../../world/world.ts';
import { Device } from './device.ts';
import { type Account, addMember, closedSite, type Member, notesOf, upsert } from './members.ts';
import { byId, Page, type Row } from './page.ts';
import { closeWorld, emptyIndexedDb, openWorld, retryMilliseconds } from './world.ts';

const runs = scaled(15);

let world: World;
let site: Site;
beforeAll(async () => {
  world = await openWorld();
  site = await world.openSite({ settings: closedSite, replicas: 2 });
});
afterAll(closeWorld);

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

async function stored(replica: number, member: Member): Promise<readonly Row[]> {
  const notes: readonly Row[] = await notesOf(site.at(replica), member);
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
  const [ann, bob] = [await addMember(site.at(0), 'ann'), await addMember(site.at(0), 'bob')];
  for (const { name } of [ann, bob]) await upsert(site.at(0), 'notes', { _id: `${name} all`, project: name });
  await world.settled();
  emptyIndexedDb();
  const seats = [0, 1].map((index) => new Seat(Device.open(...site.replicas), `${ann.name} ${index}`, ann));
  await world.settled();
  for (const { page } of seats) expect(page.rows).toHaveLength(1);
  const counted = new Map([ann, bob].map((member) => [member, 0]));
  let restarted = Promise.resolve();
  for (const each of steps) {
    if (each.kind === 'restart') {
      restarted = restarted.then(() => site.at(each.replica).restart());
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
    else if (each.kind === 'wait') await world.pass(each.milliseconds);
    else if (each.kind === 'reload') await seat.reload();
  }
  await restarted;
  for (const member of [bob, ann]) {
    for (const [index, seat] of seats.entries()) {
      await seat.signIn(member);
      seat.device.goOnline(index);
    }
    await world.pass(retryMilliseconds);
    const wanted = await stored(0, member);
    expect(await stored(1, member)).toEqual(wanted);
    expect(wanted.find(({ _id }) => _id.endsWith('all'))?.hits ?? 0).toBe(counted.get(member));
    for (const { page } of seats) {
      expect(page.rows).toEqual(wanted);
      expect(await page.unsent(member)).toBe(0);
    }
  }
  for (const { page } of seats) await page.close();
}

it(`ends with the same rows everywhere, in ${runs} schedules`, { timeout: 60_000 + 10_000 * runs }, async () => {
  const property = fc.property(fc.array(step, { minLength: 5, maxLength: 40, size: 'max' }), run);
  await fc.assert(property, { numRuns: runs, endOnFailure: true });
});
