/** Colleagues share the plans and the heads of their windows. That saves work, and shows nobody another's rows. */
import { afterEach, expect, it, vi } from 'vitest';
import { MissedChanges } from '../../../access/returns/missed-changes.ts';
import { rightsByRules } from '../../../access/rules.ts';
import { encodeGlobalId } from '../../../resolvers/global-ids.ts';
import { SyncSource } from '../../../resolvers/sync/sync-source.ts';
import { ValueWindow } from '../../../resolvers/sync/window-set.ts';
import { Runner } from '../../../server/execution/runner.ts';
import { type Api, openApi } from '../../schema/api.ts';
import { scaled, seed } from '../../seed.ts';
import { there } from '../../servers/there.ts';
import { Random } from '../../simulation/random.ts';
import { person } from '../rights.ts';
import { commit, many, put, type RuleName, ruleNames, trackerWith, type Write } from '../sight-tracker.ts';
import { type Scope, TestDevice } from './test-device.ts';

const windowsOf = (key: string, values: readonly string[], order = 'rank', rest = {}): Scope => ({
  key,
  collection: 'issues',
  where: { $each: { path: ['workspaceId', 'eq'], values }, ...rest },
  orderBy: [{ [order]: 'ASC' }],
  first: 3,
});
const joins = (user: string, id: string, role = 'editor') =>
  put('memberships', `${user} in ${id}`, { workspace: id, user, role });

let api: Api;
let devices: TestDevice[];
const write = (...writes: readonly Write[]) => commit(api.replica, writes);

async function open(rule: RuleName, hasMasks: boolean, turnMilliseconds = Number.POSITIVE_INFINITY): Promise<void> {
  const definitions = trackerWith(rule, hasMasks);
  devices = [];
  api = await openApi(definitions, { rightsOf: rightsByRules(definitions), turnMilliseconds });
  for (const id of ['w1', 'w2']) {
    const issues = many('issues', `${id} `, 20, (rank) => ({ workspace: id, rank, budget: 20 - rank, note: rank }));
    await write(put('workspaces', id, { isOpen: true }), ...issues);
  }
}

function deviceOf(user: string, scopes: readonly Scope[]): TestDevice {
  const device = new TestDevice(api.as(person(user)), scopes);
  devices.push(device);
  return device;
}

async function syncAll(): Promise<void> {
  for (const device of devices) await device.sync();
}

afterEach(async () => {
  vi.restoreAllMocks();
  for (const device of devices) device.close();
  await api[Symbol.asyncDispose]();
});

/** Ten colleagues with one board. Some also have a workspace of their own, so their grants differ. */
async function openTeam(): Promise<void> {
  await open('member', false);
  for (let n = 0; n < 10; n += 1) {
    await write(joins(`user ${n}`, 'w1'), ...(n % 3 === 0 ? [joins(`user ${n}`, 'w2')] : []));
    deviceOf(`user ${n}`, [windowsOf(`low${n}`, ['w1']), windowsOf(`high${n}`, ['w1'], 'rank', { rank: { gt: 9 } })]);
  }
  await syncAll();
  for (const device of devices) device.close();
}

const patchedIds = ({ changes }: TestDevice) => changes.flatMap(({ patches = [] }) => patches.map(({ _id }) => _id));

it('colleagues hold one plan for each scope, whatever its key', async () => {
  await openTeam();
  const added = vi.spyOn(SyncSource.prototype, 'add');

  await syncAll();

  expect(added).toHaveBeenCalledTimes(20);
  expect(new Set(added.mock.calls.map(([scope]) => scope.plan)).size).toBe(2);
});

it('a value that names a document by its global id is looked up for each user', async () => {
  await open('member', false);
  const taken = encodeGlobalId({ view: 'typed', collection: 'issues', id: 'w2 0' });
  await write(joins('ann', 'w1'), joins('bob', 'w2'), put('issues', taken, { workspace: 'w1' }));
  const scopes = [{ key: 'one', collection: 'issues', where: { $each: { path: ['_id', 'eq'], values: [taken] } } }];
  const ann = deviceOf('ann', scopes);
  const bob = deviceOf('bob', scopes);

  await syncAll();

  expect(Object.keys(ann.rowsOf('one'))).toEqual([taken]);
  expect(Object.keys(bob.rowsOf('one'))).toEqual(['w2 0']);
});

it('a team reads a window once, although its devices return at different versions', async () => {
  await openTeam();
  const reads = vi.spyOn(ValueWindow.prototype, 'read');

  for (const [n, device] of devices.entries()) {
    await write(put('issues', 'w1 1', { budget: 100 + n }));
    await device.sync();
    expect(patchedIds(device)).toEqual(['w1 1']);
  }

  expect(reads).toHaveBeenCalledTimes(1);
});

it('a write that a team watches reads its window once, and then moves one shared head', async () => {
  await openTeam();
  await syncAll();
  const reads = vi.spyOn(ValueWindow.prototype, 'read');
  await write(put('issues', 'w1 1', { budget: 100 }));
  await syncAll();
  const tests = vi.spyOn(ValueWindow.prototype, 'isMatch');

  await write(put('issues', 'w1 2', { budget: 100 }));
  await syncAll();

  expect(devices.map(patchedIds)).toEqual(devices.map(() => ['w1 1', 'w1 2']));
  expect(reads).toHaveBeenCalledTimes(1);
  // Both sides of the edit, for the head of the device that has read, and for that of all others.
  expect(tests.mock.calls.length).toBeLessThanOrEqual(4);
});

