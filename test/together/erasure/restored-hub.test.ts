/** A hub that is restored from a backup, and a spoke that has followed its erasure. */

import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { temporaryFolder } from '../../replica/replicas.ts';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { freePort } from '../../servers/free-port.ts';
import { openHub } from '../../servers/sites.ts';
import { tracesOf } from '../../servers/traces.ts';
import { restoredCopyOf, restoreInto } from '../sites/restored-copy.ts';
import { environment, eraseAda, idsAt, put, reaches, run, stored, system } from './site.ts';

function closedLater<Part extends AsyncDisposable>(part: Part): Part {
  onTestFinished(async () => await part[Symbol.asyncDispose]());
  return part;
}

async function restoredFrom(backup: 'before' | 'before, with the erasure' | 'after' | 'after, with the spoke away') {
  const { path } = closedLater(await temporaryFolder());
  const settings = { ...environment, PORT: `${await freePort()}` };
  const first = await openHub({ environment: settings, system });
  await put(first, { users: [{ _id: 'ada', store: '7', name: 'Lovelace' }] });
  const spoke = closedLater(await first.openSpoke('store-7', { system }));
  await put(spoke, { messages: [{ _id: 'm', author: 'ada', text: 'Bernoulli' }] });
  await put(spoke, { notes: [{ about: 'ada', text: 'Ockham' }] });
  await expect.poll(() => idsAt(first, 'messages')).toEqual(['m']);
  const earlier = backup.startsWith('before') ? await restoredCopyOf(first, path) : undefined;
  const isAway = backup.endsWith('away');
  if (isAway) spoke.link.cut();
  await put(spoke, {
    users: [{ _id: 'ada', name: 'Augusta' }],
    messages: [{ author: 'ada', text: 'Jacquard' }, { _id: 'own' }],
  });
  if (!isAway) await expect.poll(() => idsAt(first, 'messages')).toContain('own');
  await run(first, eraseAda);
  await reaches(first, isAway ? 'WAITING' : 'DONE');
  let DATA_DIR = earlier ?? (await restoredCopyOf(first, path));
  if (backup === 'before, with the erasure') {
    DATA_DIR = join(path, 'carried');
    await restoreInto({ ...first.environment, DATA_DIR }, path, [first.dataFolder]);
  }
  await first[Symbol.asyncDispose]();
  const hub = closedLater(await openHub({ environment: { ...settings, DATA_DIR }, system }));
  spoke.link.heal();
  const link = async () => (await run(spoke, '{ replica { hub { state problem } } }')).replica.hub;
  const atHub = async () => (await run(hub, '{ replica { spokes { state } } }')).replica.spokes[0];
  async function linkIs(state: string) {
    for (const end of [link, atHub]) await expect.poll(end, { timeout: 90_000 }).toMatchObject({ state });
  }

  async function expectErased() {
    await linkIs('FOLLOWING');
    await expect.poll(() => idsAt(hub, 'messages')).toEqual(['own']);
    await reaches(hub, 'DONE');
    for (const at of [hub, spoke])
      expect(['users', 'messages', 'notes'].flatMap((name) => idsAt(at, name))).toEqual(['own']);
    const values = ['Lovelace', 'Bernoulli', 'Ockham', 'Augusta', 'Jacquard'];
    expect(await tracesOf(values, { folders: [DATA_DIR, spoke.dataFolder] })).toEqual([]);
    await put(spoke, { users: [{ _id: 'ada', store: '7' }] });
    await expect.poll(() => stored(hub, 'users')).toEqual({ ada: { store: '7' } });
  }
  return { hub, spoke, linkIs, expectErased };
}

it.for(['after', 'after, with the spoke away'] as const)('X9: goes on from a backup from %s', async (backup) => {
  await (await restoredFrom(backup)).expectErased();
});

it('goes on from an older backup if the restore has carried the erasure', async () => {
  await (await restoredFrom('before, with the erasure')).expectErased();
});

it.for([false, true])('X9: pauses after an older backup until it erases again, with a recall: %s', async (recalls) => {
  allowLoggedError('the hub lacks writes that this spoke has received from it');
  allowLoggedError('the hub has documents or values again that were removed');
  const { hub, spoke, linkIs, expectErased } = await restoredFrom('before');
  await linkIs('PAUSED');
  if (recalls) {
    await run(hub, 'mutation { takeBackCopies(spoke: "store-7") }');
    await expect.poll(() => idsAt(hub, 'messages')).not.toContain('m');
  }
  expect([idsAt(hub, 'users'), idsAt(spoke, 'users')]).toEqual([['ada'], []]);

  await run(hub, eraseAda);

  await expectErased();
});

it('X9: a spoke that accepts the loss of an erasure has the user again, until the next erasure', async () => {
  allowLoggedError('the hub has documents or values again that were removed');
  const { hub, spoke, linkIs, expectErased } = await restoredFrom('before');
  await linkIs('PAUSED');

  await run(spoke, 'mutation { acceptLoss }');
  await expect.poll(() => idsAt(spoke, 'users')).toEqual(['ada']);
  await put(spoke, { users: [{ _id: 'ada', name: 'Augusta' }], notes: [{ about: 'ada', text: 'Ockham' }] });

  await expect.poll(() => stored(hub, 'users').ada).toMatchObject({ name: 'Augusta' });
  for (const name of ['users', 'messages']) await expect.poll(() => stored(spoke, name)).toEqual(stored(hub, name));
  await run(hub, eraseAda);
  await expectErased();
});
