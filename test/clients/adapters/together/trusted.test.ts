/** Texts and presence on a server that runs only trusted documents. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { joinRoom } from '../../../../clients/presence/presence.ts';
import { blockOf } from '../../../guide/pages.ts';
import type { World } from '../../../world/world.ts';
import { closeWorld, openWorld } from '../world.ts';
import { Team, teamSite } from './team.ts';

const trustedOnly = { ...teamSite, TRUSTED_DOCUMENTS_ONLY: 'true' };

let world: World;
beforeAll(async () => {
  world = await openWorld();
});
afterAll(closeWorld);

it('members read, write and compact a text under the definitions of the guide, if its collections are named', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'tideline-texts-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const COLLECTIONS = join(folder, 'collections.ts');
  await writeFile(COLLECTIONS, blockOf('docs/clients/yjs.md', 'ts', 'collections').text);
  await using server = await world.openServer({
    ...trustedOnly,
    COLLECTIONS,
    TRUSTED_COLLECTIONS: 'issues,textUpdates',
  });
  await using team = await Team.open(server);
  const options = { room: team.room, compactAfter: 2 };
  const [one, other] = [
    await team.tab(await team.add('ann')).load(options),
    await team.tab(await team.add('bob')).load(options),
  ];
  for (const character of 'abcd') await one.send(character);

  await world.settled();
  expect([other.shown(), other.awareness.getStates().size]).toEqual(['abcd', 2]);
  expect((await team.documents()).length).toBeLessThan(4);
});

it('a room and a text say which setting lacks their collection, and the edit is kept', async () => {
  await using server = await world.openServer({ ...trustedOnly, TRUSTED_COLLECTIONS: 'workspaces' });
  await using team = await Team.open(server);
  const tab = team.tab(await team.add('ann'));
  const [room, editor] = [joinRoom(tab.connection, team.room, 'here'), tab.open()];
  editor.type('kept');

  const error = { code: 'UNTRUSTED_DOCUMENT', message: expect.stringContaining('TRUSTED_COLLECTIONS') };
  await world.settled();
  expect(room.error.get()).toMatchObject(error);
  expect(editor.status.get()).toMatchObject({ error, waiting: 1, refused: [] });
  room.leave();
});
