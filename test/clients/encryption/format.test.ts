/** Devices keep this format. Never change the example in docs/internals/formats.md. */
import { createHmac, hkdfSync } from 'node:crypto';
import { xchacha20poly1305 } from '@noble/ciphers/chacha.js';
import { build } from 'esbuild';
import { expect, it } from 'vitest';
import { encryptedStorage } from '../../../clients/encryption/encryption.ts';
import { memoryStorage } from '../../../clients/storage/memory-storage.ts';
import { blockOf } from '../../guide/pages.ts';
import { root } from '../../tidy/source-files.ts';
import { all, set } from '../outbox/storage-contract.ts';
import { key } from './keys.ts';

const values = { 'last user': 'subject zoë', b: Uint8Array.of(1, 2), c: { n: 1n } };

it('reads the golden bytes, and writes under their names', async () => {
  const golden: Record<string, string> = JSON.parse(blockOf('docs/internals/formats.md', 'json').text);
  const inner = memoryStorage();
  for (const [name, text] of Object.entries(golden))
    await set(inner, { [name]: name === '~encrypted' ? text : Buffer.from(text, 'hex') });
  const storage = encryptedStorage(inner, key);

  expect(await all(storage)).toEqual(values);
  await set(storage, values);
  expect(Object.keys(await all(inner))).toEqual(Object.keys(golden));
});

it('writes what the description alone can read', async () => {
  const inner = memoryStorage();
  await set(encryptedStorage(inner, key), values);
  const keyFor = (use: string) => Buffer.from(hkdfSync('sha256', key, '', `tideline storage 1 ${use}`, 32));
  const hash = (...parts: string[]) =>
    createHmac('sha256', keyFor('names')).update(JSON.stringify(parts)).digest('hex');
  const stems = ['la', 'last ', 'last us'].map((stem) => hash('stem', stem).slice(0, 4));
  const name = `~${stems.join('')}.${hash('name', 'last user').slice(0, 32)}`;

  const { [name]: bytes, '~encrypted': header } = await all(inner);

  expect.assert(bytes instanceof Uint8Array);
  const record = xchacha20poly1305(keyFor('values'), bytes.slice(0, 24), Buffer.from(name)).decrypt(bytes.slice(24));
  expect(Buffer.from(record).toString()).toBe('["last user","text"]\nsubject zoë');
  expect(header).toBe(`1 ${keyFor('check').toString('hex')}`);
});

it.each([
  ['client/client.ts', false],
  ['client/early.ts', false],
  ['yjs/yjs.ts', false],
  ['encryption/encryption.ts', true],
])('the bundle of %s has a cipher: %s', async (entry, hasCipher) => {
  const { metafile } = await build({
    absWorkingDir: root,
    entryPoints: [`clients/${entry}`],
    external: ['yjs', 'y-protocols'],
    bundle: true,
    write: false,
    metafile: true,
  });
  expect(/@noble\/ciphers|clients\/encryption/.test(Object.keys(metafile.inputs).join())).toBe(hasCipher);
});
