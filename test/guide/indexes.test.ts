/** Sends each filter of the table in docs/guide/filters.md, and reads in the metrics how the server served it. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { EmbeddedServer } from '../servers/tideline.ts';
import { eventually } from '../servers/wait.ts';
import { blockOf, blocksOf, readPage } from './pages.ts';
import { RunningPage } from './running-page.ts';

/** The page that defines the table's collection. */
const page = 'docs/guide/indexes.md';
const table = readPage('docs/guide/filters.md');
const rows = [...table.matchAll(/^\| `(\{.*\})` +\| (index|scan) +\|/gm)].map(([, where, way]) => ({
  where,
  way,
}));

const running = new RunningPage();
let server: EmbeddedServer;
beforeAll(async () => {
  server = await running.open(blockOf(page, 'ts', 'collections').text);
  for (const { language, text } of blocksOf(page)) if (language === 'graphql') await server.run(text);
  await eventually('the indexes are built', async () => (await metric('unindexed_documents')) === 0);
});
afterAll(() => running[Symbol.asyncDispose]());

async function metric(name: string): Promise<number> {
  const text = await (await fetch(`${server.url}/metrics`)).text();
  return Number(new RegExp(`^tideline_${name} (\\d+)$`, 'm').exec(text)?.[1]);
}

it('the table has filters of both kinds', () => {
  expect(new Set(rows.map(({ way }) => way))).toEqual(new Set(['index', 'scan']));
});

it.each(rows)('$where is served by $way', async ({ where, way }) => {
  const before = await metric('queries_by_scan_total');
  await server.run(`{ ticketsAggregate(where: ${where}) { groups { count } } }`);
  expect((await metric('queries_by_scan_total')) - before).toBe(way === 'scan' ? 1 : 0);
});
