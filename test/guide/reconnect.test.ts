/**
 * The clients of docs/clients/plain.md outlast an absence of their server. With its default options, graphql-ws would
 * give up.
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'vitest';
import { freePort } from '../servers/free-port.ts';
import { openServer, startServer } from '../servers/tideline.ts';
import { blockOf, blocksOf, withAddress } from './pages.ts';
import { startProgram } from './running-page.ts';

const page = 'docs/clients/plain.md';

/** The page's first program that imports from this package. */
function programWith(name: string): string {
  const block = blocksOf(page).find(({ tag, text }) => tag === 'watch' && text.includes(`from '${name}'`));
  if (block === undefined) throw new Error(`${page} has no program with ${name}`);
  return block.text;
}

async function environmentIn(folder: string) {
  const COLLECTIONS = join(folder, 'collections.ts');
  await writeFile(COLLECTIONS, blockOf(page, 'ts', 'collections').text);
  return { COLLECTIONS, PORT: String(await freePort()), DATA_DIR: join(folder, 'data') };
}

const add = (text: string) => `mutation { createNote(note: { text: "${text}" }) { note { _id } } }`;

it.concurrent('a client with the options from the guide resumes from its last event after its server was away', {
  timeout: 90_000,
}, async ({ expect }) => {
  const folder = await mkdtemp(join(tmpdir(), 'tideline-reconnect-'));
  const environment = await environmentIn(folder);
  const before = await startServer(environment);
  {
    await using client = await startProgram('ts', withAddress(programWith('graphql-ws'), before.url), folder);
    await client.said('all: \n');
    await before.kill();
    // The client waits for some seconds between its attempts.
    const attempts = () => client.lastWords.split('connecting again').length - 1;
    await expect.poll(attempts, { timeout: 40_000 }).toBeGreaterThanOrEqual(3);
    await using after = await openServer(environment);
    await after.run(add('After'));
    await client.said('changed: After\n');
    expect(client.lastWords.match(/^all:/gm)).toHaveLength(1);
  }
  await rm(folder, { recursive: true });
});

it.concurrent('the list of graphql-sse lives on after its server was away', {
  timeout: 90_000,
}, async ({ expect }) => {
  const folder = await mkdtemp(join(tmpdir(), 'tideline-reconnect-'));
  const environment = await environmentIn(folder);
  const before = await startServer(environment);
  {
    await using client = await startProgram('ts', withAddress(programWith('graphql-sse'), before.url), folder);
    const shows = (text: string) => client.said(`"text":"${text}"`);
    // The program writes this note, and subscribes once it has the answer.
    await shows('Hello');
    await before.run(add('Before'));
    await shows('Before');
    await before.kill();
    await using after = await openServer(environment);
    await after.run(add('After'));
    await shows('After');
    const list = client.lastWords.split('\n').find((line) => line.includes('"After"')) ?? '';
    expect(list.match(/(?<="text":")\w+/g)?.sort()).toEqual(['After', 'Before', 'Hello']);
  }
  await rm(folder, { recursive: true });
});
