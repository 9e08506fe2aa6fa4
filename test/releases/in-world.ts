/** The server and the client of release 0697735b, from this clone's history, for the world. */
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { build } from 'esbuild';
import type * as language from '../../definitions/language.ts';
import type { ClientBundle } from '../world/device.ts';
import { bundle } from '../world/platform/bundles.ts';
import type { Program } from '../world/program.ts';
import { unpackRelease } from './running.ts';

export interface Release extends AsyncDisposable {
  readonly program: Program;
  readonly language: typeof language;
  readonly client: ClientBundle;
}

/** The release cannot yet take its store, blobs and heap from its caller. Nothing else of its source is changed. */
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

export async function loadRelease(): Promise<Release> {
  const folder = await unpackRelease('0697735b');
  for (const [file, former, replacement] of seams) {
    const text = await readFile(join(folder, file), 'utf8');
    await writeFile(join(folder, file), text.replace(former, replacement));
  }
  const outfile = join(folder, 'dist/server.mjs');
  await build({
    stdin: { contents: entry, resolveDir: folder },
    outfile,
    bundle: true,
    packages: 'external',
    platform: 'node',
    format: 'esm',
    target: 'node20',
  });
  const program = await import(outfile);
  return {
    program,
    language: program.language,
    client: await bundle(join(folder, 'clients/client/client.ts')),
    [Symbol.asyncDispose]: () => rm(folder, { recursive: true }),
  };
}
