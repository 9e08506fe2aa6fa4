/** A plugin with its own copy of graphql sees no types in the schema, and so guards none. */
import { mkdir, realpath, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import { startFaults } from '../../../cli/check/start-faults.ts';
import { temporaryFolder } from '../../replica/replicas.ts';
import { openSite } from './site.ts';

/** Loads one file of a package's private copy, which stays loaded. @returns the folder of that copy */
async function loadOtherGraphql(app: string, name: string, file: string): Promise<string> {
  const copy = join(await realpath(app), 'node_modules', name, 'node_modules/graphql');
  await mkdir(dirname(join(copy, file)), { recursive: true });
  await writeFile(join(copy, file), file.endsWith('.mjs') ? 'export function f() {}' : 'exports.f = () => {};');
  await import(join(copy, file));
  return copy;
}

async function faultsOfCheck(app: string, plugins: string): Promise<readonly string[]> {
  const source = `import { collection, defineCollections, string } from 'tideline';
    export default defineCollections({ notes: collection('Note', { text: string() }) }, { plugins: ${plugins} });`;
  await writeFile(join(app, 'collections.ts'), source);
  return (await startFaults({}, app, () => {})).faults;
}

it('a server with plugins starts only while no other copy of graphql can read its schema', async () => {
  await using app = await temporaryFolder();
  const onlyParser = await loadOtherGraphql(app.path, 'formatter', 'language/parser.js');
  await using _started = await openSite([{}]);

  const ofCommonJs = await loadOtherGraphql(app.path, 'shield', 'type/definition.js');
  const ofModules = await loadOtherGraphql(app.path, 'scopes', 'type/definition.mjs');

  const refusal = await openSite([{}]).catch((error: unknown) => error);
  expect(refusal).toMatchObject({ name: 'DefinitionError' });
  for (const part of [ofCommonJs, ofModules, '"overrides": { "graphql": "$graphql" }'])
    expect(String(refusal)).toContain(part);
  expect(String(refusal)).not.toContain(onlyParser);
  await using _withoutPlugins = await openSite([]);
  expect(await faultsOfCheck(app.path, '[{}]')).toEqual([expect.stringContaining(ofModules)]);
  expect(await faultsOfCheck(app.path, '[]')).toEqual([]);
});
