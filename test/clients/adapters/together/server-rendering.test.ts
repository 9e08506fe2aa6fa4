/** `tideline/react` where there is no browser. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { createElement } from 'react';
import { renderToString } from 'react-dom/server';
import { expect, it, vi } from 'vitest';
import { statusOf } from '../../../../clients/connection/status.ts';
import { Connection } from '../../../../clients/presence/presence.ts';
import { usePresence, useSyncStatus } from '../../../../clients/react/react.ts';
import { root } from '../../../tidy/source-files.ts';

function Page({ connection }: { readonly connection: Connection }) {
  const { members } = usePresence(connection, { collection: 'issues', id: 'i' }, { name: 'Ann' });
  return `${members.length} viewers, ${useSyncStatus(connection).waiting} waiting`;
}

it('a server renders the state before anything is known, and asks nobody', () => {
  const [url, accessToken] = [vi.fn(() => '/graphql'), vi.fn(() => undefined)];
  const connection = new Connection({ url, accessToken });
  statusOf(connection).set({ waiting: 3 });

  expect(renderToString(createElement(Page, { connection }))).toBe('0 viewers, 0 waiting');
  expect([url.mock.calls, accessToken.mock.calls]).toEqual([[], []]);
});

it.each([
  ['presence', ['graphql-ws/client']],
  ['react', ['react']],
  ['yjs', ['graphql-ws/client', 'idb', 'y-protocols/awareness', 'yjs']],
])('tideline/%s needs no packages but %j', async (entry, packages) => {
  const bundler = join(root, 'node_modules/esbuild/bin/esbuild');
  const options = [join(root, `clients/${entry}/${entry}.ts`), '--bundle', '--format=esm', '--packages=external'];
  const { stdout } = await promisify(execFile)(bundler, options);
  const imported = new Set([...stdout.matchAll(/^(?:import .*|\}) from "(.+)";$/gm)].map(([, name]) => name));
  expect([...imported].sort()).toEqual(packages);
});
