/** A row that was made offline, and whose number only the server can give. */
import { describe, expect, it } from 'vitest';
import type { Result } from '../../../../clients/client/api/types.ts';
import { World } from '../../../world/world.ts';
import { asAdmin } from '../../adapters/members.ts';
import { create, forum, numbersAt, openMember, settings } from './forum.ts';

const faultsOf = (errors: Result['errors']) => errors?.map(({ path, extensions }) => [path?.at(-1), extensions?.code]);

describe.each([
  ['without reserve', undefined],
  ['with an empty block', 1],
])('%s', (_, reserve) => {
  async function openOffline(world: World) {
    const server = (await world.openSite({ collections: forum(reserve), settings })).at(0);
    await asAdmin(server, 'mutation { createTopic(topic: { _id: "0", title: "old" }) { __typename } }');
    const { device, client } = await openMember(world, server, 'ann');
    await client.preload('{ headlines { id title } }');
    device.goOffline();
    if (reserve) await create(client, 'reserved');
    return { server, device, client };
  }

  it.each([
    ['returns the number', '{ topics { nodes { title num } } }', 'num'],
    ['fails without it', '{ topics { nodes { title code } } }', 'code'],
    ['copies it into an object of its own', '{ headlines { title id } }', 'id'],
  ])('a list has all its rows if a resolver %s', async (_, query, field) => {
    await using world = await World.open();
    const { client } = await openOffline(world);
    await create(client, 'new');

    const { data, errors } = await client.execute(query);

    const rows = Object(data).headlines ?? Object(data).topics.nodes;
    expect(rows).toContainEqual({ title: 'new', [field]: null });
    expect(rows).toContainEqual({ title: 'old', [field]: field === 'code' ? 'T-1' : 1 });
    expect(faultsOf(errors)).toEqual([[field, 'NOT_SYNCED']]);
    expect(world.errors).toEqual([]);
  });

  it.each([
    ['generated', 'createTopic(topic: { title: "new" }) { topic { title num } }'],
    ['shared', 'post(title: "new") { title num }'],
    ['optimistic', 'draft(title: "new") { title num }'],
  ])('a %s mutation that selects the number is pending, and no failure', async (_, field) => {
    await using world = await World.open();
    const { server, device, client } = await openOffline(world);

    const { data, errors, extensions } = await client.execute(`mutation { ${field} }`);

    expect(errors).toBeUndefined();
    expect(JSON.stringify(data)).toContain('{"title":"new","num":null}');
    expect(extensions.pending).toBe(true);
    expect(faultsOf(extensions.missing)).toEqual([['num', 'NOT_SYNCED']]);
    device.goOnline();
    await client.synced();
    expect((await numbersAt(server)).new).toBe(reserve ? 3 : 2);
    expect(world.errors).toEqual([]);
  });
});

it('still reports a resolver that fails for a row with a number', async () => {
  await using world = await World.open();
  const server = (await world.openSite({ collections: forum(2), settings })).at(0);
  const { device, client } = await openMember(world, server, 'ann');
  device.goOffline();
  await create(client, 'new');

  const { errors } = await client.execute('{ topics { nodes { num broken } } }');

  expect(faultsOf(errors)).toEqual([['broken', 'INTERNAL_SERVER_ERROR']]);
});
