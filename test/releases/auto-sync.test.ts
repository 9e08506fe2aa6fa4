/** The scopes of `autoSync`, between release 0.2.0 and today's client and server. */
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import * as language from '../../definitions/language.ts';
import { openWorld } from '../world/present.ts';
import { presentProgram } from '../world/program.ts';
import { World } from '../world/world.ts';
import { loadRelease, type Release } from './in-world.ts';

let release: Release;
beforeAll(async () => {
  release = await loadRelease();
});
afterAll(() => release[Symbol.asyncDispose]());
beforeEach(openWorld);

const notes = (first: number) => `{ notes(where: { book: { eq: "a" } }, first: ${first}) { nodes { _id text } } }`;

const definitionsIn = (t: typeof language) =>
  t.defineCollections({ notes: t.collection('Note', { book: t.string(), text: t.string() }) });

async function openNotes({ program, language: t }: Pick<Release, 'program' | 'language'>) {
  const world = World.present;
  const site = await world.openSite({ program, collections: definitionsIn(t) });
  for (const id of '12345')
    await site.at(0).ask(`mutation { upsertNote(note: { _id: "${id}", book: "a" }) { __typename } }`);
  return { site, device: await world.openDevice({ name: 'ann', server: site.at(0) }) };
}

it('the released client takes no derived window for a whole list, and sends the unsent edit', async () => {
  const { site, device } = await openNotes({ program: presentProgram, language });
  const tab = device.openTab({ autoSync: true });
  await tab.client.preload(notes(1));
  device.line.cut();
  await tab.client.execute('mutation { updateNote(id: "1", set: { text: "kept" }) { __typename } }');
  tab.kill();

  const { client } = device.openTab({}, release.client);
  expect((await client.execute(notes(5))).errors).toMatchObject([{ extensions: { code: 'NOT_SYNCED' } }]);
  device.line.heal();
  await client.synced();
  expect((await site.at(0).ask(notes(1))).data).toEqual({ notes: { nodes: [{ _id: '1', text: 'kept' }] } });
});

it('the released server answers what it cannot sync, and the device syncs that after the upgrade', async () => {
  const { site, device } = await openNotes(release);
  const { client } = device.openTab({ autoSync: true });
  const data = { notes: { nodes: [{ _id: '1', text: null }] } };

  await expect(client.preload(notes(1))).rejects.toMatchObject({ code: 'BAD_USER_INPUT' });
  await client.synced();
  expect(await client.execute(notes(1))).toMatchObject({ data, extensions: { source: 'server' } });

  await site.deploy({ program: presentProgram, collections: definitionsIn(language) });
  await client.synced();
  expect(await client.execute(notes(1))).toEqual({ data, extensions: { source: 'device' } });
});
