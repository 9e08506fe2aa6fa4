/** These tests run outside a world, which replaces `AbortSignal.any` and `WeakRef`. */
import { getEventListeners } from 'node:events';
import { expect, it, vi } from 'vitest';
import { createClient, memoryStorage } from '../../../../clients/client/client.ts';
import { anySignal } from '../../../../clients/connection/signals.ts';
import { isCollected } from '../../../collected.ts';

async function storageOfClosedClient(): Promise<WeakRef<object>> {
  const storage = memoryStorage();
  const fetch = () => Promise.reject(new TypeError('Failed to fetch'));
  const client = createClient({ url: 'http://127.0.0.1/graphql', storage, fetch });
  await client.execute('{ __typename }');
  await client.close();
  return new WeakRef(storage);
}

it('frees a closed client', async () => {
  expect(await isCollected(await storageOfClosedClient())).toBe(true);
});

it('frees the listener of a joined signal that has ended, and adds none to a lasting signal', async () => {
  const lasting = new AbortController();
  const heard = vi.fn();
  function listenUntilEnd(): WeakRef<object> {
    const ended = new AbortController();
    const listener = () => heard();
    anySignal([lasting.signal, ended.signal]).addEventListener('abort', listener);
    expect(getEventListeners(lasting.signal, 'abort')).toEqual([]);
    ended.abort();
    return new WeakRef(listener);
  }

  expect(await isCollected(listenUntilEnd())).toBe(true);
  expect(heard).toHaveBeenCalledOnce();
});
