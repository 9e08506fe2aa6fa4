/** A closed head office that is restored from a backup, and the shop that has seen more. */

import { beforeEach, expect, it } from 'vitest';
import { blocksOf } from '../../guide/pages.ts';
import { download, order } from '../../server/sites/files.ts';
import { openShops } from '../../server/sites/world-shops.ts';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { openWorld, pass } from '../../world/present.ts';
import { edit, openHeadOffice, task, team, withPeople } from './shops.ts';

beforeEach(openWorld);

type Office = Awaited<ReturnType<typeof openHeadOffice>>;
type People = Pick<Office, 'admin' | 'ann' | 'bob'>;

/** Returns once both ends say that the link is paused. */
async function restoredAfter(lose: (hub: People, spoke: People) => Promise<string>) {
  const hub = await openHeadOffice();
  await hub.admin.write(`${team('red', 'east')} ${task('t')} upsertNote(note: { _id: "guest" }) { __typename }`);
  await hub.admin.write('upsertSeat(seat: { _id: "red-eve", store: "east", team: "red", user: "eve" }) { __typename }');
  const backup = await hub.site.backup();
  const spoke = await withPeople(await hub.openSpoke('east'));
  const token = await lose(hub, spoke);
  for (const { admin } of [hub, spoke]) await admin.query('{ __typename }', token);
  await hub.site.restore(backup);
  const link = async () => (await spoke.admin.query('{ replica { hub { state problem } } }')).replica.hub;
  // A paused link keeps talking, so the world does not settle.
  await pass(15_000);
  expect(await link()).toMatchObject({ state: 'PAUSED' });
  expect(await hub.admin.query('{ replica { spokes { state } } }')).toEqual({
    replica: { spokes: [{ state: 'PAUSED' }] },
  });
  return { hub, spoke, link };
}

const dismissal = 'removeSeat(id: "red-eve") { __typename }';
const takeBack = 'takeBackCopies(spoke: "east")';
const noTasks = { tasks: { totalCount: 0 } };

it('S37: a removed member reads nothing at the shop, which names the seat until the hub removes it again', async () => {
  allowLoggedError('the hub lacks writes that this spoke has received from it');
  allowLoggedError('the hub has documents or values again that were removed or moved away');
  const { hub, spoke, link } = await restoredAfter(({ admin }) =>
    admin.write(`${dismissal} removeNote(id: "guest") { __typename }`),
  );
  expect(await spoke.eve.query('{ tasks { totalCount } }')).toEqual(noTasks);

  await hub.admin.write(takeBack);
  await pass(15_000);
  expect(await link()).toEqual({ state: 'PAUSED', problem: expect.stringMatching(/ in seats "red-eve"$/) });
  await hub.admin.write(dismissal);
  await pass(15_000);
  expect(await link()).toMatchObject({ state: 'FOLLOWING' });

  for (const { eve } of [hub, spoke])
    expect(await eve.query('{ tasks { totalCount } notes { totalCount } }')).toEqual({
      ...noTasks,
      notes: { totalCount: 0 },
    });
});

it('S15: ended sessions stay ended at the shop, and the hub gets them back', async () => {
  allowLoggedError('the hub lacks writes');
  const { hub, spoke, link } = await restoredAfter(({ admin }) => admin.write('endSessions(subject: "bob")'));

  await hub.admin.write(takeBack);
  await pass(15_000);
  expect(await link()).toMatchObject({ state: 'FOLLOWING' });

  expect((await spoke.bob.send('__typename')).outcome).toBe('UNAUTHENTICATED');
});

it('the hub takes back what it had created, with the sales that the shop made on it', async () => {
  allowLoggedError('the hub lacks writes');
  const { hub, spoke, link } = await restoredAfter(async ({ admin }, { ann }) => {
    const token = await admin.write(
      `${team('blue', 'east')} ${task('booking', 'title: "Ada", labels: ["vip"]', 'east', 'blue')} ${edit('booking', 'increment: { votes: 5 }')}`,
    );
    return ann.write(`${task('sale')} ${edit('booking', 'increment: { votes: 2 }')}`, { token });
  });
  const held = await spoke.ann.read('tasks', 'booking');
  expect((await hub.ann.send(takeBack)).outcome).toBe('FORBIDDEN');
  expect((await hub.admin.send('takeBackCopies(spoke: "esat")')).outcome).toBe('BAD_USER_INPUT');

  await hub.admin.write(takeBack);
  await pass(15_000);
  expect(await link()).toMatchObject({ state: 'FOLLOWING' });

  expect(held).toMatchObject({ title: 'Ada', votes: 7 });
  const token = await spoke.ann.write(task('next'));
  for (const { ann } of [hub, spoke]) expect(await ann.read('tasks', 'booking', token)).toEqual(held);
  expect([await hub.ann.read('tasks', 'next'), await hub.admin.refused()]).toMatchObject([{ number: 4 }, []]);
});

it('S21: the hub takes back a lost document with the file that the shop had fetched', async () => {
  allowLoggedError('the hub lacks writes');
  const hub = await withPeople(await openShops());
  const backup = await hub.site.backup();
  await order(hub, '7a', 'lost');
  const spoke = await hub.openSpoke('store-7');
  expect(await download(spoke, '7a')).toBe('lost');
  await hub.site.restore(backup);
  await pass(15_000);
  expect(await hub.admin.query('{ replica { spokes { state } } }')).toEqual({
    replica: { spokes: [{ state: 'PAUSED' }] },
  });

  const ofGuide = blocksOf('docs/guide/watching-links.md').find(({ text }) => text.includes('mutation TakeBack'));
  await hub.admin.query(ofGuide?.text ?? '');

  await pass(15_000);
  expect(await download(hub, '7a')).toBe('lost');
});
