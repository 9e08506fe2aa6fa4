/** Puts into the build what the server uses of libraries that would be heavy to install, with their licences. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join, resolve, sep } from 'node:path';
import { brotliCompressSync, constants } from 'node:zlib';

// Nothing is imported: a server that is built already starts without the tools of the build.
const require = createRequire(import.meta.url);

/** The modules that only import a library. */
const importers = [
  // OpenTelemetry's SDK takes 17 MB, and its versions would have to suit those of an application that has its own.
  'server/telemetry/tracing/sdk.js',
  // tus would install two more clients of Redis.
  'uploads/http/tus.js',
  // AWS's SDK takes 11 MB.
  'uploads/blobs/s3.js',
  // The reader of workbooks takes 4 MB, most of it for other platforms.
  'cli/formats/workbook/xlsx-libraries.js',
];

/** The files that `bundleLibraries` writes. */
export const libraryFiles = [...importers, 'server/graphiql/assets.js'];

/** @param folder has the compiled server. @returns the paths of all that it has put in */
export function bundleLibraries(folder) {
  const paths = importers.flatMap((file) => bundle(join(folder, file)));
  return [...paths, compressGraphiql(join(folder, 'server/graphiql'))];
}

/**
 * Writes the device client as one module for browsers. The shops example serves it, because that example runs from the
 * installed package, which has no bundler.
 * @param folder has the compiled clients
 */
export function bundleClient(folder) {
  const target = join(folder, 'bundled');
  const { metafile } = require('esbuild').buildSync({
    entryPoints: [join(folder, 'client/client.js')],
    outdir: target,
    bundle: true,
    minify: true,
    format: 'esm',
    banner: { js: '/*! Contains other packages: see THIRD-PARTY-LICENSES.txt in tideline/dist/clients/bundled. */' },
    metafile: true,
    logLevel: 'warning',
  });
  const libraries = Object.keys(metafile.inputs).filter((path) => !resolve(path).startsWith(dirname(folder) + sep));
  writeLicences(target, libraries);
}

/** @param paths of all that the build contains */
export function writeLicences(folder, paths) {
  const packageOf = (path) => /^.*node_modules[\\/](?:@[^\\/]+[\\/])?[^\\/]+/.exec(resolve(path)) ?? [];
  const packageFolders = new Set(paths.filter((path) => !resolve(path).startsWith(folder + sep)).flatMap(packageOf));
  writeFileSync(join(folder, 'THIRD-PARTY-LICENSES.txt'), [...packageFolders].sort().map(noticeOf).join('\n\n\n'));
}

/** The CommonJS parts of a bundle need `require` for the modules of Node. */
const banner = `/*! Contains other packages: see THIRD-PARTY-LICENSES.txt in tideline/dist. */
import { createRequire as requireFrom } from 'node:module';
const require = requireFrom(import.meta.url);`;

/** Replaces a file's imports by their code. @returns the paths of all that it now contains */
function bundle(file) {
  const { metafile } = require('esbuild').buildSync({
    entryPoints: [file],
    outfile: file,
    allowOverwrite: true,
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: 'node26',
    // Only modules can be cut down to what is used.
    mainFields: ['module', 'main'],
    conditions: ['module'],
    external: ['@opentelemetry/api'],
    banner: { js: banner },
    metafile: true,
    logLevel: 'warning',
  });
  const [{ inputs }] = Object.values(metafile.outputs);
  return Object.keys(inputs);
}

const assetsReader = `import { readFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import { brotliDecompress } from 'node:zlib';

export async function readAssets() {
  return JSON.parse(await promisify(brotliDecompress)(await readFile(new URL('assets.json.br', import.meta.url))));
}
`;

/** GraphiQL's package holds 9 MB of text twice. @returns the folder of that package */
function compressGraphiql(folder) {
  const assets = JSON.stringify(require('@graphql-yoga/render-graphiql/graphiql'));
  // Every build pays for a higher quality. The window spans all assets, which share much code.
  const params = { [constants.BROTLI_PARAM_QUALITY]: 6, [constants.BROTLI_PARAM_LGWIN]: 24 };
  writeFileSync(join(folder, 'assets.json.br'), brotliCompressSync(assets, { params }));
  writeFileSync(join(folder, 'assets.js'), assetsReader);
  return dirname(require.resolve('@graphql-yoga/render-graphiql/package.json'));
}

function noticeOf(packageFolder) {
  const read = (file) => readFileSync(join(packageFolder, file), 'utf8').trim();
  const { name, version, license } = JSON.parse(read('package.json'));
  const files = readdirSync(packageFolder).filter((file) => /^(licen[cs]e|notice)(\.|$)/i.test(file));
  return [`=== ${name} ${version} (${license}) ===`, ...files.map(read)].join('\n\n');
}
