/** `tideline import` and `tideline export` with the options of writes, at open servers. They run in this process. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { command as exportCommand } from '../../cli/commands/export.ts';
import { command as importCommand } from '../../cli/commands/import.ts';
import { runCommand } from '../cli/start-script.ts';
import { temporaryFolder } from '../replica/replicas.ts';
import { openServer } from '../servers/tideline.ts';

const definitions = `
import { claim, collection, dateTime, defineCollections, id, now, reference, sequence, setOf, string } from 'tideline';
export default defineCollections({
  tasks: collection('Task', {
    team: string(),
    number: sequence({ per: 'team' }),
    code: string({ unique: true }),
    parent: reference('tasks', { mustExist: true }),
    labels: setOf(string()),
    author: id({ onCreate: claim('sub') }),
    updatedAt: dateTime({ onWrite: now }),
  }, { strict: true }),
});`;

async function openTasks() {
  const folder = await temporaryFolder();
  const COLLECTIONS = join(folder.path, 'collections.ts');
  await writeFile(COLLECTIONS, definitions);
  const server = await openServer({ COLLECTIONS });
  const url = ['--url', `${server.url}/graphql`];
  return {
    server,
    async imported(format: string, text: string) {
      const file = join(folder.path, `in.${format}`);
      await writeFile(file, text);
      return runCommand(importCommand, 'tasks', file, ...url);
    },
    async exported(format: string) {
      await runCommand(exportCommand, 'tasks', '--output', folder.path, '--format', format, ...url);
      return readFile(join(folder.path, `tasks.${format}`), 'utf8');
    },
    async [Symbol.asyncDispose]() {
      await server[Symbol.asyncDispose]();
      await folder[Symbol.asyncDispose]();
    },
  };
}

const linesOf = (...documents: readonly object[]) => documents.map((one) => JSON.stringify(one)).join('\n');
const all = '{ tasks(orderBy: { number: ASC }) { nodes { _id number code parentId labels author updatedAt } } }';

it.each(['ndjson', 'csv'])('an export as %s brings numbers, authors and times to another site', async (format) => {
  await using first = await openTasks();
  await using second = await openTasks();
  const given = {
    _id: 'a',
    number: 7,
    code: 'x',
    labels: ['ux'],
    author: 'ann',
    updatedAt: '2020-01-01T00:00:00.000Z',
  };
  await first.imported('ndjson', linesOf({ ...given, team: 'red', parent: 'b' }, { _id: 'b', team: 'red' }));

  expect(await second.imported(format, await first.exported(format))).toMatchObject({ code: 0 });

  const tasks = await first.server.run(all);
  expect(tasks).toMatchObject({ tasks: { nodes: [given, { number: 8 }] } });
  expect(await second.server.run(all)).toEqual(tasks);
  const next = await second.server.run('mutation { upsertTask(task: { team: "red" }) { task { number } } }');
  expect(next).toEqual({ upsertTask: { task: { number: 9 } } });
});

it('an import rejects each document that mustExist, unique or strict refuses, and numbers the others', async () => {
  await using site = await openTasks();
  const documents = [{ code: 'x' }, { parent: 'nowhere' }, { code: 'x' }, { lables: [] }, { parent: '0' }];

  const run = await site.imported(
    'ndjson',
    linesOf(...documents.map((one, at) => ({ _id: `${at}`, team: 't', ...one }))),
  );

  expect(run.stderr.match(/line \d, _id \d: \w+/g)?.sort()).toEqual([
    'line 2, _id 1: DOCUMENT_NOT_FOUND',
    'line 3, _id 2: NOT_UNIQUE',
    'line 4, _id 3: BAD_USER_INPUT',
  ]);
  const nodes = [
    { _id: '0', number: 1 },
    { _id: '4', number: 2 },
  ];
  expect(await site.server.run(all)).toMatchObject({ tasks: { nodes } });
});
