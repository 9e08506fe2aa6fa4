import { expect, it } from 'vitest';
import { createClient, memoryStorage } from '../../../clients/client/client.ts';
import { encryptedStorage } from '../../../clients/encryption/encryption.ts';
import { tidelineCollectionOptions } from '../../../clients/tanstack-db/tanstack-db.ts';
import { freePort } from '../../servers/free-port.ts';
import { there } from '../../servers/there.ts';
import { all, set } from '../outbox/storage-contract.ts';
import { key } from './keys.ts';

it('TanStack DB refuses to store plain rows beside an encrypted client', async ({ onTestFinished }) => {
  const url = `http://127.0.0.1:${await freePort()}/graphql`;
  const { connection, close } = createClient({ url, storage: encryptedStorage(memoryStorage(), key) });
  onTestFinished(close);

  expect(() => tidelineCollectionOptions({ connection, collection: 'notes', offline: 'app' })).toThrow('unencrypted');
});

it("a page leaves another app's writes plain, and follows a tab that encrypts them", async () => {
  const plain = memoryStorage();
  const encryption = there(encryptedStorage(memoryStorage(), key).encryption, 'the encryption');
  const find = () => encryption.wrapFound(plain, Promise.resolve());
  const bystander = find();
  await set(bystander, { a: 1 });
  expect(await all(plain)).toEqual({ a: 1 });

  const owner = find();
  owner.encrypt();
  await set(owner, { b: 2 });

  expect(await all(bystander)).toEqual({ a: 1, b: 2 });
  expect(await all(plain)).not.toHaveProperty('a');
});
