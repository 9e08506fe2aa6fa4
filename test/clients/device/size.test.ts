/** What a page downloads of the client, as bench/device/bundle.ts bundles it. */
import { gzipSync } from 'node:zlib';
import { build } from 'esbuild';
import { expect, it } from 'vitest';
import { root } from '../../tidy/source-files.ts';

/** A little above the sizes in docs/clients/client.md. Code that only works online belongs into second-chunk.ts. */
const mostGzippedBytes = { first: 180_000, second: 52_000 };

const bundleOf = (entry: string) =>
  build({
    stdin: {
      contents: `export { createClient, indexedDbStorage } from './clients/client/${entry}.ts'`,
      resolveDir: root,
    },
    absWorkingDir: root,
    outdir: 'page',
    bundle: true,
    minify: true,
    splitting: true,
    format: 'esm',
    write: false,
    metafile: true,
  });

it('V98: the usual entry has no import(), which some builds refuse', async () => {
  expect((await bundleOf('client')).outputFiles).toHaveLength(1);
});

it('V98: the lazy entry has one later chunk, with the sync and the files, and stays within its sizes', async () => {
  const { metafile, outputFiles } = await bundleOf('lazy');

  const imports = Object.values(metafile.outputs).flatMap((output) => output.imports);
  const later = imports.filter(({ kind }) => kind === 'dynamic-import');
  const bytes = { first: 0, second: 0 };
  for (const { path, contents } of outputFiles)
    bytes[path.includes('second-chunk') ? 'second' : 'first'] += gzipSync(contents).length;
  expect(later).toHaveLength(1);
  expect(Object.keys(metafile.outputs[later[0]?.path ?? '']?.inputs ?? {})).toEqual(
    expect.arrayContaining(['clients/sync/sync-reader.ts', 'clients/files/user-files.ts', 'device/needs/survey.ts']),
  );
  expect(bytes.first).toBeLessThan(mostGzippedBytes.first);
  expect(bytes.second).toBeLessThan(mostGzippedBytes.second);
});
