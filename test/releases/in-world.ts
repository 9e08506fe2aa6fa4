/** The server and the client of the previous release, from this clone's history, for the world. */
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { build } from 'esbuild';
import { LogReplacedError, LogUnavailableError } from '../../common/errors.ts';
import type * as language from '../../definitions/language.ts';
import type { ClientBundle } from '../world/device.ts';
import { bundle } from '../world/platform/bundles.ts';
import type { Program } from '../world/program.ts';
import { unpackRelease } from './running.ts';

/** The only release whose servers and clients run beside today's: 0.4.0. */
export const previousRelease = 'c20064ec';

export interface Release extends AsyncDisposable {
  readonly program: Program;
  readonly language: typeof language;
  readonly client: ClientBundle;
}

/** The server imports some modules at their first use, which takes real time. Its own world loads these first. */
const entry = `
  export * from './test/world/program.ts';
  export * as language from './definitions/language.ts';
  export { LogReplacedError, LogUnavailableError } from './common/errors.ts';
  export { checkDefinitions } from './definitions/check.ts';
  export { readableFormats } from './replica/log/formats.ts';
  export { openReplica } from './replica/running/running-replica.ts';
  export { readConfiguration } from './server/config/configuration.ts';
  export { openTideline } from './server/tideline.ts';`;

/** The world's Redis throws today's errors, which the release must take for its own. */
function alsoAccept(released: { readonly prototype: object }, present: abstract new (...given: never) => Error): void {
  const value = (error: object) =>
    error instanceof present || Object.prototype.isPrototypeOf.call(released.prototype, error);
  Object.defineProperty(released, Symbol.hasInstance, { value });
}

export async function loadRelease(): Promise<Release> {
  const folder = await unpackRelease(previousRelease);
  const outfile = join(folder, 'dist/server.mjs');
  await build({
    stdin: { contents: entry, resolveDir: folder },
    outfile,
    bundle: true,
    packages: 'external',
    platform: 'node',
    format: 'esm',
    target: 'node26',
  });
  // Vitest leaves a file in node_modules to Node. It would give the server itself today's copy of graphql.
  const loader = join(folder, 'dist/node_modules/server.mjs');
  await mkdir(dirname(loader));
  await writeFile(loader, "export * from '../server.mjs';");
  const program = await import(loader);
  alsoAccept(program.LogReplacedError, LogReplacedError);
  alsoAccept(program.LogUnavailableError, LogUnavailableError);
  return {
    program,
    language: program.language,
    client: await bundle(join(folder, 'clients/client/client.ts')),
    [Symbol.asyncDispose]: () => rm(folder, { recursive: true }),
  };
}
