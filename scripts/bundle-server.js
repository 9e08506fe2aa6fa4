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

/** The server uses a small part of its many modules, and shares none of its objects with an application. */
const containedPackage = 'zod';

/** Marks the import of a file that is in no chunk, until the place of the importing chunk is known. */
const mark = 'unbundled:';

const common = { bundle: true, splitting: true, platform: 'node', format: 'esm', metafile: true, write: false };
const bundle = (options) => require('esbuild').build({ ...common, target: 'node26', logLevel: 'warning', ...options });
const withSlashes = (path) => path.replaceAll(sep, '/');
/** Whether a path from the build's folder is no part of a package. */
const isOwn = (path) => !path.startsWith('..');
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
  const layerOf = layersByModule(graph);
  const { outputFiles } = await bundle({
    ...options,
    // An entry within a layer would divide it.
    entryPoints: entries.map((path) => ({
      in: layerOf.has(path) ? `entry:${path}` : path,
      out: path.replace(/\.js$/, ''),
    })),
    chunkNames: 'chunks/[name]-[hash]',
    plugins: [inWholeLayers(folder, graph, layerOf), leavingOut],
  });
  for (const path of Object.keys(graph)) if (isOwn(path) && !ofClients.has(path)) rmSync(join(folder, path));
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
  return [...paths, 'server/main.js', 'cli/dev/server-main.js'];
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
      return isOwn(module) ? { path: file } : undefined;
    });
  },
});

const importsOf = (graph, path, wanted = 'import-statement') =>
  graph[path].imports.filter(({ kind, external }) => kind === wanted && !external).map(({ path }) => path);

/** The modules and all that they import, each after its imports. */
function reachedFrom(graph, paths) {
  const seen = new Set();
  const reach = (path) => {
    if (seen.has(path)) return [];
    seen.add(path);
    return [...importsOf(graph, path).flatMap(reach), path];
  };
  return paths.filter((path) => path in graph).flatMap(reach);
}

/**
 * Each layer becomes one chunk. esbuild would make a chunk for each set of commands that uses some of their modules,
 * which are more than a hundred. A command that only talks to a server loads only the first layer.
 * @returns the name of the layer of each module that has one
 */
function layersByModule(graph) {
  const server = reachedFrom(graph, ['server/tideline.js']);
  const needsGraphql = (command) =>
    reachedFrom(graph, [command]).some((module) => graph[module].imports.some(({ path }) => path === 'graphql'));
  const clients = importsOf(graph, 'cli/main.js', 'dynamic-import').filter((command) => !needsGraphql(command));
  const ofClients = new Set(reachedFrom(graph, ['cli/main.js', ...clients]));
  const layers = {
    basics: server.filter((module) => ofClients.has(module)),
    replica: reachedFrom(graph, ['replica/store/library.js']),
    server,
  };
  const found = new Map();
  for (const [name, modules] of Object.entries(layers))
    for (const module of modules.filter(isOwn)) if (!found.has(module)) found.set(module, name);
  return found;
}

/** Whoever imports a module also imports its whole layer, so that the same entries reach all modules of a layer. */
const inWholeLayers = (folder, graph, layerOf) => ({
  name: 'in whole layers',
  setup(build) {
    const importOf = (path) => `import ${JSON.stringify(path)};`;
    const made = (lines) => ({ contents: lines.join('\n'), resolveDir: folder });
    build.onResolve({ filter: /^(?:entry|layer):/ }, ({ path: given }) => {
      const [namespace, path] = given.split(':');
      return { namespace, path };
    });
    build.onLoad({ filter: /./, namespace: 'layer' }, ({ path: name }) =>
      made([...layerOf].flatMap(([module, layer]) => (layer === name ? importOf(`./${module}`) : []))),
    );
    build.onLoad({ filter: /./, namespace: 'entry' }, ({ path }) =>
      made([importOf(`layer:${layerOf.get(path)}`), `export * from ${JSON.stringify(`./${path}`)};`]),
    );
    build.onLoad({ filter: /\.js$/, namespace: 'file' }, ({ path }) => {
      const module = withSlashes(relative(folder, path));
      const others = new Set(importsOf(graph, module).flatMap((imported) => layerOf.get(imported) ?? []));
      others.delete(layerOf.get(module));
      const imports = [...others].map((layer) => importOf(`layer:${layer}`));
      return { contents: [readFileSync(path, 'utf8'), ...imports].join('\n') };
    });
  },
});
