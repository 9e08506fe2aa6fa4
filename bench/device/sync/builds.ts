/** This checkout and the former release, each with its own server and client. */
import { execFileSync } from 'node:child_process';
import { cp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { unpackRelease } from '../../../test/releases/running.ts';
import { root } from '../../app/tideline.ts';
import { revisionOf } from '../../releases.ts';
import { serveBundle } from '../bundle.ts';

export const release = '0.2.0';
export const definitionsFile = 'bench/device/sync/collections.ts';
const pageFile = 'test/clients/device/bench/sync-page.ts';
const copiedFiles = ['bench/device/collections.ts', definitionsFile, pageFile];

export interface Build extends AsyncDisposable {
  readonly folder: string;
  readonly pageUrl: string;
}

export async function openBuild(name: 'client' | 'release'): Promise<Build> {
  const isRelease = name === 'release';
  const folder = isRelease ? await unpackRelease(revisionOf(release)) : root;
  if (isRelease) for (const file of copiedFiles) await cp(join(root, file), join(folder, file));
  execFileSync(process.execPath, ['scripts/build.js'], { cwd: folder });
  const bundle = await serveBundle(join(folder, pageFile));
  return {
    folder,
    pageUrl: bundle.url,
    async [Symbol.asyncDispose]() {
      bundle[Symbol.dispose]();
      if (isRelease) await rm(folder, { recursive: true });
    },
  };
}
