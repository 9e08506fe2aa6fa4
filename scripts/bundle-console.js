/** Bundles the console with Vite, for scripts/build.js. */
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { brotliCompressSync, gzipSync } from 'node:zlib';

const root = fileURLToPath(new URL('..', import.meta.url));

/** The console's files, and those of the server and the clients that it imports: relative paths in a fixed order. */
export function consoleSources() {
  const settings = ['scripts/bundle-console.js', 'console/package-lock.json', 'console/tsconfig.json'];
  const files = new Set([...settings, 'console/vite.config.ts', 'console/index.html', 'console/src/main.tsx']);
  for (const file of files) {
    if (!/\.tsx?$/.test(file)) continue;
    const imports = readFileSync(join(root, file), 'utf8').matchAll(/\b(?:from |import |import\()'(\.[^']+)'/g);
    const paths = [...imports].map(([, path]) => join(dirname(file), path));
    for (const path of paths) if (existsSync(join(root, path))) files.add(path);
  }
  return [...files].sort();
}

/** Leaves the page in the folder, and each file that it loads only as Brotli and as gzip. */
export function bundleConsole(folder) {
  const vite = join(root, 'console/node_modules/vite/bin/vite.js');
  if (!existsSync(vite)) throw new Error("the console's packages are missing: run npm run build:console");
  const { status, error } = spawnSync(process.execPath, [vite, 'build', '--outDir', folder, '--logLevel', 'warn'], {
    cwd: join(root, 'console'),
    env: { ...process.env, NODE_ENV: 'production' },
    stdio: ['ignore', process.stderr.fd, process.stderr.fd],
  });
  if (error !== undefined) throw error;
  if (status !== 0) throw new Error("the console's build failed: correct the errors above");
  for (const name of readdirSync(join(folder, 'assets'))) {
    const path = join(folder, 'assets', name);
    const bytes = readFileSync(path);
    writeFileSync(`${path}.br`, brotliCompressSync(bytes));
    writeFileSync(`${path}.gz`, gzipSync(bytes, { level: 9 }));
    rmSync(path);
  }
}
