/** Three members vote on two boards, at two replicas, while all that can fail does. Ann has two tabs. */
import { inspect } from 'node:util';
import { expect } from 'vitest';
import { syncLimits } from '../../../../common/limits/devices.ts';
import { bearer } from '../../../server/identity/tokens.ts';
import { eventually } from '../../../servers/wait.ts';
import { Random } from '../../../simulation/random.ts';
import type { Member } from '../../adapters/members.ts';
import { announceOnline } from '../../adapters/network.ts';
import type { Site } from '../real-site.ts';
import { addBoard, Device, newMember, replicated } from '../site.ts';
import { Judge, type Shown } from './judge.ts';
import { Seat } from './seat.ts';
import { type Board, mixOfSteps } from './steps.ts';
import { type Filter, withoutReceipts, withReceipts } from './tab.ts';

const patienceMilliseconds = 30_000;

/** Ends the pauses of connections while it waits. @throws {Error} the work hangs */
async function finished(what: string, work: unknown): Promise<void> {
  const timers = [setInterval(announceOnline, 50)];
  const late = new Promise((_, reject) => {
    timers.push(setTimeout(() => reject(new Error(`${what} hangs`)), patienceMilliseconds));
  });
  await Promise.race([work, late]).finally(() => timers.map(clearTimeout));
}

/** Spreads each transaction and each catch-up over several events, as only large data would. */
function withTinyEvents(): Disposable {
  const usual = { ...syncLimits };
  Object.assign(syncLimits, { pageRows: 2, eventBytes: 1 });
  return { [Symbol.dispose]: () => void Object.assign(syncLimits, usual) };
}

const synced = (seats: readonly Seat[]) =>
  finished('synced()', Promise.all(seats.flatMap(({ tabs }) => tabs.map(({ client }) => client.synced()))));

async function shownBy(
  { replicas: [server] }: Site,
  { token }: Member,
  filter?: Pick<Filter, 'where'>,
): Promise<Shown> {
  const query = filter ? withReceipts : withoutReceipts;
  const { data, errors } = await server.ask(query, { where: filter?.where }, bearer(token));
  expect(errors).toEqual([]);
  return Object(data);
}

async function converge(site: Site, seats: readonly Seat[]): Promise<void> {
  for (const link of site.links) link.heal();
  for (const [at, { device, tabs, scopes }] of seats.entries()) {
    device.goOnline(at % 2);
    // A kill may have come before a scope was stored.
    for (const { where } of scopes) tabs[0]?.client.sync({ collection: 'receipts', where });
  }
  await synced(seats);
  await replicated(site);
  await synced(seats);
}

async function expectSameAsServer(site: Site, { member, tabs, scopes, disk }: Seat, boards: readonly Board[]) {
  const expected = await shownBy(site, member);
  for (const { name, shown } of tabs) expect(shown, `${name} after synced()`).toEqual(expected);
  for (const { name, results, client } of tabs) {
    for (const filter of results.keys()) {
      const data = await shownBy(site, member, filter);
      const extensions = filter === undefined || scopes.has(filter) ? { source: 'device' } : {};
      const check = async () => {
        announceOnline();
        expect(results.get(filter), `${name} ${JSON.stringify(filter?.where)}`).toMatchObject({ data, extensions });
        expect(client.status.get(), name).toMatchObject({ waiting: 0, loading: undefined, error: undefined });
      };
      await eventually('the watch agrees', () =>
        check().then(
          () => true,
          () => false,
        ),
      ).catch(check);
    }
  }
  const stored = inspect(await disk.read(''), { depth: null, maxArrayLength: null, maxStringLength: null });
  for (const { card } of boards) {
    const isReadable = expected.cards.nodes.some(({ _id }) => _id === card);
    expect(stored.includes(`title of ${card}`), `whether ${member.name} stores ${card}`).toBe(isReadable);
  }
}

/** The steps follow from the seed, but their timing does not. @throws {Error} says what is wrong, and lists the steps */
export async function runSchedule(site: Site, seed: number): Promise<Judge> {
  const [random, judge] = [new Random(seed), new Judge()];
  const [auditor, members] = [await newMember('auditor'), await Promise.all(['ann', 'bob', 'cy'].map(newMember))];
  const add = () => addBoard(site.replicas[0], auditor, ...members);
  const boards = [await add(), await add()] as const;
  await replicated(site);
  using _ = random.chance(0.4) ? withTinyEvents() : undefined;
  const taken: string[][] = [];
  const seats: Seat[] = [];
  try {
    for (const [at, member] of members.entries()) {
      const seat = new Seat(member, await Device.open(member, ...site.replicas), judge, () => taken.length);
      seats.push(seat);
      seat.device.goOnline(at % 2);
      seat.start(at === 0 ? 2 : 1);
    }
    await synced(seats);
    if (random.chance(0.2)) {
      site.links[1].cut();
      taken.push(['replica 1 is cut off']);
    }
    const mix = mixOfSteps(random);
    // The sum of 50 weights is still exact.
    for (let left = random.within([20, 50]); left > 0; left -= 1) {
      const [seat, { name, take }] = [random.pick(seats), random.pick(mix)];
      const tab = random.pick(seat.tabs);
      const line = [`${taken.length + 1}. ${tab.name}: ${name}`];
      taken.push(line);
      const note = <Choice>(choice: Choice) => {
        line.push(JSON.stringify(choice));
        return choice;
      };
      await finished(name, take({ site, boards, seat, tab, judge, note, random: new Random(random.below(2 ** 31)) }));
    }
    taken.push(['heal all']);
    await converge(site, seats);
    for (const seat of seats) await expectSameAsServer(site, seat, boards);
    for (const { client } of seats.flatMap(({ tabs }) => tabs))
      for (const { variables, error } of client.status.get().refused)
        judge.handedBack.set(Number(variables.weight), error.code);
    const faults = judge.verdict(await shownBy(site, auditor, { where: {} }));
    if (faults.length > 0) throw new Error(faults.slice(0, 3).join('\n'));
    return judge;
  } catch (cause) {
    const statuses = seats.flatMap(({ tabs }) =>
      tabs.map(({ name, client }) => {
        const { refused, error, ...rest } = client.status.get();
        return [name, JSON.stringify({ ...rest, error: error?.message, refused: refused.length })];
      }),
    );
    const lines = [...taken, ...statuses].map((line) => line.join(' '));
    throw new Error(`schedule ${seed}: ${cause}\n${lines.join('\n')}`, { cause });
  } finally {
    for (const link of site.links) link.heal();
    for (const seat of seats) seat.kill();
    for (const { device } of seats) await device[Symbol.asyncDispose]();
  }
}
