/** What the loads and returns of devices cost, in documents that the replica reads. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { GuardedReplica } from '../../../access/live/guarded-replica.ts';
import { rightsByRules } from '../../../access/rules.ts';
import { syncLimits } from '../../../common/limits/devices.ts';
import { liveLimits } from '../../../common/limits/live-queries.ts';
import { loadLimits } from '../../../common/limits/loads.ts';
import { logLimits } from '../../../common/limits/log.ts';
import { PrefixDocuments } from '../../../replica/state/prefix/prefix-documents.ts';
import { type Api, openApi } from '../../schema/api.ts';
import { person } from '../rights.ts';
import { commit, many, put, rightsIn, trackerWith, type Write } from '../sight-tracker.ts';
import { TestDevice } from './test-device.ts';

const definitions = trackerWith('member');
const scopes = ['issues', 'comments'].map((collection) => ({ key: collection, collection }));

/** Its issues have one comment each. */
const workspace = (id: string, issues: number): readonly Write[] => [
  put('workspaces', id, {}),
  ...many('issues', `${id} `, issues, (rank) => ({ workspace: id, rank })),
  ...many('comments', `on ${id} `, issues, (rank) => ({ issue: `${id} ${rank}`, rank })),
];
const joins = (user: string, id: string) => put('memberships', `${user} in ${id}`, { workspace: id, user });

let api: Api;
let devices: TestDevice[];
const write = (...writes: readonly Write[]) => commit(api.replica, writes);
const limit = (limits: object, name: string, value: number) =>
  vi.spyOn(limits as Record<string, number>, name, 'get').mockReturnValue(value);

function deviceOf(user: string): TestDevice {
  const device = new TestDevice(api.as(person(user)), scopes);
  devices.push(device);
  return device;
}

async function loaded(user: string): Promise<TestDevice> {
  const device = deviceOf(user);
  await device.sync();
  return device;
}

/** The issues and comments that a sync reads. Its user's grants take a look at their memberships. */
async function readBy(device: TestDevice): Promise<readonly string[]> {
  const { prototype } = PrefixDocuments;
  const spies = [vi.spyOn(prototype, 'state'), vi.spyOn(prototype, 'select')];
  const ranges = vi.spyOn(prototype, 'range');
  await device.sync();
  expect(ranges).not.toHaveBeenCalled();
  const calls = spies.flatMap((spy): (readonly unknown[])[] => spy.mock.calls);
  for (const spy of [...spies, ranges]) spy.mockRestore();
  return [
    ...new Set(calls.filter(([name]) => name === 'issues' || name === 'comments').map(([, id]) => `${id}`)),
  ].sort();
}

const sentTo = ({ changes }: TestDevice) => ({
  rows: changes.flatMap(({ rows = [] }) => rows.map(({ value }) => value._id)),
  patches: changes.flatMap(({ patches = [] }) => patches.map(({ _id }) => _id)),
});

async function otherTeamWrites(): Promise<void> {
  for (let n = 0; n < 20; n += 1)
    await write(put('issues', `other ${n}`, { rank: -1 }), put('comments', `new ${n}`, { issue: `other ${n}` }));
}

beforeEach(async () => {
  devices = [];
  api = await openApi(definitions, { rightsOf: rightsByRules(definitions) });
  await write(...workspace('team', 40), ...workspace('other', 200), ...workspace('own', 1));
  await write(...['ann', 'bob', 'cy'].map((user) => joins(user, 'team')), joins('cy', 'own'), joins('di', 'other'));
});
afterEach(async () => {
  vi.restoreAllMocks();
  for (const device of devices) device.close();
  await api[Symbol.asyncDispose]();
});

it('a return with nothing new reads no document', async () => {
  const ann = await loaded('ann');
  ann.close();

  expect(await readBy(ann)).toEqual([]);

  expect(ann.changes).toEqual([]);
});

it("only the first return reads other teams' writes", async () => {
  const [first, quiet, ann] = [await loaded('di'), await loaded('bob'), await loaded('ann')];
  for (const device of devices) device.close();
  await otherTeamWrites();
  await first.sync();

  expect(await readBy(quiet)).toEqual([]);
  await write(put('issues', 'team 3', { rank: -1 }));
  expect(await readBy(ann)).toEqual(['team 3']);

  expect(sentTo(ann)).toEqual({ rows: [], patches: ['team 3'] });
});

