/** One replica stores a default, while a replica or a spoke that is cut off replaces the field or removes the document. */
import { expect, it } from 'vitest';
import { collection, defineCollections, json, map, setOf, string } from '../../../definitions/language.ts';
import { World } from '../../world/world.ts';
import { asAdmin, settings } from '../migrations/releases.ts';

const defaulted = {
  options: json({ required: true, default: { colour: 'grey', size: 1 } }),
  place: map({ zone: string({ required: true, default: 'north' }), town: string() }, { required: true }),
  tags: setOf(string(), { required: true, default: ['a'] }),
};

const release = (fields: Partial<typeof defaulted>) =>
  defineCollections(
    { tasks: collection('Task', { title: string(), ...fields }) },
    { api: { nonNull: true }, spokes: { shop: { tasks: { write: true } } } },
  );

const setting = (id: string, path: string, value: string) =>
  `mutation { update(collection: "tasks", id: "${id}", operations: [{ set: { path: "${path}", value: ${value} } }]) { __typename } }`;

it.each(['replica', 'spoke'])('D17, M41: a stored default gives way to the writes of a cut-off %s', async (kind) => {
  await using world = await World.open();
  const site = await world.openSite({ collections: release({}), settings, replicas: kind === 'replica' ? 2 : 1 });
  const near = site.at(0);
  for (const id of ['edited', 'removed', 'replaced'])
    await asAdmin(near, `mutation { upsertTask(task: { _id: "${id}" }) { __typename } }`);
  await site.deploy({ collections: release(defaulted) });
  const spoke = kind === 'spoke' ? await site.openSpoke('shop', { kind: 'shop' }) : undefined;
  const far = spoke?.at(0) ?? site.at(1);
  await world.settled();
  if (spoke) spoke.line.cut();
  else far.cutFromRedis();

  for (const id of ['edited', 'replaced']) await asAdmin(far, setting(id, 'options', '{ own: true }'));
  await asAdmin(far, setting('replaced', 'place', '{ zone: "south" }'));
  await asAdmin(far, 'mutation { removeTask(id: "removed") { ids } }');
  await asAdmin(
    near,
    'mutation { migrateDocuments(collection: "tasks", ids: ["removed", "replaced"], defaults: true) { _id } }',
  );
  await asAdmin(near, setting('edited', 'options.size', '2'));
  spoke?.line.heal();
  far.healRedis();
  await world.settled(35_000);

  const values = [
    { _id: 'edited', options: { own: true, size: 2 }, place: { zone: 'north' }, tags: { ':a': true } },
    { _id: 'replaced', options: { own: true }, place: { zone: 'south' }, tags: { ':a': true } },
  ];
  for (const server of [near, far])
    expect(await asAdmin(server, '{ documents(collection: "tasks") { nodes { value } } }')).toEqual({
      documents: { nodes: values.map((value) => ({ value })) },
    });
});
