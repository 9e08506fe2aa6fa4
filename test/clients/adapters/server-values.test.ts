/** Both offline adapters end up with the values that the server sets, and with its verdict on what it checks. */
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { EmbeddedServer } from '../../servers/tideline.ts';
import { root } from '../../tidy/source-files.ts';
import type { World } from '../../world/world.ts';
import { type App, adapters } from './apps.ts';
import { addMember, closedSite, type Member, notesOf, upsert } from './members.ts';
import { closeWorld, openWorld } from './world.ts';

let world: World;
let server: EmbeddedServer;
beforeAll(async () => {
  world = await openWorld();
  server = await world.openServer({ ...closedSite, COLLECTIONS: join(root, 'test/clients/adapters/signed-notes.ts') });
});
afterAll(closeWorld);

/** Waits until the server has the text, and the app shows the server's note. @returns this note */
async function agreed(app: App, member: Member, text: string) {
  await world.settled();
  expect(await notesOf(server, member)).toMatchObject([{ text }]);
  const notes = await notesOf(server, member);
  await world.settled();
  expect(await app.shown()).toEqual(notes);
  return notes[0];
}

describe.each(adapters)('%s', (_, open) => {
  it('shows the values of the server instead of its placeholders, also after writes without a network', async () => {
    const ann = await addMember(server, 'ann');
    await using app = await open(server, ann);
    const _id = `note of ${ann.name}`;
    await app.insert({ _id, project: ann.name, text: 'a', author: 'eve', createdAt: '', updatedAt: 'soon' });
    const first = await agreed(app, ann, 'a');
    expect(first).toMatchObject({ author: ann.name, createdAt: expect.stringMatching(/^2.*Z$/) });
    expect(first?.updatedAt).toBe(first?.createdAt);

    app.setOnline(false);
    await app.change(_id, { text: 'b', author: 'eve', updatedAt: '1999-01-01T00:00:00.000Z' });
    await app.change(_id, { text: 'c', createdAt: undefined });
    app.setOnline(true);
    const second = await agreed(app, ann, 'c');
    expect(second).toEqual({ ...first, text: 'c', updatedAt: expect.stringMatching(/^2/) });
    expect(app.reports()).toEqual([]);
  });

  it('takes back an edit of nothing but such fields, which writes nothing', async () => {
    const ann = await addMember(server, 'ann');
    const _id = `note of ${ann.name}`;
    await upsert(server, 'notes', { _id, project: ann.name, text: 'a', author: ann.name });
    await using app = await open(server, ann);
    const note = await agreed(app, ann, 'a');

    await app.change(_id, { author: 'eve' });
    await world.settled();
    expect(await app.shown()).toEqual([note]);
    expect(await notesOf(server, ann)).toEqual([note]);
    expect(app.reports()).toEqual([]);
  });

  it('hands back a duplicate among writes without a network, and shows the numbers of the others', async () => {
    const ann = await addMember(server, 'ann');
    await using app = await open(server, ann);
    const note = (place: number) => ({ _id: `${ann.name} ${place}`, project: ann.name, number: 0 });

    app.setOnline(false);
    await app.insert({ ...note(1), slug: ann.name });
    await app.insert({ ...note(2), slug: ann.name });
    await app.insert(note(3));
    app.setOnline(true);

    const numbered = [note(1), note(3)].map((one, place) => ({ ...one, number: place + 1 }));
    await world.settled();
    expect(await app.shown()).toMatchObject(numbered);
    expect(await notesOf(server, ann)).toMatchObject(numbered);
    expect(app.reports()).toMatchObject([{ code: 'NOT_UNIQUE' }]);
  });

  it('hands back a write that mustExist or strict refuses, and sends the next', async () => {
    const ann = await addMember(server, 'ann');
    await using app = await open(server, ann);
    await app.insert({ _id: `${ann.name} 1`, project: ann.name, parent: 'nowhere' });
    await app.insert({ _id: `${ann.name} 2`, project: ann.name, txet: 'a' });
    await app.insert({ _id: `${ann.name} 3`, project: ann.name, text: 'a' });

    await agreed(app, ann, 'a');
    await world.settled();
    expect(app.reports()).toMatchObject([
      { code: 'DOCUMENT_NOT_FOUND', message: expect.stringContaining('parent must name one that exists') },
      { code: 'BAD_USER_INPUT', message: expect.stringContaining('txet is not defined') },
    ]);
  });
});
