/** What `npx tideline check` says about the option `api`, and about the input of a creation. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { genericChanges } from '../../../cli/check/api-changes.ts';
import { definitionChanges } from '../../../cli/check/definition-changes.ts';
import { withOptionChanges } from '../../../cli/check/option-changes.ts';
import { command } from '../../../cli/commands/check.ts';
import { checkDefinitions } from '../../../definitions/check.ts';
import * as t from '../../../definitions/language.ts';
import { shownDefinition } from '../../../definitions/shown.ts';
import { buildSchema } from '../../../schema/schema.ts';
import { runCommand } from '../../cli/start-script.ts';
import { openServer } from '../../servers/tideline.ts';

const jobs = (options: t.SiteOptions = {}, more: t.CollectionOptions = {}) =>
  buildSchema(
    checkDefinitions(
      t.defineCollections(
        { jobs: t.collection('Job', { title: t.string({ required: true }) }, Object(more)) },
        Object(options),
      ),
    ),
  );

const extend: t.SiteOptions['extend'] = (builder) => {
  builder.mutationField('createJob', (t) => t.string({ resolve: () => '' }));
};

it.each([
  ['additive title becomes non-null', jobs({ api: { nonNull: false } }), jobs()],
  ['twoSteps title was non-null, and may be null', jobs(), jobs({ api: { nonNull: false } })],
  ['twoSteps generic is off, and users lose the generic fields', jobs({ api: { generic: true } }), jobs()],
  ['wider generic is on, and users get the generic fields', jobs(), jobs({ api: { generic: true } })],
  ['twoSteps title becomes non-null in the input of a creation', jobs({}, { migrate: () => undefined }), jobs()],
  ['twoSteps createJob is removed', jobs({ extend }), jobs()],
])('reports: %s', (said, before, after) => {
  const changes = [...definitionChanges(before, after), ...genericChanges(before, after)];

  expect(changes.map(({ effect, field, what }) => `${effect} ${field} ${what}`)).toEqual([said]);
});

it('D12: fails if a field that becomes non-null would take documents out of their lists, which a default prevents', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'tideline-check-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  onTestFinished(() => void vi.unstubAllEnvs());
  async function file(name: string, more: string): Promise<string> {
    const path = join(folder, `${name}.ts`);
    const source = `{ jobs: t.collection('Job', { title: t.string(), ${more} }) }, { api: { generic: false, nonNull: true } }`;
    await writeFile(path, `import * as t from 'tideline'; export default t.defineCollections(${source});`);
    return path;
  }
  await using server = await openServer({ COLLECTIONS: await file('deployed', '') });
  await server.run('mutation { createJob(job: { title: "Pump" }) { __typename } }');

  vi.stubEnv('COLLECTIONS', await file('changed', 'isDone: t.boolean({ required: true })'));
  const { code, stdout } = await runCommand(command, '--url', server.url);
  vi.stubEnv('COLLECTIONS', await file('filled', 'isDone: t.boolean({ required: true, default: false })'));
  const filled = await runCommand(command, '--url', server.url);
  vi.stubEnv('COLLECTIONS', await file('stamped', 'at: t.dateTime({ required: true, onCreate: t.now })'));
  const stamped = await runCommand(command, '--url', server.url);

  expect(stdout).toContain(
    'jobs.isDone is new and required, and has no default; documents without a value, which clients do not see: 1.',
  );
  expect(stdout).toContain('give the field that default');
  expect(stdout).not.toContain('generic');
  expect(code).toBe(1);
  expect(filled).toMatchObject({ code: 0, stdout: expect.stringContaining('jobs.isDone is new.') });
  expect(stamped).toMatchObject({
    code: 1,
    stdout: expect.stringContaining('jobs.at is new; documents without a value'),
  });
});

it.each([
  [{ required: true, default: 3 }, []],
  [{ required: true, default: 4 }, ['has another default: documents that store no value read 4 instead of 3']],
  [{ required: true }, ['loses its default: documents that store no value become incomplete']],
  [{ default: 3 }, ['is optional: documents that store no value read null instead of 3']],
])('D14: says what older documents read when a required field becomes %o', (options, expected) => {
  const release = (rank: t.FieldDefinition) =>
    checkDefinitions(t.defineCollections({ jobs: t.collection('Job', { rank }) }, { api: { nonNull: true } }));
  const before = release(t.int({ required: true, default: 3 }));
  const deployed = new Map(before.collections.map((one) => [one.name, shownDefinition(one, before)]));

  const changes = withOptionChanges([], deployed, release(t.int(options)));

  const remedy = 'to keep what they read, run before the deploy: npx tideline migrate jobs --defaults';
  const notes = changes.filter(({ what }) => !what.startsWith('is required, and has no default'));
  expect(notes.map(({ what }) => what)).toEqual(expected.map((what) => `${what}; ${remedy}`));
});
