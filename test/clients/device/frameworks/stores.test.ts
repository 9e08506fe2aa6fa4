/** The client's stores serve Svelte, and listeners that only want to hear of changes. */
import { derived, fromStore, get } from 'svelte/store';
import { expect, expectTypeOf, it } from 'vitest';
import type { ClientStatus } from '../../../../clients/client/api/types.ts';
import { type Store, WritableStore } from '../../../../clients/connection/store.ts';
import { World } from '../../../world/world.ts';
import { openScene } from '../files/scene.ts';

it("Svelte's functions read and follow the stores of a client", async () => {
  await using world = await World.open();
  const { client, device } = await openScene();
  const states: boolean[] = [];

  derived(client.status, ({ isConnected }) => isConnected).subscribe((state) => states.push(state));
  device.goOffline();
  await world.until(() => !client.status.get().isConnected);

  expect(states).toEqual([true, false]);
  expect(fromStore(client.status).current).toBe(client.status.get());
  expect(get(client.files.status)).toBe(client.files.status.get());
  expect(get(client.conflicts)).toBe(client.conflicts.get());
  expectTypeOf(get(client.status)).toEqualTypeOf<ClientStatus>();
});

it('calls a listener with a parameter at once, and after each change until it leaves', () => {
  const store = new WritableStore(1);
  const values: number[] = [];

  const leave = store.subscribe((value) => values.push(value));
  store.set(2);
  leave();
  store.set(3);

  expect(values).toEqual([1, 2]);
});

it('calls any other listener only after a change, and without the value', async () => {
  const store = new WritableStore(1);
  const calls: string[] = [];
  const withDefault = (text = 'default') => calls.push(text);
  const leave = store.subscribe(() => {
    calls.push('once');
    leave();
  });
  store.subscribe(withDefault);
  const changed = new Promise<void>((resolve) => store.subscribe(resolve));

  expect(await Promise.race([changed, 'pending'])).toBe('pending');
  expect(calls).toEqual([]);
  store.set(2);
  store.set(3);

  expect(await changed).toBeUndefined();
  expect(calls).toEqual(['once', 'default', 'default']);
});

it('the type takes a store whose listeners get no value', () => {
  expectTypeOf<{ get: () => number; subscribe: (listener: () => void) => () => void }>().toExtend<Store<number>>();
});
