/**
 * Ann and Bob edit the cards of one board, each on a device that loses its network or its answers, changes between two
 * replicas, is loaded again, and whose token expires. Both adapters run the same schedules.
 */
import { expect, vi } from 'vitest';
import { membersOf, withMembers, withoutMembers } from '../../../../clients/connection/sets.ts';
import { Random } from '../../../simulation/random.ts';
import { World } from '../../../world/world.ts';
import type { Device } from '../device.ts';
import type { Member } from '../members.ts';
import { byId } from '../page.ts';
import { emptyIndexedDb, retryMilliseconds } from '../world.ts';
import type { App, Card, OpenApp } from './app.ts';
import { type Fates, fields, Judge, noFates, placeholder } from './judge.ts';
import { addBoard, type Board, cardsAt, connect, type Site, type Stored } from './site.ts';

export interface Adapter {
  readonly open: OpenApp;
  /** @see Judge.verdict */
  readonly isExact: boolean;
}

/** A user, their device, and its open page. */
class Seat {
  readonly member: Member;
  readonly device: Device;
  token: string | undefined;
  #page: { readonly app: App; readonly end: () => void } | undefined;

  constructor(member: Member, device: Device) {
    this.member = member;
    this.device = device;
    this.token = member.token;
  }

  get app(): App {
    if (this.#page === undefined) throw new Error('the page is closed');
    return this.#page.app;
  }

  async load(open: OpenApp): Promise<void> {
    await this.close();
    const [connection, end] = connect(
      () => this.device.url,
      () => this.token,
    );
    this.#page = { app: await open(connection, this.member.name), end };
  }

  async close(): Promise<void> {
    this.#page?.end();
    await this.#page?.app.close();
    this.#page = undefined;
  }
}

interface Scene {
  readonly seat: Seat;
  readonly board: Board;
  readonly judge: Judge;
  readonly random: Random;
  readonly adapter: Adapter;
  /** One that no other step writes. */
  readonly value: string;
}

function edit({ seat: { app, member }, judge }: Scene, id: string, change: Parameters<App['edit']>[1]): Promise<void> {
  return app.edit(id, (shown) => {
    judge.saw(member.name, shown, app.synced.conflicts.get().get(id));
    return change(shown);
  });
}

const editAll = (scene: Scene, change: (shown: Card) => Partial<Card>) =>
  edit(scene, `${scene.board.id} all`, (shown) => shown && { ...shown, ...change(shown) });

/** The first two cards are there from the start. Most edits meet at the first. */
const anyCard = ({ board, random }: Scene) => `${board.id} ${random.pick([0, 0, 0, 1, 1, 2, 3])}`;

function write(scene: Scene, value: string): Promise<void> {
  const [id, field] = [anyCard(scene), scene.random.pick(fields)];
  return edit(scene, id, (shown) => {
    scene.judge.wrote(scene.seat.member.name, id, field, value, shown?.[field]);
    return { ...(shown ?? { _id: id, board: scene.board.id, updatedAt: placeholder }), [field]: value };
  });
}

function remove(scene: Scene): Promise<void> {
  const id = anyCard(scene);
  return edit(scene, id, (shown) => void (shown && scene.judge.wrote(scene.seat.member.name, id, undefined)));
}

const vote = (scene: Scene) =>
  editAll(scene, ({ votes = 0 }) => {
    scene.judge.voted();
    return { votes: votes + 1 };
  });

function label(scene: Scene): Promise<void> {
  const [isDiscard, place] = [scene.random.chance(0.4), scene.random.below(100)];
  return editAll(scene, ({ labels }) => {
    const members = membersOf(labels);
    const discarded = isDiscard ? members[place % members.length] : undefined;
    scene.judge.labelled(discarded === undefined ? 'added' : 'discarded', discarded ?? scene.value);
    return {
      labels: discarded === undefined ? withMembers(labels, [scene.value]) : withoutMembers(labels, [discarded]),
    };
  });
}

async function settle({ seat: { app, member }, judge, random, value }: Scene): Promise<void> {
  const [rows, choice] = [await app.rows(), random.below(3)];
  const [[id, conflicts] = []] = app.synced.conflicts.get();
  const [conflict, row] = [conflicts?.[0], rows.find(({ _id }) => _id === id)];
  if (conflict === undefined || row === undefined || !fields.some((field) => field === conflict.path)) return;
  const chosen = [conflict.shown.value, conflict.retained[0]?.value, value][choice];
  judge.saw(member.name, row, conflicts);
  judge.wrote(member.name, row._id, conflict.path, chosen, conflict.retained[0]?.value);
  await app.synced.settle(row._id, conflict.path, chosen);
}

async function dismiss({ seat: { app, member }, judge }: Scene): Promise<void> {
  const [refused] = app.synced.status.get().refused;
  if (refused !== undefined) judge.handed(member.name, refused);
  await refused?.dismiss();
}

async function reload({ seat, adapter, random }: Scene): Promise<void> {
  await seat.load(adapter.open);
  // Otherwise the user may be quicker than the storage.
  if (random.chance(0.8)) await World.present.until(async () => (await seat.app.rows()).length > 0);
}

function changeToken({ seat, random }: Scene): void {
  const { token, expired } = seat.member;
  seat.token = [token, token, token, expired, undefined][random.below(5)];
  World.present.browser.announce('online');
}

/** Lets the writes of a device arrive, if they can. */
async function wait({ seat, random }: Scene): Promise<void> {
  World.present.browser.announce('online');
  await World.present.pass(random.below(10));
  for (let left = random.pick([0, 20]); left > 0; left -= 1) {
    const { isConnected, waiting, error, loading } = seat.app.synced.status.get();
    if (!isConnected || error !== undefined || (waiting === 0 && loading === undefined)) return;
    await World.present.pass(2);
  }
}

const weighted: readonly (readonly [number, string, (scene: Scene) => unknown])[] = [
  [24, 'write', (scene) => write(scene, scene.value)],
  [2, 'write too much', (scene) => write(scene, scene.value.padEnd(30, '!'))],
  [2, 'remove', remove],
  [5, 'vote', vote],
  [6, 'label', label],
  [6, 'settle', settle],
  [1, 'dismiss', dismiss],
  [4, 'go offline', ({ seat }) => seat.device.goOffline()],
  [9, 'go online', ({ seat, random }) => seat.device.goOnline(random.below(2))],
  [3, 'lose answers', ({ seat }) => seat.device.loseAnswers()],
  [6, 'reload', reload],
  [5, 'change token', changeToken],
  [16, 'wait', wait],
];
const steps = weighted.flatMap(([weight, name, take]) => Array.from({ length: weight }, () => ({ name, take })));

/** What a device shows, in the form of the server's answer. */
async function shownAt({ app }: Seat): Promise<readonly Stored[]> {
  const conflictsOf = (id: string) =>
    (app.synced.conflicts.get().get(id) ?? []).map(({ path, shown, retained }) => ({
      path,
      shown: { value: shown.value },
      retained: retained.map(({ value }) => ({ value })),
    }));
  return [...(await app.rows())].sort(byId).map((row) => ({ value: { ...row }, conflicts: conflictsOf(row._id) }));
}

/** Checks that nothing waits, and that both devices and both replicas have the same cards and conflicts. */
async function expectConverged(site: Site, board: Board, seats: readonly Seat[]): Promise<void> {
  for (const { app } of seats) {
    const { waiting, loading, isConnected, error } = app.synced.status.get();
    expect({ waiting, loading, isConnected, error }).toEqual({ waiting: 0, isConnected: true });
  }
  const stored = site.replicas.map((replica) => cardsAt(replica, board, board.members[0].token));
  const [first, ...others] = await Promise.all([...stored, ...seats.map(shownAt)]);
  for (const copy of others) expect(copy).toStrictEqual(first);
}

/** @throws {Error} says what is wrong, and lists the steps */
export async function runSchedule(site: Site, adapter: Adapter, seed: number): Promise<Fates> {
  emptyIndexedDb();
  const random = new Random(seed);
  const judge = new Judge();
  const start = [{ title: 'first title', text: 'first text' }, { title: 'second title' }];
  const board = await addBoard(site.replicas[0], start);
  for (const [index, card] of start.entries())
    for (const [field, value] of Object.entries(card)) judge.wrote(value, `${board.id} ${index}`, field, value);
  const seats = ([0, 1] as const).map((index) => new Seat(board.members[index], site.devices[index]));
  const taken: string[] = [];
  try {
    for (const [index, seat] of seats.entries()) {
      seat.device.goOnline(index);
      await seat.load(adapter.open);
    }
    await World.present.settled();
    for (const { app } of seats) expect(await app.rows()).toHaveLength(start.length + 1);
    for (let left = random.within([12, 30]); left > 0; left -= 1) {
      const [seat, { name, take }] = [random.pick(seats), random.pick(steps)];
      const value = `${seat.member.name.slice(0, 3)} ${taken.length}`;
      taken.push(`${value}: ${name}`);
      await take({ seat, board, judge, adapter, value, random: new Random(random.below(2 ** 31)) });
    }
    for (const [index, seat] of seats.entries()) {
      seat.token = seat.member.token;
      seat.device.goOnline(index);
    }
    await World.present.pass(retryMilliseconds);
    await expectConverged(site, board, seats);
    for (const { app, member } of seats)
      for (const write of app.synced.status.get().refused) judge.handed(member.name, write);
    const stored = await cardsAt(site.replicas[0], board);
    const { faults, fates } = judge.verdict(stored, adapter.isExact);
    if (faults.length > 0) throw new Error(`${faults.join('; ')}\n${JSON.stringify(stored)}`);
    return fates;
  } catch (cause) {
    throw new Error(`schedule ${seed}: ${cause}\n${taken.join('\n')}`, { cause });
  } finally {
    for (const seat of seats) await seat.close();
  }
}

/** Runs schedules, and checks that they reach each fate. */
export async function runSchedules(site: Site, adapter: Adapter, seed: number, count: number): Promise<Fates> {
  const total = { ...noFates };
  for (let index = 0; index < count; index++) {
    const fates = await runSchedule(site, adapter, (seed * 100_003 + index) % 2 ** 31);
    for (const fate of Object.keys(total) as (keyof Fates)[]) total[fate] += fates[fate];
  }
  const { inRemnant: _, ...usual } = total;
  expect(Math.min(...Object.values(usual)), JSON.stringify(total)).toBeGreaterThan(0);
  return total;
}

/** Takes `basedOn` out of each push, until it is disposed. */
export function withoutBasedOn(): Disposable {
  const { fetch } = globalThis;
  return vi.spyOn(globalThis, 'fetch').mockImplementation((url, init) => {
    const isPush = String(url).endsWith('/push') && typeof init?.body === 'string';
    return fetch(url, isPush ? { ...init, body: String(init.body).replace(/"basedOn":"[^"]*",/, '') } : init);
  });
}