it('a return finds what its user has missed once for all scopes of a collection', async () => {
  await openTeam();
  await write(put('issues', 'w1 1', { budget: 100 }), put('issues', 'w1 11', { budget: 100 }));
  const searches = vi.spyOn(MissedChanges.prototype, 'readWith');
  const device = there(devices[0], 'device');

  await device.sync();

  expect(patchedIds(device)).toEqual(['w1 1', 'w1 11']);
  expect(searches).toHaveBeenCalledTimes(1);
});

it('a return and its small events execute nothing', async () => {
  await openTeam();
  await there(devices[0], 'device').sync();
  const executions = vi.spyOn(Runner.prototype, 'execute');

  await syncAll();
  await write(put('issues', 'w1 1', { budget: 100 }));
  await syncAll();

  expect(devices.map(patchedIds)).toEqual(devices.map(() => ['w1 1']));
  expect(executions).not.toHaveBeenCalled();
});

it('a variable that the operation does not declare makes the server keep no further frame', async () => {
  await openTeam();
  const colleague = there(devices[0], 'device');
  await colleague.sync();
  const device = new TestDevice(api.as(person('ann')), colleague.scopes, { undeclared: true });
  devices.push(device);
  const executions = vi.spyOn(Runner.prototype, 'execute');

  await device.sync();

  expect(executions).not.toHaveBeenCalled();
});

const users = ['ann', 'bob', 'cy', 'di'];

/** `budget` is masked for all but editors, and `note` for all but the owner. */
const randomScopes = (random: Random): readonly Scope[] => [
  windowsOf('ranks', random.pick([['w1'], ['w1', 'w2'], ['w2', 'w1']])),
  windowsOf('budgets', ['w1'], 'budget'),
  windowsOf('costly', ['w1', 'w2'], 'rank', { budget: { gt: 5 } }),
];

function randomWrites(random: Random): readonly Write[] {
  const workspace = random.pick(['w1', 'w1', 'w2']);
  const user = random.pick(users);
  if (random.chance(0.1)) return [joins(user, workspace, random.pick(['editor', 'guest', 'banned']))];
  if (random.chance(0.05)) return [put('memberships', `${user} in ${workspace}`)];
  // Many writes at once use up the spare rows of a head.
  const start = random.below(14);
  return Array.from({ length: random.pick([1, 1, 1, 2, 7]) }, (_, n) => {
    const number = random.below(20) - 5;
    const fields = random.chance(0.2)
      ? undefined
      : random.pick([{ rank: number }, { budget: number }, { owner: user }]);
    return put('issues', `${random.pick(['w1', 'w1', 'w2'])} ${start + n}`, fields && { workspace, ...fields });
  });
}

const literal = (value: unknown) => JSON.stringify(value).replace(/"(\w+)":|"(ASC)"/g, (_, key, up) => up ?? `${key}:`);

/** By queries, which share nothing. */
async function rowsAlone(user: string, { where, orderBy, first }: Scope): Promise<Record<string, unknown>> {
  const { $each, ...rest } = JSON.parse(JSON.stringify(where));
  const lists = $each.values.map((eq: string, place: number) => {
    const given = `where: ${literal({ ...rest, workspaceId: { eq } })} orderBy: ${literal(orderBy)} first: ${first}`;
    return `r${place}: issues(${given}) { nodes { _id document { value } } }`;
  });
  const data = JSON.parse(JSON.stringify(await api.as(person(user)).run(`{ ${lists.join(' ')} }`)));
  const nodes = Object.keys(data).flatMap((name) => data[name].nodes);
  return Object.fromEntries(nodes.map(({ _id, document }) => [_id, document.value]));
}

const seeds = Array.from({ length: scaled(4) }, (_, n) => seed + n);

it.each(seeds)('each device has the rows that its user finds alone (seed %i)', async (one) => {
  const random = new Random(one);
  await open(there(ruleNames[one % ruleNames.length], 'rule'), true, one % 3 === 0 ? 0 : undefined);
  await write(...users.map((user, n) => joins(user, 'w1', n < 2 ? 'editor' : 'guest')), joins('ann', 'w2'));
  const all = [...users, 'ann'].map((user) => ({ user, device: deviceOf(user, randomScopes(random)) }));
  const check = async ({ user, device }: (typeof all)[number]) => {
    await device.sync();
    for (const scope of device.scopes) expect(device.rowsOf(scope.key), user).toEqual(await rowsAlone(user, scope));
  };

  for (let step = 0; step < 60; step += 1) {
    await write(...randomWrites(random));
    // A device that reads nothing meanwhile is a slow one, whose edits pile up.
    for (const { device } of all) if (device.isOpen && random.chance(0.6)) await device.sync();
    const picked = random.pick(all);
    if (random.chance(0.15)) picked.device.forget();
    await check(picked);
    if (random.chance(0.3)) random.pick(all).device.close();
  }

  for (const one of all) await check(one);
});
