/** Unique values, sequences and `ifUnchangedSince`, when two sites decide while they are apart. */
import { beforeAll, expect, it } from 'vitest';
import type { Shop } from '../../world/hub.ts';
import { settled, shareWorld } from '../../world/present.ts';
import { edit, openHeadOffice, task, team, withPeople } from './shops.ts';

let hub: Awaited<ReturnType<typeof openHeadOffice>>;
let east: Awaited<ReturnType<typeof withPeople<Shop>>>;

shareWorld();
beforeAll(async () => {
  hub = await openHeadOffice();
  await hub.admin.write(team('red', 'east'));
  east = await withPeople(await hub.openSpoke('east'));
});

async function reconnect(): Promise<void> {
  east.line.heal();
  await settled();
}

it('a retry at a second site is no refused write, although both sites have numbered its task', async () => {
  await reconnect();
  east.line.cut();
  await hub.admin.write('handOverKeys(from: "east", force: true)');
  const create = 'upsertTask(task: { store: "east", team: "red", title: "retried" }) { __typename }';

  for (const { ann } of [hub, east]) await ann.send(create, {}, { 'idempotency-key': 'create' });
  await reconnect();

  const query = '{ tasks(where: { title: { eq: "retried" } }) { totalCount } }';
  for (const site of [hub, east])
    expect([await site.ann.query(query), await site.admin.refused()]).toEqual([{ tasks: { totalCount: 1 } }, []]);
});

it('a write of the spoke that comes back from the hub is no change for `ifUnchangedSince`', async () => {
  await east.ann.write(task('voted'));
  await reconnect();
  east.line.cut();
  await east.ann.send(edit('voted', 'increment: { votes: 1 }'), {}, { 'idempotency-key': 'voted' });
  const token = await east.ann.write('__typename');

  await reconnect();

  expect((await east.ann.send(edit('voted', `set: { title: "new" }, ifUnchangedSince: "${token}"`))).outcome).toBe(
    'ok',
  );
});
