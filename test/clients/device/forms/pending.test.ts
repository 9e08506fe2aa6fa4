/** The field `_pending`. */
import { describe, expect, it } from 'vitest';
import type { Client } from '../../../../clients/client/api/types.ts';
import { checkDefinitions } from '../../../../definitions/check.ts';
import { collection, defineCollections, string } from '../../../../definitions/language.ts';
import { appSchema } from '../../../../schema/app-schema.ts';
import { buildSchema } from '../../../../schema/schema.ts';
import { subgraphSdl } from '../../../../schema/subgraph-sdl.ts';
import { World } from '../../../world/world.ts';
import { asAdmin } from '../../adapters/members.ts';
import { openField, write } from '../lines/field.ts';

const marks = '{ a: note(id: "a") { _pending } b: note(id: "b") { _pending } }';
const update = 'mutation ($set: NoteInput!) { updateNote(id: "a", set: $set) { note { _pending } } }';
const marked = (_pending: boolean) => ({ a: { _pending }, b: { _pending: false } });

function watchMarks(client: Client): readonly unknown[] {
  const seen: unknown[] = [];
  client.watch(marks, {}, ({ data }) => seen.push(data));
  return seen;
}

async function openNotes() {
  const field = await openField();
  for (const id of ['a', 'b']) await write(field.client, id, 'old');
  await field.client.synced();
  return field;
}

describe('_pending', () => {
  it.each([
    ['a change', { text: 'new' }],
    ['a write of the same value', { text: 'old' }],
    ['a refused write', { job: 'cellar' }],
  ])('marks the row of %s in all tabs, until the verdict', async (_, set) => {
    const { world, site, line, client, openTab } = await openNotes();
    const seen = [client, openTab().client].map(watchMarks);
    await world.settled();
    line.delay(200);

    expect((await client.execute(update, { set }, { waitFor: 'device' })).data).toEqual({
      updateNote: { note: { _pending: true } },
    });
    await world.settled();
    for (const ofTab of seen) expect(ofTab).toEqual([false, true, false].map(marked));
    expect(await asAdmin(site.at(0), marks)).toEqual(marked(false));
  });

  it('lasts across a restart, until the last mutation of its row is gone', async () => {
    const { device, tab, client, openTab } = await openNotes();
    device.goOffline();
    for (const text of ['old', 'old']) await client.execute(update, { set: { text } });
    await tab.close();
    const next = openTab().client;
    const seen = watchMarks(next);
    await next.execute(marks);
    await next.status.get().unsent[1]?.cancel();
    expect(seen).toEqual([marked(true)]);
    device.goOnline();
    await next.synced();

    expect(seen).toEqual([true, false].map(marked));
  });

  it("yields to an app's stored or custom field", async () => {
    await using world = await World.open();
    const collections = defineCollections(
      { cats: collection('Cat', { _pending: string() }), dogs: collection('Dog', { name: string() }) },
      { extend: (builder) => builder.objectField('Dog', '_pending', (t) => t.string({ resolve: () => 'walk' })) },
    );
    const site = await world.openSite({ collections });
    const device = await world.openDevice({ name: 'ann', server: site.at(0) });
    const { client } = device.openTab({ sync: [{ collection: 'cats' }, { collection: 'dogs' }] });
    await client.execute(`mutation {
      upsertCat(cat: { _id: "a", _pending: "meal" }) { __typename }
      upsertDog(dog: { _id: "a" }) { __typename }
    }`);
    await client.synced();

    expect((await client.execute('{ cat(id: "a") { _pending } }')).data).toEqual({ cat: { _pending: 'meal' } });
    expect((await client.execute('{ dog(id: "a") { _pending } }')).data).toEqual({ dog: { _pending: 'walk' } });
  });

  it("is in the app's schema, and in that of a subgraph", () => {
    const options = { api: { generic: false }, federation: true } as const;
    const definitions = checkDefinitions(defineCollections({ cats: collection('Cat', { name: string() }) }, options));
    const schema = buildSchema(definitions);

    expect(appSchema(schema).getType('Cat')?.toConfig()).toHaveProperty('fields._pending');
    expect(subgraphSdl(schema, definitions)).toContain('_pending: Boolean!');
  });
});
