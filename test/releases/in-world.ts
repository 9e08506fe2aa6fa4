/** The server and the client of a release, from this clone's history, for the world. */
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { build } from 'esbuild';
import type * as language from '../../definitions/language.ts';
import type { ClientBundle } from '../world/device.ts';
import { bundle } from '../world/platform/bundles.ts';
import type { Program } from '../world/program.ts';
import { unpackRelease } from './running.ts';

/** The releases that have a device client: 0.2.0, 0.3.0 and 0.4.0. */
export const deviceReleases = ['0697735b', '9fcc75e0', 'c20064ec'] as const;

export type DeviceRelease = (typeof deviceReleases)[number];

export interface Release extends AsyncDisposable {
  /** Its source, from which a test can bundle further entries. */
  readonly folder: string;
  readonly program: Program;
  readonly language: typeof language;
  readonly client: ClientBundle;
}

/** Release 0.2.0 cannot take its store, blobs and heap from its caller. Nothing else of its source is changed. */
const seams = [
  ['server/tideline.ts', 'environment }: System', 'environment, openStore }: System'],
  ['server/tideline.ts', 'openStoreWithBuckets(configuration, options, closers)', 'openStore(options)'],
  ['server/tideline.ts', 'new HeapWatch()', 'system.heap'],
  ['server/attachments.ts', 'await openBlobStore(configuration, timers.now(), logger, closers)', 'parts.system.blobs'],
] as const;

const entry = `
  export * as language from './definitions/language.ts';
  export { checkDefinitions } from './definitions/check.ts';
  export { readableFormats } from './replica/log/formats.ts';
  export { openReplica } from './replica/running/running-replica.ts';
  export { readConfiguration } from './server/config/configuration.ts';
  export { openTideline } from './server/tideline.ts';`;

/** Later releases import some modules at their first use, which takes real time. Their own world loads these first. */
const entryWithLateModules = `export * from './test/world/program.ts'; ${entry}`;

async function addSeams(folder: string): Promise<void> {
  for (const [file, former, replacement] of seams) {
    const text = await readFile(join(folder, file), 'utf8');
    await writeFile(join(folder, file), text.replace(former, replacement));
  }
}

export async function loadRelease(commit: DeviceRelease = '0697735b'): Promise<Release> {
  const folder = await unpackRelease(commit);
  const knowsWorld = commit !== '0697735b';
  if (!knowsWorld) await addSeams(folder);
  const outfile = join(folder, 'dist/server.mjs');
  await build({
    stdin: { contents: knowsWorld ? entryWithLateModules : entry, resolveDir: folder },
    outfile,
    bundle: true,
    packages: 'external',
    platform: 'node',
    format: 'esm',
    target: 'node26',
  });
  const program = await import(outfile);
  return {
    folder,
    program,
    language: program.language,
    client: await bundle(join(folder, 'clients/client/client.ts')),
    [Symbol.asyncDispose]: () => rm(folder, { recursive: true }),
  };
}
