/** The blob store of docs/guide/blob-stores.md. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import type { BlobStore } from '../../../uploads/blobs/blob-store.ts';
import { blockOf } from '../../guide/pages.ts';

export async function newFolder(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'tideline-volume-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  return folder;
}

export async function openVolume(): Promise<{ readonly store: BlobStore; readonly folder: string }> {
  const file = join(await newFolder(), 'volume-store.ts');
  await writeFile(file, blockOf('docs/guide/blob-stores.md', 'ts', 'volume').text);
  const { volumeStore } = await import(file);
  const folder = await newFolder();
  return { store: volumeStore(folder), folder };
}
