/** Turns modules into functions of their globals, so that each page has its own modules, timers and network. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { compileFunction } from 'node:vm';
import { type BuildOptions, build, type Plugin } from 'esbuild';
import { root } from '../../tidy/source-files.ts';

export type Bundle<Exports> = (globals: Record<string, unknown>) => Exports;

/** A deliberate fault, which the simulation must notice. */
export type Mutation = readonly [file: string, right: string, wrong: string];

const mutating = ([file, right, wrong]: Mutation): Plugin => ({
  name: 'mutation',
  setup: ({ onLoad }) =>
    onLoad({ filter: new RegExp(`${file}$`) }, async ({ path }) => {
      const text = await readFile(path, 'utf8');
      if (!text.includes(right)) throw new Error(`${file} no longer has "${right}": update the mutation`);
      return { contents: text.replace(right, wrong), loader: 'ts' };
    }),
});

/** @param entry a package, or a path from the repository's root */
export async function bundle<Exports>(
  entry: string,
  mutation?: Mutation,
  options: Pick<BuildOptions, 'alias' | 'define' | 'absWorkingDir'> = {},
): Promise<Bundle<Exports>> {
  const { outputFiles } = await build({
    stdin: { contents: `export * from ${JSON.stringify(entry)}`, resolveDir: root },
    nodePaths: [join(root, 'test/clients/node_modules')],
    bundle: true,
    globalName: 'exported',
    define: { 'process.env.NODE_ENV': '"production"' },
    write: false,
    plugins: mutation ? [mutating(mutation)] : [],
    ...options,
  });
  const code = `${outputFiles[0]?.text}; return exported`;
  // Test files that share a worker share a bundle, and may give it different globals.
  const functionsByNames = new Map<string, ReturnType<typeof compileFunction>>();
  return (globals) => {
    const self = { Promise, Array, Object, Map, Set, Uint8Array, ArrayBuffer, ...globals };
    const all = { ...globals, globalThis: self, self, window: self, global: undefined, process: undefined };
    const names = Object.keys(all);
    const run = functionsByNames.get(names.join()) ?? compileFunction(code, names, { filename: 'bundle' });
    functionsByNames.set(names.join(), run);
    return run(...Object.values(all));
  };
}
