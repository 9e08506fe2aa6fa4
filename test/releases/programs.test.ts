/** Programs keep working: this code offers all that the last release offered, except what the upgrade steps name. */
import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Command } from 'commander';
import { BreakingChangeType, findSchemaChanges, buildSchema as schemaFromText } from 'graphql';
import { expect, it } from 'vitest';
import { loadDefinitions } from '../../definitions/load.ts';
import { buildSchema } from '../../schema/schema.ts';
import { temporaryFolder } from '../replica/replicas.ts';
import { startRedis } from '../servers/redis.ts';
import { openServer } from '../servers/tideline.ts';
import { root } from '../tidy/source-files.ts';
import { lastRelease, pathOf, readMembers, readSchemas } from './fixtures.ts';
import { ExportedTypes } from './members.ts';
import { surfaceOfCommand, surfaceOfFiles, surfaceOfServer } from './surface.ts';

/** Each of these that a manual has shown has its upgrade step. */
const removed = [
  /\.\/client\/lazy /,
  / ifRemoved updateMany$/,
  // The members of tideline/replica, which is unstable.
  /^\.\/replica /,
  // An inner part of the connection, which no manual has shown.
  / Connection bulkParts users userIn$/,
];

const isKept = (line: string) => !removed.some((pattern) => pattern.test(line));

it('Commands, flags, scripts, exports, settings, errors, routes and metrics are still there', async () => {
  const offered = readFileSync(pathOf(lastRelease, 'surface.txt'), 'utf8').trim().split(/\r?\n/);
  await using redis = await startRedis({ appendOnly: false });
  await using server = await openServer({ REDIS_URL: redis.url });
  const present = [...surfaceOfFiles(root), ...(await surfaceOfServer(server.url))];
  for (const name of offered.flatMap((line) => /^command (.+)/.exec(line)?.[1] ?? [])) {
    const { command }: { readonly command: Command } = await import(join(root, 'cli/commands', `${name}.ts`));
    present.push(...surfaceOfCommand(name, command.helpInformation()));
  }

  expect(offered.filter((line) => isKept(line) && !present.includes(line))).toEqual([]);
});

/** Relay overwrote documents by these ids. Their values are the same, so only generated types change. */
const retypedId = /\b(?:UndoSkip|UndoSample|LiveMove)\.id changed type from ID! to String!/;

it('The schema for the same definitions has no breaking change', async () => {
  await using folder = await temporaryFolder();
  for (const [index, { definitions, sdl }] of readSchemas().entries()) {
    const file = join(folder.path, `${index}.ts`);
    await writeFile(file, definitions);

    const changes = findSchemaChanges(schemaFromText(sdl), buildSchema(await loadDefinitions(file)));

    expect(
      changes.filter(({ type, description }) => type in BreakingChangeType && !retypedId.test(description)),
    ).toEqual([]);
  }
});

it('The exported types still have their members', () => {
  const offered = readMembers();
  using types = new ExportedTypes(root);

  expect(offered).toContain('./replica Replica status');
  expect(types.has('./replica Replica status unheardOf')).toBe(false);
  expect(offered.filter((path) => isKept(path) && !types.has(path))).toEqual([]);
});
