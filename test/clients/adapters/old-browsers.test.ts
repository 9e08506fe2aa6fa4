/** The adapters without what Safari 15.4 and pages over plain http lack. */
import { getEventListeners } from 'node:events';
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import { newId } from '../../../clients/tanstack-db/tanstack-db.ts';
import type { TestServer } from '../../servers/tideline.ts';
import type { World } from '../../world/world.ts';
import { Page } from './page.ts';
import { Team, teamSite } from './together/team.ts';
import { closeWorld, openWorld } from './world.ts';

let world: World;
let server: TestServer;
beforeAll(async () => {
  world = await openWorld();
  server = await world.openServer(teamSite);
});
afterEach(() => void vi.unstubAllGlobals());
afterAll(closeWorld);

it('writes and loads without AbortSignal.any and timeout, and leaves no listeners', async () => {
  await using team = await Team.open(server);
  const ann = await team.add('ann');
  const get = (target: object, name: string) =>
    name === 'any' || name === 'timeout' ? undefined : Reflect.get(target, name);
  vi.stubGlobal('AbortSignal', new Proxy(AbortSignal, { get }));

  await (await team.tab(ann).load({ offline: undefined })).send('Hello');
  const page = new Page(ann.device, { collection: 'issues' }, ann);
  await page.collection.preload();
  const { signal } = new AbortController();
  await page.connection.request('{ __typename }', {}, { signal });
  await page.connection.shown(page.collection.utils.basedOn?.(team.id), signal);

  expect([page.rows.length, (await team.tab(ann).load()).shown()]).toEqual([1, 'Hello']);
  expect(getEventListeners(signal, 'abort')).toEqual([]);
  await page.close();
});

it.each(['eager', 'on-demand'] as const)('reports an error of the page that ends a load: %s', async (syncMode) => {
  await using team = await Team.open(server);
  const [ann, onError, cause] = [await team.add('ann'), vi.fn(), new TypeError('it is not a function')];
  const [page, tab] = [new Page(ann.device, { collection: 'issues', syncMode, onError }, ann), team.tab(ann)];
  for (const { connection } of [page, tab]) vi.spyOn(connection, 'follow').mockRejectedValue(cause);

  page.collection.subscribeChanges(() => undefined, { includeInitialState: true });
  const editor = tab.open();

  await world.settled();
  for (const { status } of [page.connection, editor])
    expect(status.get().error).toMatchObject({ code: 'LOAD_FAILED', cause });
  expect(onError).toHaveBeenCalledOnce();
  await page.close();
});

it('makes ids without crypto.randomUUID', () => {
  vi.stubGlobal('crypto', { getRandomValues: crypto.getRandomValues.bind(crypto) });
  expect(newId()).toMatch(/^[0-9a-f]{32}$/);
});
