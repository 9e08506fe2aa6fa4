/**
 * One replica stores a default, while a replica or a spoke that is cut off replaces the field or removes the document.
 */
import { expect, it } from 'vitest';
import { collection, defineCollections, json, map, setOf, string } from '../../../definitions/language.ts';
import { World } from '../../world/world.ts';
import { asAdmin, settings } from '../migrations/releases.ts';

const defaulted = {
  options: json({ required: true, default: { colour: 'grey', size: 1 } }),
  place: map({ zone: string({ required: true, default: 'north' }), town: string() }, { required: true }),
  tags: setOf(string(), { required: true, default: ['a'] }),
};

const plain = collection('Task', { title: string() });
const withDefaults = collection('Task', { title: string(), ...defaulted });

const release = (hasDefaults: boolean, history?: { days: number }) =>
  defineCollections(
    { tasks: hasDefaults ? withDefaults : plain },
    { history, api: { generic: true, nonNull: true }, spokes: { shop: { tasks: { write: true } } } },
  );

const setting = (id: string, path: string, value: string) =>
  `mutation { update(collection: "tasks", id: "${id}", operations: [{ set: { path: "${path}", value: ${value} } }]) { __typename } }`;

it.each(['replica', 'spoke'])('a stored default gives way to the writes of a cut-off %s', async (kind) => {
  await using world = await World.open();
  const site = await world.openSite({ collections: release(false), settings, replicas: kind === 'replica' ? 2 : 1 });
  const near = site.at(0);
  for (const id of ['edited', 'removed', 'replaced'])
    await asAdmin(near, `mutation { upsertTask(task: { _id: "${id}" }) { __typename } }`);
  await site.deploy({ collections: release(true) });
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

it('stored defaults hold up no undo of a creation or an addition', async () => {
  await using world = await World.open();
  const site = await world.openSite({ collections: release(false, { days: 1 }), settings });
  const server = site.at(0);
  const ids = ['added', 'created'];
  for (const id of ids) await asAdmin(server, `mutation { upsertTask(task: { _id: "${id}" }) { __typename } }`);
  await site.deploy({ collections: release(true, { days: 1 }) });
  await asAdmin(server, 'mutation { updateTask(id: "added", add: { tags: ["x"] }) { __typename } }');
  const mistakes = ids.map((id) => [...server.tideline.replica.versions.ofDocument({ collection: 'tasks', id })][0]);
  const storing =
    'mutation ($ids: [ID!]!) { migrateDocuments(collection: "tasks", ids: $ids, defaults: true) { _id } }';
  await asAdmin(server, storing, { ids });

  for (const mistake of mistakes)
    await asAdmin(server, `mutation { undo(transaction: "${mistake?.transaction}") { __typename } }`);

  const nodes = [{ _id: 'added', tags: ['a'] }];
  expect(await asAdmin(server, '{ tasks { nodes { _id tags } } }')).toEqual({ tasks: { nodes } });
});