it('a device that has missed nothing before recent history gets patches, and another gets rows', async () => {
  const [ann, di] = [await loaded('ann'), await loaded('di')];
  for (const device of devices) device.close();
  limit(logLimits.recentHistory, 'records', 4);
  await otherTeamWrites();
  await write(put('issues', 'team 3', { rank: -1 }));

  await ann.sync();
  await di.sync();

  expect(sentTo(ann)).toEqual({ rows: [], patches: ['team 3'] });
  expect(sentTo(di).rows).toHaveLength(40);
});

it('after far more writes than it has rows, a device compares them, and no write is looked at', async () => {
  await write(joins('ed', 'own'));
  const [small, large] = [await loaded('ed'), await loaded('ann')];
  for (const device of devices) device.close();
  limit(liveLimits, 'resumedChanges', 10);
  limit(liveLimits, 'indexedWrites', 10);
  await otherTeamWrites();
  await write(put('issues', 'own 0', { rank: -1 }), put('issues', 'team 3', { rank: -1 }));
  const pages = vi.spyOn(GuardedReplica.prototype, 'changes');
  const resumedPages = () => pages.mock.calls.filter(([{ after }]) => after !== undefined).length;

  await small.sync();
  expect(resumedPages()).toBe(0);
  await large.sync();
  expect(resumedPages()).toBe(scopes.length);

  expect(small.rowsOf('issues')).toMatchObject({ 'own 0': { rank: -1 } });
  expect(sentTo(large).rows).toEqual(['team 3']);
});

it("a colleague's first load reads only what was written since, and their second workspace", async () => {
  await loaded('ann');
  const [bob, cy] = [deviceOf('bob'), deviceOf('cy')];

  expect(await readBy(bob)).toEqual([]);
  await write(put('issues', 'team 3', { rank: -1 }));
  expect(await readBy(cy)).toEqual(['on own 0', 'own 0', 'team 3']);

  expect(sentTo(bob).rows).toHaveLength(80);
  expect(sentTo(cy).rows).toHaveLength(82);
  expect(cy.rowsOf('issues')['team 3']).toMatchObject({ rank: -1 });
});

it('a user who loses their rights during a load gets no further run', async () => {
  limit(syncLimits, 'firstEventBytes', 200);
  await loaded('ann');
  const bob = deviceOf('bob');
  await bob.open();
  await bob.readOne();

  await write(put('memberships', 'bob in team'));
  await bob.sync();

  // The event that was read, two on their way, and the page that was begun.
  expect(sentTo(bob).rows.length).toBeLessThanOrEqual(4 * 3);
  expect([bob.rowsOf('issues'), bob.rowsOf('comments')]).toEqual([{}, {}]);
});

it('a load that an overloaded server kept waiting beyond the life of its view may be repeated', async () => {
  const { batches } = GuardedReplica.prototype;
  vi.spyOn(GuardedReplica.prototype, 'batches').mockImplementationOnce(function (this: GuardedReplica, query) {
    const view = api.replica.read();
    view.close();
    vi.spyOn(api.replica, 'read').mockReturnValueOnce(view);
    return batches.call(this, query);
  });
  const ann = deviceOf('ann');

  await expect(ann.sync()).rejects.toThrow(/"code":"SERVER_BUSY".*"retry":"elsewhere"/);

  await ann.sync();
  expect(Object.keys(ann.rowsOf('issues'))).toHaveLength(40);
});

it('a closed copy has no outlook, so an abandoned load leaves no rows for colleagues', () => {
  const replica = new GuardedReplica(api.replica, rightsIn(definitions, 'cy'));
  const open = (collection: string) => replica.copy({ collection, filter: undefined }, { edited() {}, ended() {} });
  using _ = open('comments');
  const copy = open('issues');
  expect(copy.outlook()?.grants.flat()).toEqual(['own', 'team']);

  copy[Symbol.dispose]();

  expect(copy.outlook()).toBeUndefined();
});

it('a load whose runs are dropped goes on with pages, and sends no row twice', async () => {
  limit(syncLimits, 'firstEventBytes', 200);
  limit(loadLimits, 'keptLoadBytes', 60_000);
  const ann = deviceOf('ann');
  await ann.open();
  await ann.readOne();

  await loaded('cy');
  const read = await readBy(ann);

  expect(read).toContain('team 39');
  expect(sentTo(ann).rows).toHaveLength(80);
  expect(Object.keys(ann.rowsOf('issues'))).toHaveLength(40);
});
