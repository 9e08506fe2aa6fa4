/** What a client does without the options `autoSync`, `waitFor` and `listRefusals`. */
import { expect, it } from 'vitest';
import { collection, defineCollections, signedIn, string } from '../../../definitions/language.ts';
import { createTestSite } from '../../../testing/testing.ts';

const access = { read: signedIn };
const collections = defineCollections({
  notes: collection('Note', { text: string() }, { access }),
  tags: collection('Tag', { name: string() }, { access }),
});
const sync = [{ collection: 'tags' }] as const;
const notes = '{ notes { nodes { text } } }';
const forbidden = 'mutation { createNote(note: { text: "Buy tea" }) { __typename } }';

it.each([
  [{}, true],
  [{ autoSync: false }, false],
  [{ sync }, false],
  [{ sync: [] }, false],
  [{ sync, autoSync: true }, true],
])('a device with %j keeps a query across an offline restart: %s', async (options, isKept) => {
  await using site = await createTestSite({ collections });
  await site.admin.execute('mutation { createNote(note: { text: "Buy milk" }) { __typename } }');
  const device = await site.user('ann').device(options);

  await device.execute(notes);
  await device.synced();
  await device.goOffline();
  await device.restart();

  const { data, errors } = await device.execute(notes);
  expect(data).toEqual(isKept ? { notes: { nodes: [{ text: 'Buy milk' }] } } : undefined);
  expect(errors?.[0]?.extensions?.code).toBe(isKept ? undefined : 'NOT_SYNCED');
});

it.each([
  [{}, 'FORBIDDEN', 1],
  [{ sync }, 'FORBIDDEN', 1],
  [{ listRefusals: false }, 'FORBIDDEN', 0],
  [{ waitFor: 'device' }, undefined, 1],
] as const)(
  'a refused mutation of a device with %j resolves with %s, and leaves %i entries',
  async (options, code, count) => {
    await using site = await createTestSite({ collections });
    const device = await site.user('ann').device(options);

    const { errors } = await device.execute(forbidden);
    await device.synced();

    expect(errors?.[0]?.extensions?.code).toBe(code);
    expect(device.client.status.get().refused).toHaveLength(count);
  },
);
