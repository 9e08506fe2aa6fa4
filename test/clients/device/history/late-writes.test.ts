/** Erasures in a test site, with real devices. */
import { expect, it } from 'vitest';
import { createTestSite } from '../../../../testing/testing.ts';
import collections from '../../../together/erasure/chat-collections.ts';

const sync = [{ collection: 'users' }, { collection: 'messages' }] as const;
const all = '{ users { nodes { name } } messages { nodes { _id } } }';
const signUp = (name: string) => `upsertUser(user: { _id: "ada", name: "${name}" }) { __typename }`;
const post = (id: string, fields: string) =>
  `${id}: upsertMessage(message: { _id: "${id}", ${fields} }) { __typename }`;

it('X5: drops what an offline device wrote to an erased user and below, and keeps the rest', async () => {
  await using site = await createTestSite({ collections });
  await site.admin.execute(`mutation { ${signUp('Lovelace')} }`);
  const device = await site.user('bob').device({ sync });
  await device.goOffline();

  const late = [signUp('Byron'), post('b', 'parent: "a"'), post('a', 'author: "ada"'), post('own', 'text: "hi"')];
  expect((await device.execute(`mutation { ${late} }`)).errors).toBeUndefined();
  await site.user('ada').execute('mutation { eraseUser(id: "ada") }');
  await site.settled();
  await device.execute(`mutation { ${post('c', 'parent: "b"')} }`);
  await device.execute('mutation { updateUser(id: "ada", set: { name: "Noel" }) { __typename } }');
  await device.goOnline();
  await site.settled();

  expect(device.client.status.get().refused).toMatchObject([{ error: { errors: [{ extensions: { erased: true } }] } }]);
  const findings = await site.admin.execute('{ replica { inspection { documentFindings { text } } } }');
  expect(JSON.stringify(findings)).toMatch(/late write to the erased users ..ada/);
  for (const reader of [device, site.admin])
    expect((await reader.execute(all)).data).toEqual({ users: { nodes: [] }, messages: { nodes: [{ _id: 'own' }] } });
  await device.execute(`mutation { ${signUp('King')} ${post('d', 'author: "ada"')} }`);
  await site.settled();
  expect((await site.admin.execute(all)).data).toEqual({
    users: { nodes: [{ name: 'King' }] },
    messages: { nodes: [{ _id: 'd' }, { _id: 'own' }] },
  });
});

it.each(['never held', 'holds'])('X5: hands back a later upsert of a device that %s the erased user', async (how) => {
  await using site = await createTestSite({ collections });
  await site.admin.execute('mutation { upsertUser(user: { _id: "bob", name: "Babbage" }) { __typename } }');
  const device = await site.user('bob').device({ sync });
  if (how === 'never held') await device.goOffline();
  await site.admin.execute(`mutation { ${signUp('Lovelace')} }`).then(site.settled);
  if (how === 'holds') await device.goOffline();
  await site.admin.execute('mutation { eraseUser(id: "ada") }').then(site.settled);
  await site.clock.advance({ minutes: 1 });
  const create = 'mutation ($name: String) { upsertUser(user: { _id: "ada", name: $name }) { __typename } }';

  await device.execute(create, { name: 'King' });
  await device.goOnline();
  await site.settled();

  const { refused } = device.client.status.get();
  expect(refused).toMatchObject([{ error: { code: 'DOCUMENT_NOT_FOUND' }, variables: { name: 'King' } }]);
  expect((await site.admin.execute(all)).data).toMatchObject({ users: { nodes: [{ name: 'Babbage' }] } });
  await device.execute(create, { name: 'King' }).then(site.settled);
  expect((await site.admin.execute(all)).data).toMatchObject({ users: { nodes: [{ name: 'King' }, {}] } });
});

it('X5: hands back what a device wrote for a user whom it made anew, unaware of the erasure', async () => {
  await using site = await createTestSite({ collections });
  await site.admin.execute(`mutation { ${signUp('Lovelace')} }`);
  const device = await site.user('bob').device({ sync });
  await device.goOffline();
  await site.admin.execute('mutation { eraseUser(id: "ada") }').then(site.settled);
  await site.clock.advance({ minutes: 1 });

  for (const fields of [signUp('King'), post('a', 'author: "ada"'), post('b', 'parent: "a"')])
    await device.execute(`mutation { ${fields} }`);
  await device.goOnline();
  await site.settled();

  const { refused } = device.client.status.get();
  expect(refused.map(({ error }) => error.code)).toEqual(['DOCUMENT_NOT_FOUND', 'DOCUMENT_NOT_FOUND']);
  for (const write of refused) await write.retry().then(site.settled);
  expect((await site.admin.execute(all)).data).toEqual({
    users: { nodes: [{ name: 'King' }] },
    messages: { nodes: [{ _id: 'a' }, { _id: 'b' }] },
  });
});

it('X5: tells a device of an upsert whose time precedes the erasure, and keeps no value', async () => {
  await using site = await createTestSite({ collections });
  const device = await site.user('bob').device({ sync });
  await device.goOffline();
  await device.execute(`mutation { ${signUp('Byron')} }`);
  await site.admin.execute(`mutation { ${signUp('Lovelace')} }`);
  await site.admin.execute('mutation { eraseUser(id: "ada") }').then(site.settled);

  await device.goOnline();
  await site.settled();

  const { refused } = device.client.status.get();
  expect(refused).toMatchObject([{ error: { code: 'DOCUMENT_NOT_FOUND' } }]);
  expect(JSON.stringify(refused)).not.toContain('Byron');
});

it('lets a device that is online use an id that was erased after its last change', async () => {
  await using site = await createTestSite({ collections });
  await site.admin.execute(`mutation { ${signUp('Lovelace')} }`);
  const device = await site.user('ada').device({ sync });
  await site.admin.execute('mutation { removeUser(id: "ada") { __typename } }');
  await site.settled();
  await site.admin.execute('mutation { eraseUser(id: "ada") }');
  await site.settled();

  await device.execute(`mutation { ${signUp('King')} }`);
  await site.settled();

  expect((await site.admin.execute(all)).data).toMatchObject({ users: { nodes: [{ name: 'King' }] } });
});

it('lets a sink erase a user and end their sessions', async () => {
  await using site = await createTestSite({ collections });
  const ada = site.user('ada');
  await ada.execute(`mutation { ${signUp('Lovelace')} ${post('a', 'author: "ada"')} }`);

  await site.admin.execute('mutation { upsertBan(ban: { _id: "ada" }) { __typename } }');
  await site.settled();

  expect((await site.admin.execute(all)).data).toEqual({ users: { nodes: [] }, messages: { nodes: [] } });
  expect((await ada.execute(all)).errors).toMatchObject([{ extensions: { code: 'UNAUTHENTICATED' } }]);
});
