/**
 * A data folder and its copy, both started while Redis has two masters: neither master knows what the
 * other has allowed.
 */
import { cp } from 'node:fs/promises';
import { describe, expect, it } from 'vitest';
import { startRedis } from '../servers/redis.ts';
import { eventually } from '../servers/wait.ts';
import { openOnRedis, readAll, twoFolders, update, upsert } from './replicas.ts';

const increment = (by: number) => ({ kind: 'increment', path: ['n'], by }) as const;

describe('a data folder and its copy', () => {
  it('lose no write that they made on two masters', async () => {
    await using staying = await startRedis();
    await using leaving = await startRedis();
    await using folders = await twoFolders();
    {
      await using first = await openOnRedis({ url: staying.url, name: 'a', path: folders.a });
      await upsert(first, 'cars', { _id: 'x' });
      await update(first, 'cars', 'x', increment(1));
    }
    await cp(folders.a, folders.b, { recursive: true });
    await Promise.all([staying.stop(), leaving.stop()]);
    await cp(staying.folder, leaving.folder, { recursive: true });
    await Promise.all([staying.restart(), leaving.restart()]);
    {
      await using copy = await openOnRedis({ url: leaving.url, name: 'a', path: folders.b });
      await update(copy, 'cars', 'x', increment(10));
      await upsert(copy, 'cars', { _id: 'of the copy' });
    }
    await using original = await openOnRedis({ url: staying.url, name: 'a', path: folders.a });
    await update(original, 'cars', 'x', increment(100));
    await upsert(original, 'cars', { _id: 'of the original' });

    await using copy = await openOnRedis({ url: staying.url, name: 'a', path: folders.b });
    await upsert(copy, 'cars', { _id: 'last' });
    await eventually('the last write has arrived', () => 'last' in readAll(original, 'cars'));

    expect(readAll(original, 'cars')).toEqual({ x: { n: 111 }, 'of the copy': {}, 'of the original': {}, last: {} });
  });
});
