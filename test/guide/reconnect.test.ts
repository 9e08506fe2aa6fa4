/**
 * The clients of docs/clients outlast an absence of their server. With its default options, graphql-ws would give up.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'vitest';
import { freePort } from '../servers/free-port.ts';
import { openServer, startServer } from '../servers/tideline.ts';
import { blockOf, withAddress } from './pages.ts';
import { startProgram } from './running-page.ts';

const visit = (id: string) =>
  `mutation { upsertCountry(country: { _id: "${id}", cca3: "${id}" }) { country { _id } } updateCountry(id: "${id}", increment: { visits: 1 }) { country { visits } } }`;

it.concurrent('a client with the options from the guide resumes from its last event after its server was away', {
  timeout: 90_000,
}, async ({ expect }) => {
  const folder = await mkdtemp(join(tmpdir(), 'tideline-reconnect-'));
  const environment = { PORT: String(await freePort()), DATA_DIR: join(folder, 'data') };
  const before = await startServer(environment);
  const program = withAddress(blockOf('docs/clients/graphql-ws.md', 'ts', 'watch').text, before.url);
  {
    await using client = await startProgram('ts', program, folder);
    await client.said('all: \n');
    await before.kill();
    // The client waits for some seconds between its attempts.
    const attempts = () => client.lastWords.split('connecting again').length - 1;
    await expect.poll(attempts, { timeout: 40_000 }).toBeGreaterThanOrEqual(3);
    await using after = await openServer(environment);
    await after.run(visit('ISL'));
    await client.said('changed: ISL\n');
    expect(client.lastWords.match(/^all:/gm)).toHaveLength(1);
  }
  await rm(folder, { recursive: true });
});

it.concurrent('the lists of the pages of other clients live on after their server was away', {
  timeout: 90_000,
}, async ({ expect }) => {
  const folder = await mkdtemp(join(tmpdir(), 'tideline-reconnect-'));
  const environment = { PORT: String(await freePort()), DATA_DIR: join(folder, 'data') };
  const before = await startServer(environment);
  await before.run(visit('ISL'));
  const clients = await Promise.all(
    ['apollo', 'graphql-request', 'graphql-sse', 'urql'].map(async (name) => {
      const program = withAddress(blockOf(`docs/clients/${name}.md`, 'ts', 'watch').text, before.url);
      return startProgram('ts', program, await mkdtemp(join(folder, name)));
    }),
  );
  const allShow = (list: string) => Promise.all(clients.map((client) => client.said(`visited: ${list}\n`)));
  try {
    await expect
      .poll(() => before.run('{ country(id: "ISL") { visits } }'), { timeout: 30_000 })
      .toEqual({ country: { visits: 1 + clients.length } });
    // By the time of this event, each program has the answer to its own write.
    await before.run(visit('NOR'));
    await allShow('ISL,NOR');
    await before.kill();
    await using after = await openServer(environment);
    await after.run(visit('SWE'));
    await allShow('ISL,NOR,SWE');
  } finally {
    await Promise.all(clients.map((client) => client.end('SIGKILL')));
  }
  await rm(folder, { recursive: true });
});
