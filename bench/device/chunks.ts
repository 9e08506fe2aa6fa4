/** Bundles a page with Vite and with esbuild, and tells which of its chunks a browser loads. */
import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { gzipSync } from 'node:zlib';
import { build } from 'esbuild';

const root = join(import.meta.dirname, '../..');

export interface Chunk {
  /** Without its folder. */
  readonly file: string;
  readonly gzippedBytes: number;
  readonly isEntry: boolean;
  /** The files that load with it. */
  readonly imports: readonly string[];
  /** The files that it may load by `import()`. */
  readonly dynamicImports: readonly string[];
  /** The source files that have code in it, from the root of the repository. Vite does not tell them. */
  readonly sources: readonly string[];
}

/** An app with IndexedDB, `autoSync` and one address. */
export const pageOf = (entry: 'client.ts' | 'early.ts'): string => `
  import { createClient, indexedDbStorage } from ${JSON.stringify(join(root, 'clients/client', entry))};
  globalThis.client = createClient({ url: '/graphql', storage: indexedDbStorage('page') });`;

export async function withEsbuild(page: string): Promise<readonly Chunk[]> {
  const { metafile, outputFiles } = await build({
    stdin: { contents: page, resolveDir: root },
    absWorkingDir: root,
    outdir: 'page',
    bundle: true,
    minify: true,
    splitting: true,
    format: 'esm',
    write: false,
    metafile: true,
  });
  const contentsByFile = new Map(outputFiles.map(({ path, contents }) => [basename(path), contents]));
  return Object.entries(metafile.outputs).map(([path, { entryPoint, imports, inputs }]) => {
    const filesBy = (kind: string) => imports.flatMap((one) => (one.kind === kind ? basename(one.path) : []));
    return {
      file: basename(path),
      gzippedBytes: gzipSync(contentsByFile.get(basename(path)) ?? '').length,
      isEntry: entryPoint === '<stdin>',
      imports: filesBy('import-statement'),
      dynamicImports: filesBy('dynamic-import'),
      sources: Object.entries(inputs).flatMap(([source, { bytesInOutput }]) => (bytesInOutput > 0 ? source : [])),
    };
  });
}

const html = '<!doctype html><link rel="icon" href="data:,"><script type="module" src="/page.js"></script>';
const manifestPath = '.vite/manifest.json';

interface ViteChunk {
  readonly file: string;
  readonly isEntry?: boolean;
  /** Both lists hold keys of the manifest. */
  readonly imports?: readonly string[];
  readonly dynamicImports?: readonly string[];
}

/** Builds with the copy of Vite that Vitest brings, and its default settings. @returns the files by their paths */
export async function builtByVite(page: string): Promise<ReadonlyMap<string, Buffer>> {
  const folder = mkdtempSync(join(tmpdir(), 'tideline-vite-'));
  try {
    const vite = dirname(createRequire(import.meta.url).resolve('vite/package.json'));
    writeFileSync(join(folder, 'index.html'), html);
    writeFileSync(join(folder, 'page.js'), page);
    const options = { cwd: folder, env: { ...process.env, NODE_ENV: 'production' } };
    await promisify(execFile)(process.execPath, [join(vite, 'bin/vite.js'), 'build', '--manifest'], options);
    const assets = readdirSync(join(folder, 'dist/assets')).map((name) => `assets/${name}`);
    const paths = ['index.html', manifestPath, ...assets];
    return new Map(paths.map((path) => [path, readFileSync(join(folder, 'dist', path))]));
  } finally {
    rmSync(folder, { recursive: true });
  }
}

export async function withVite(page: string): Promise<readonly Chunk[]> {
  const files = await builtByVite(page);
  const manifest: Record<string, ViteChunk> = JSON.parse(String(files.get(manifestPath)));
  const filesOf = (keys: readonly string[] = []) => keys.map((key) => basename(manifest[key]?.file ?? key));
  return Object.values(manifest).map(({ file, isEntry = false, imports, dynamicImports }) => ({
    file: basename(file),
    gzippedBytes: gzipSync(files.get(file) ?? '').length,
    isEntry,
    imports: filesOf(imports),
    dynamicImports: filesOf(dynamicImports),
    sources: [],
  }));
}

function reached(chunks: readonly Chunk[], next: (chunk: Chunk) => readonly string[]): readonly Chunk[] {
  const found = new Set(chunks.filter(({ isEntry }) => isEntry));
  // A set's iteration also visits the members that are added meanwhile.
  for (const chunk of found) for (const other of chunks) if (next(chunk).includes(other.file)) found.add(other);
  return [...found];
}

/** The chunks that must have loaded before the page's script runs. */
export const firstChunks = (chunks: readonly Chunk[]) => reached(chunks, ({ imports }) => imports);

/** A bundler names a chunk after the file that `import()` names. Every page loads these two in the end. */
const isForAllApps = (file: string): boolean => /^(device|second)-chunk-/.test(file);

/** All chunks that an app loads if it uses none of the features in clients/client/chunks/. */
export const plainChunks = (chunks: readonly Chunk[]) =>
  reached(chunks, ({ imports, dynamicImports }) => [...imports, ...dynamicImports.filter(isForAllApps)]);

export const gzippedBytesOf = (chunks: readonly Chunk[]): number =>
  chunks.reduce((sum, { gzippedBytes }) => sum + gzippedBytes, 0);
