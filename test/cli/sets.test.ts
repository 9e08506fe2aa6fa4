/** The commands read and write sets as lists. They run in this process. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { definitionChanges } from '../../cli/check/definition-changes.ts';
import { findingsIn } from '../../cli/check/stored-findings.ts';
import { Server } from '../../cli/client/server.ts';
import { command as exportCommand } from '../../cli/commands/export.ts';
import { command as importCommand } from '../../cli/commands/import.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import { collection, type FieldDefinition, list, setOf, string } from '../../definitions/language.ts';
import { buildSchema } from '../../schema/schema.ts';
import { openServer, type TestServer } from '../servers/tideline.ts';
import { runCommand } from './start-script.ts';

const definitions = `
import { collection, defineCollections, int, list, map, reference, setOf, string } from 'tideline';
const fields = { labels: setOf(string()), plan: map({ sprints: setOf(int()) }), parts: setOf(reference('issues')) };
export default defineCollections({
  issues: collection('Issue', fields),
  copies: collection('Copy', fields),
  notes: collection('Note', { tags: list(string()) }),
});`;

let server: TestServer;
let folder: string;
let url: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'tideline-sets-'));
  const COLLECTIONS = join(folder, 'collections.ts');
  await writeFile(COLLECTIONS, definitions);
  server = await openServer({ COLLECTIONS });
  url = `${server.url}/graphql`;
});
afterAll(async () => {
  await server[Symbol.asyncDispose]();
  await rm(folder, { recursive: true });
});

async function imported(collection: string, name: string, text: string, ...flags: readonly string[]): Promise<void> {
  await writeFile(join(folder, name), text);
  const run = await runCommand(importCommand, collection, join(folder, name), '--url', url, ...flags);
  expect(run).toMatchObject({ code: 0 });
}

async function exported(collection: string, format: string): Promise<string> {
  await runCommand(exportCommand, collection, '--output', folder, '--format', format, '--url', url);
  return readFile(join(folder, `${collection}.${format}`), 'utf8');
}

it('import and export carry sets as lists, in JSON and in CSV', async () => {
  await imported('issues', 'in.csv', '_id,labels,plan.sprints,parts\na,ux|bug|ux,10|9,7\nb,[],,\n', '--items', '|');
  const lines = await exported('issues', 'ndjson');
  const documents = [
    { _id: 'a', labels: ['bug', 'ux'], plan: { sprints: [9, 10] }, parts: ['7'] },
    { _id: 'b', labels: [] },
  ];
  const parsed = (text: string) =>
    text
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line));
  expect(parsed(lines)).toEqual(documents);

  for (const format of ['ndjson', 'csv']) {
    await imported('copies', 'former.ndjson', '{"_id":"a","labels":["former"]}\n{"_id":"b","labels":["former"]}');
    await imported('copies', `back.${format}`, await exported('issues', format));
    expect(parsed(await exported('copies', 'ndjson'))).toEqual(documents);
  }
});

it('check tells what a change between list and set means, and counts the lists that will read otherwise', async () => {
  const notes = (tags: FieldDefinition) => checkDefinitions({ notes: collection('Note', { tags }) });
  const [asList, asSet] = [notes(list(string())), notes(setOf(string({ maxLength: 5 })))];
  expect(definitionChanges(buildSchema(asList), buildSchema(asSet))).toMatchObject([
    { effect: 'twoSteps', field: 'tags', what: 'was a list, and is a set' },
  ]);
  expect(definitionChanges(buildSchema(asSet), buildSchema(asList))).toMatchObject([
    { effect: 'twoSteps', field: 'tags', what: 'was a set of String, and is [String!]' },
  ]);

  await imported('notes', 'notes.ndjson', '{"tags":["a","b"]}\n{"tags":["b","a"]}\n{"tags":["a","a"]}');
  const stopped = new AbortController().signal;
  const client = new Server({ url, bearer: undefined, stopped });
  const findings = await Promise.all(
    asSet.collections.map((definition) => findingsIn(client, definition, [], stopped)),
  );
  expect(findings.flat()).toMatchObject([{ field: 'tags', documents: 2, what: expect.stringContaining('duplicates') }]);
});
