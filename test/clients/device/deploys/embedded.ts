/** A real server with an embedded log, whose definitions are those of a release. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Environment } from '../../../servers/tideline.ts';
import { type Change, settings } from './releases.ts';

export async function embeddedSettings(folder: string, ...changes: readonly Change[]): Promise<Environment> {
  const file = join(folder, `release-${changes.length}.ts`);
  const source = JSON.stringify(join(import.meta.dirname, 'releases.ts'));
  await writeFile(file, `import { release } from ${source}; export default release(...${JSON.stringify(changes)});`);
  return { ...settings, COLLECTIONS: file, DATA_DIR: join(folder, 'data') };
}
