/** The size of the scripts that a page downloads, beside Zero's client. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { formatNumber } from '../results.ts';
import { markdownTable } from '../table.ts';
import { type Chunk, firstChunks, gzippedBytesOf, pageOf, plainChunks, withEsbuild, withVite } from './chunks.ts';

const zeroFolder = join(import.meta.dirname, '../crowd/zero');
const zeroPage = `import ${JSON.stringify(join(zeroFolder, 'app/device/smallest-page.ts'))};`;

const method = `The page only creates a client: with \`tideline/client/early\`, IndexedDB, \`autoSync\` and one address. Each chunk is minified, and gzipped by itself.
Before its first result, a page needs the chunks that its script imports statically. An app without files, search or encryption later loads all chunks
but those of optional features, as \`test/clients/device/chunks/\` checks. Zero's page creates its client, and loads no further chunk. Vite has its default settings.`;

const kilobytesOf = (chunks: readonly Chunk[]) => gzippedBytesOf(chunks) / 1_000;

export async function measureSizes(): Promise<string[]> {
  const hasZero = existsSync(join(zeroFolder, 'node_modules'));
  const rows = [['gzipped kB', '`tideline/client/early`', 'Zero 1.9', 'ratio']];
  for (const [name, bundle] of Object.entries({ Vite: withVite, esbuild: withEsbuild })) {
    const chunks = await bundle(pageOf('early.ts'));
    const ofZero = hasZero ? kilobytesOf(firstChunks(await bundle(zeroPage))) : undefined;
    const rowOf = (title: string, ours: number) => [
      `${title}, by ${name}`,
      formatNumber(ours),
      ...(ofZero === undefined ? [] : [formatNumber(ofZero), (ours / ofZero).toFixed(2)]),
    ];
    rows.push(rowOf('before the first result', kilobytesOf(firstChunks(chunks))));
    rows.push(rowOf('all chunks of an app without files, search or encryption', kilobytesOf(plainChunks(chunks))));
  }
  const notes = hasZero ? [] : ['Zero has no figures. `npm ci --prefix bench/crowd/zero` installs it.', ''];
  return [markdownTable(rows), ...notes, method];
}
