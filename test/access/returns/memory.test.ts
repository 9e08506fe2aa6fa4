/** What the server holds for a live device, by the objects that a collection of garbage leaves. */
import { createClient } from 'graphql-ws';
import { afterEach, expect, it, vi } from 'vitest';
import { WebSocket } from 'ws';
import { modeDocument } from '../../../common/sync-documents.ts';
import { SyncSource } from '../../../resolvers/sync/sync-source.ts';
import { Runner } from '../../../server/execution/runner.ts';
import { embeddedSettings } from '../../clients/device/deploys/embedded.ts';
import { addTeam } from '../../clients/device/deploys/releases.ts';
import { isCollected } from '../../collected.ts';
import { temporaryFolder } from '../../replica/replicas.ts';
import { bearer, tokenOf } from '../../server/identity/tokens.ts';
import { there } from '../../servers/there.ts';
import { openServer } from '../../servers/tideline.ts';

afterEach(() => void vi.restoreAllMocks());

const where = { $each: { path: ['teamId', 'eq'], values: ['north'] } };
const scopes = [{ key: 'tasks', collection: 'tasks', where, orderBy: [{ title: 'ASC' }], first: 10 }];

/** Runs a request to its first whole version. The spies forget their calls, which would keep everything alive. */
async function objectsOf(events: AsyncIterator<{ readonly data?: { readonly sync: { hasMore: boolean } } | null }>) {
  const opened = vi.spyOn(Runner.prototype, 'openSource');
  const added = vi.spyOn(SyncSource.prototype, 'add');
  while ((await events.next()).value.data.sync.hasMore);
  const [, request] = there(opened.mock.calls[0], 'request');
  const [{ plan }] = there(added.mock.calls[0], 'scope');
  opened.mockRestore();
  added.mockRestore();
  const weak = (value: unknown) => new WeakRef(there(value instanceof Object ? value : undefined, 'object'));
  return { scopes: weak(request.variables?.scopes), profile: weak(request.profile), plan: weak(plan) };
}

it('a live sync holds its plans, but neither its request nor its profile', async () => {
  await using folder = await temporaryFolder();
  await using server = await openServer(await embeddedSettings(folder.path));
  await addTeam(server, 'north', 'ann');
  const connectionParams = bearer(await tokenOf({ sub: 'ann' }));
  const socket = createClient({ url: server.socketUrl, webSocketImpl: WebSocket, connectionParams });

  const held = await objectsOf(socket.iterate({ query: modeDocument, variables: { mode: 'LOAD_LIVE', scopes } }));

  expect(await isCollected(held.scopes)).toBe(true);
  expect(held.profile.deref()).toBeUndefined();
  expect(held.plan.deref()).toBeDefined();
  await socket.dispose();
  await expect.poll(() => isCollected(held.plan), { timeout: 30_000 }).toBe(true);
});
