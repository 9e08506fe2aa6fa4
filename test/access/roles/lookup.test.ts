/** Which documents give roles. */
import { expect, it } from 'vitest';
import {
  collection,
  defineCollections,
  enumeration,
  id,
  list,
  reference,
  string,
} from '../../../definitions/language.ts';
import { openWorld, settled } from '../../world/present.ts';
import type { WorldServer } from '../../world/server.ts';
import { World } from '../../world/world.ts';
import { ask, settings, user, write } from './clinic.ts';

const staff = collection('Employee', {
  name: string({ collation: 'sv' }),
  userId: id({ was: 'login' }),
  account: reference('staff'),
  role: enumeration('Role', ['owner', 'desk'], { required: true, default: 'desk' }),
  titles: list(string()),
});

async function open(
  subject: '_id' | 'name' | 'userId' | 'account' | 'accountId',
  role: 'role' | 'titles',
  replicas = 1,
) {
  await openWorld();
  const roles = { collection: 'staff', subject, role } as const;
  const collections = defineCollections({ staff }, { roles, api: { generic: true } });
  return await World.present.openSite({ collections, settings, replicas });
}

const rolesOf = async (server: WorldServer, name: string): Promise<unknown> =>
  Object((await ask(server, await user(name), '{ viewer { roles } }')).data).viewer.roles;

const create = (fields: string) => `upsertEmployee(employee: { ${fields} }) { __typename }`;

it.each([
  ['_id', 'role', '_id: "ann"', ['desk']],
  ['name', 'role', 'name: "ann", role: owner', ['owner']],
  ['userId', 'titles', 'userId: "ann", titles: ["b", "a", "", "b"]', ['a', 'b']],
  ['account', 'titles', 'account: "ann"', []],
  ['accountId', 'role', 'account: "ann"', ['desk']],
] as const)('the subject %s and the role %s', async (subject, role, fields, expected) => {
  const server = (await open(subject, role)).at(0);

  await write(server, create(fields));

  expect(await rolesOf(server, 'ann')).toEqual(expected);
  expect(await rolesOf(server, 'Ann')).toEqual([]);
});

async function apart(a: WorldServer, b: WorldServer, atA: string, atB: string): Promise<void> {
  await settled();
  for (const server of [a, b]) server.cutFromRedis();
  await write(a, atA);
  await write(b, atB);
  for (const server of [a, b]) server.healRedis();
  await settled(10_000);
}

it('a merge gives nobody a role that no writer gave them', async () => {
  const site = await open('userId', 'role', 2);
  const [a, b] = [site.at(0), site.at(1)];

  await apart(a, b, create('_id: "x", userId: "ann", role: owner'), create('_id: "x", userId: "bob"'));

  expect(await rolesOf(a, 'bob')).not.toContain('owner');
  expect(await rolesOf(a, 'ann')).not.toContain('desk');
});

it('a concurrent edit of another field does not bring back the role of a removed document', async () => {
  const site = await open('_id', 'role', 2);
  const [a, b] = [site.at(0), site.at(1)];
  await write(a, create('_id: "ann", role: owner'));

  await apart(
    a,
    b,
    'removeEmployee(id: "ann") { ids }',
    'updateEmployee(id: "ann", set: { name: "A" }) { __typename }',
  );

  expect(await rolesOf(a, 'ann')).toEqual([]);
});
