/** A closed head office that is restored from a backup, and the shop that has seen more. */

import { expect, it, onTestFinished } from 'vitest';
import { blocksOf } from '../../guide/pages.ts';
import { temporaryFolder } from '../../replica/replicas.ts';
import { download, openShops, order } from '../../server/sites/files.ts';
import { freePort } from '../../servers/free-port.ts';
import { restoredCopyOf } from './restored-copy.ts';
import { edit, openHeadOffice, system, task, team, withPeople } from './shops.ts';

type Office = Awaited<ReturnType<typeof openHeadOffice>>;
type People = Pick<Office, 'admin' | 'ann' | 'bob'>;

function closedLater<Part extends AsyncDisposable>(part: Part): Part {
  onTestFinished(async () => await part[Symbol.asyncDispose]());
  return part;
}

/** Returns once both ends say that the link is paused. */
async function restoredAfter(lose: (hub: People, spoke: People) => Promise<string>) {
  const folder = closedLater(await temporaryFolder());
  const PORT = `${await freePort()}`;
  const first = await openHeadOffice({ environment: { PORT } });
  await first.admin.write(`${team('red', 'east')} ${task('t')} upsertNote(note: { _id: "guest" }) { __typename }`);
  await first.admin.write(
    'upsertSeat(seat: { _id: "red-eve", store: "east", team: "red", user: "eve" }) { __typename }',
  );
  const DATA_DIR = await restoredCopyOf(first, folder.path);
  const spoke = closedLater(await withPeople(await first.openSpoke('east', { system })));
  const token = await lose(first, spoke);
  for (const { admin } of [first, spoke]) await admin.query('{ __typename }', token);
  await first[Symbol.asyncDispose]();
  const hub = closedLater(await openHeadOffice({ environment: { PORT, DATA_DIR } }));
  const link = async () => (await spoke.admin.query('{ replica { hub { state problem } } }')).replica.hub;
  await expect.poll(link).toMatchObject({ state: 'PAUSED' });
  await expect
    .poll(() => hub.admin.query('{ replica { spokes { state } } }'))
    .toEqual({ replica: { spokes: [{ state: 'PAUSED' }] } });
  return { hub, spoke, link, follows: () => expect.poll(link).toMatchObject({ state: 'FOLLOWING' }) };
}

const dismissal = 'removeSeat(id: "red-eve") { __typename }';
const takeBack = 'takeBackCopies(spoke: "east")';
const noTasks = { tasks: { totalCount: 0 } };

it('S37, S38: a removed member reads nothing at the shop, which names the seat until the hub removes it again', async () => {
  const { hub, spoke, link, follows } = await restoredAfter(({ admin }) =>
    admin.write(`${dismissal} removeNote(id: "guest") { __typename }`),
  );
  expect(await spoke.eve.query('{ tasks { totalCount } }')).toEqual(noTasks);

  await hub.admin.write(takeBack);
  await expect.poll(link).toEqual({ state: 'PAUSED', problem: expect.stringMatching(/ in seats "red-eve"$/) });
  await hub.admin.write(dismissal);
  await follows();

  for (const { eve } of [hub, spoke])
    expect(await eve.query('{ tasks { totalCount } notes { totalCount } }')).toEqual({
      ...noTasks,
      notes: { totalCount: 0 },
    });
});

it('S15, S38: ended sessions stay ended at the shop, and the hub gets them back', async () => {
  const { hub, spoke, follows } = await restoredAfter(({ admin }) => admin.write('endSessions(subject: "bob")'));

  await hub.admin.write(takeBack);
  await follows();

  expect((await spoke.bob.send('__typename')).outcome).toBe('UNAUTHENTICATED');
});

it('S38: the hub takes back what it had created, with the sales that the shop made on it', async () => {
  const { hub, spoke, follows } = await restoredAfter(async ({ admin }, { ann }) => {
    const token = await admin.write(
      `${team('blue', 'east')} ${task('booking', 'title: "Ada", labels: ["vip"]', 'east', 'blue')} ${edit('booking', 'increment: { votes: 5 }')}`,
    );
    return ann.write(`${task('sale')} ${edit('booking', 'increment: { votes: 2 }')}`, { token });
  });
  const held = await spoke.ann.read('tasks', 'booking');
  expect((await hub.ann.send(takeBack)).outcome).toBe('FORBIDDEN');
  expect((await hub.admin.send('takeBackCopies(spoke: "esat")')).outcome).toBe('BAD_USER_INPUT');

  await hub.admin.write(takeBack);
  await follows();

  expect(held).toMatchObject({ title: 'Ada', votes: 7 });
  const token = await spoke.ann.write(task('next'));
  for (const { ann } of [hub, spoke]) expect(await ann.read('tasks', 'booking', token)).toEqual(held);
  expect([await hub.ann.read('tasks', 'next'), await hub.admin.refused()]).toMatchObject([{ number: 4 }, []]);
});

it('S21, S38: the hub takes back a lost document with the file that the shop had fetched', async () => {
  await using folder = await temporaryFolder();
  const PORT = `${await freePort()}`;
  const first = await openShops({ environment: { PORT } });
  const DATA_DIR = await restoredCopyOf(first, folder.path);
  await order(first, '7a', 'lost');
  await using spoke = await first.openSpoke('store-7', { system });
  expect(await download(spoke, '7a')).toBe('lost');
  await first[Symbol.asyncDispose]();
  await using hub = await withPeople(await openShops({ environment: { PORT, DATA_DIR } }));
  await expect
    .poll(() => hub.admin.query('{ replica { spokes { state } } }'))
    .toEqual({ replica: { spokes: [{ state: 'PAUSED' }] } });

  const ofGuide = blocksOf('docs/guide/watching-links.md').find(({ text }) => text.includes('mutation TakeBack'));
  await hub.admin.query(ofGuide?.text ?? '');

  await expect.poll(() => download(hub, '7a')).toBe('lost');
});
