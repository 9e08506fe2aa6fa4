/**
 * Joins the server's compiled modules into a few files: Node takes longer to find and link a module than to compile it.
 * All entries of the server share their chunks, so each module runs once. Nothing is minified, so stacks keep their
 * names. The modules that the clients import also stay as files, of which an application's bundler takes what it needs.
 */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join, relative, resolve, sep } from 'node:path';

// Nothing is imported: a server that is built already starts without the tools of the build.
const require = createRequire(import.meta.url);
const root = resolve(import.meta.dirname, '..');

/** An application, its clients and its server share their objects. So no chunk has these, or what they import. */
const sharedSources = ['definitions/language.ts', 'common/errors.ts'];

/**
 * Each of these is one chunk with all that it imports, except what an earlier one has. esbuild would make a chunk for
 * each set of commands that uses some of their modules, which are more than a hundred.
 */
const heads = [
  'cli/client/server.js',
  'server/inspection/release.js',
  'replica/store/library.js',
  'server/tideline.js',
];

/** The server uses a small part of its many modules, and shares none of its objects with an application. */
const containedPackage = 'zod';

/** Marks the import of a file that is in no chunk, until the place of the importing chunk is known. */
const mark = 'unbundled:';

const common = { bundle: true, splitting: true, platform: 'node', format: 'esm', metafile: true, write: false };
const bundle = (options) => require('esbuild').build({ ...common, logLevel: 'warning', ...options });
const withSlashes = (path) => path.replaceAll(sep, '/');
const compiledPathOf = (source) => source.replace(/\.ts$/, '.js');

/**
 * @param folder has the compiled server
 * @param clients the sources that the package's other build compiles
 * @param libraries the files in the folder that are bundles already
 * @returns the paths of all that the chunks contain
 */
export async function bundleServer(folder, clients, libraries) {
  const { shared, ofClients, ofTesting } = await importedBy(clients);
  const unbundled = new Set([...shared, ...libraries]);
  const entries = [...new Set([...publishedEntries(), ...ofTesting])].filter((path) => !unbundled.has(path));
  const options = { absWorkingDir: folder, outdir: '.', outbase: '.', allowOverwrite: true };
  const leavingOut = leaving(folder, unbundled);
  const graph = (await bundle({ ...options, entryPoints: entries, plugins: [leavingOut] })).metafile.inputs;
  const headOf = headsByModule(graph);
  const { outputFiles } = await bundle({
    ...options,
    // An entry within a chunk would divide it.
    entryPoints: entries.map((path) => ({
      in: headOf.has(path) ? `entry:${path}` : path,
      out: path.replace(/\.js$/, ''),
    })),
    chunkNames: 'chunks/[name]-[hash]',
    plugins: [inWholeChunks(folder, graph, headOf), leavingOut],
  });
  for (const path of Object.keys(graph)) if (!path.startsWith('..') && !ofClients.has(path)) rmSync(join(folder, path));
  for (const { path, text } of outputFiles) {
    const toFolder = withSlashes(relative(dirname(path), folder));
    mkdirSync(dirname(path), { recursive: true });
    // `npx tideline` runs the commands as programs.
    writeFileSync(path, text.replaceAll(`"${mark}`, `"${toFolder}/`), { mode: text.startsWith('#!') ? 0o755 : 0o644 });
  }
  return Object.keys(graph).map((path) => join(folder, path));
}

/** The files that applications import or start, by their paths in the build. */
function publishedEntries() {
  const { exports, bin } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  const named = [...Object.values(exports), ...Object.values(bin)];
  const paths = named.flatMap((path) => /^(?:\.\/)?dist\/(?!clients\/|testing\/)(.*)/.exec(path)?.[1] ?? []);
  return [...paths, 'server/main.js', 'scripts/main.js'];
}

/** @returns compiled paths. `ofTesting` has the modules of the server that testing/ imports itself */
async function importedBy(clients) {
  const graphOf = async (entryPoints) =>
    (await bundle({ absWorkingDir: root, entryPoints, outdir: 'unused', packages: 'external' })).metafile.inputs;
  const isTesting = (path) => withSlashes(path).startsWith('testing/');
  const shared = Object.keys(await graphOf(sharedSources)).map(compiledPathOf);
  const ofClients = new Set(Object.keys(await graphOf(clients.filter((path) => !isTesting(path)))).map(compiledPathOf));
  const ofTesting = Object.entries(await graphOf(clients.filter(isTesting)))
    .flatMap(([path, { imports }]) => (isTesting(path) ? imports : []))
    .filter(({ path, external }) => !external && !isTesting(path))
    .map(({ path }) => compiledPathOf(path));
  return { shared, ofClients, ofTesting: ofTesting.filter((path) => !ofClients.has(path)) };
}

/** Leaves out packages, and these files. */
const leaving = (folder, unbundled) => ({
  name: 'leaving',
  setup(build) {
    build.onResolve({ filter: /./ }, ({ path, resolveDir, kind }) => {
      if (kind === 'entry-point' || path === containedPackage) return undefined;
      if (!path.startsWith('.')) return { path, external: true };
      const file = resolve(resolveDir, path);
      const module = withSlashes(relative(folder, file));
      if (unbundled.has(module)) return { path: mark + module, external: true };
      // Resolved here, our modules keep their side effects, whatever package.json tells other bundlers.
      return module.startsWith('..') ? undefined : { path: file };
    });
  },
});

const staticImportsOf = (graph, path) =>
  graph[path].imports.filter(({ kind, external }) => kind === 'import-statement' && !external).map(({ path }) => path);

/** @returns the head of each module that has one */
function headsByModule(graph) {
  const found = new Map();
  const add = (path, head) => {
    if (found.has(path)) return;
    found.set(path, head);
    for (const imported of staticImportsOf(graph, path)) add(imported, head);
  };
  for (const head of heads.filter((path) => path in graph)) add(head, head);
  return found;
}

/** Whoever imports a module also imports its head, so that the same entries reach all modules of a head. */
const inWholeChunks = (folder, graph, headOf) => ({
  name: 'in whole chunks',
  setup(build) {
    const quoted = (module) => JSON.stringify(`./${module}`);
    build.onResolve({ filter: /^entry:/ }, ({ path }) => ({ path: path.replace('entry:', ''), namespace: 'entry' }));
    build.onLoad({ filter: /./, namespace: 'entry' }, ({ path }) => ({
      contents: `import ${quoted(headOf.get(path))}; export * from ${quoted(path)};`,
      resolveDir: folder,
    }));
    build.onLoad({ filter: /\.js$/, namespace: 'file' }, ({ path }) => {
      const module = withSlashes(relative(folder, path));
      const others = new Set(staticImportsOf(graph, module).flatMap((imported) => headOf.get(imported) ?? []));
      others.delete(headOf.get(module));
      const imports = [...others].map((head) => `import ${quoted(withSlashes(relative(dirname(module), head)))};`);
      return { contents: [readFileSync(path, 'utf8'), ...imports].join('\n') };
    });
  },
});
