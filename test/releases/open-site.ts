/** Puts a stored site where this code finds it. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { restore } from '../../cli/site/restore.ts';
import { readConfiguration } from '../../server/config/configuration.ts';
import { openSystem, type System } from '../../server/system.ts';
import type { RedisServer } from '../servers/redis.ts';
import { there } from '../servers/there.ts';
import { type Environment, openServer, type TestServer } from '../servers/tideline.ts';
import { readCollections, type StoredSite, writeFiles } from './fixtures.ts';
import { loadRedis } from './redis-dump.ts';

/** The upgrade step of an app whose clients use the generic API, as the recorded requests do. */
const withGenericApi = (definitions: string): string => `${definitions.replace('export default', 'const released =')};
  const key = Symbol.for('tideline.siteOptions');
  const options = released[key] ?? {};
  export default { ...released, [key]: { ...options, api: { generic: options.api?.generated !== false, ...options.api } } };`;

/** The upgrade step of a rule that would admit a former member. */
const withPresentMembers = (definitions: string): string =>
  definitions.replaceAll("claim('sub')).exists()", "claim('sub')).eq(true)");

export async function openSite(release: string, site: StoredSite, redis?: RedisServer) {
  const folder = await mkdtemp(join(tmpdir(), 'tideline-release-'));
  const settings = {
    ...site.settings,
    DATA_DIR: join(folder, 'data'),
    COLLECTIONS: join(folder, 'collections.ts'),
    ...(site.redis && { REDIS_URL: there(redis, 'Redis').url }),
  };
  const system = openSystem('silent');
  const since = Date.now() - site.madeAt;
  const timers = { ...system.timers, now: () => Date.now() - since };
  await writeFile(
    settings.COLLECTIONS,
    withGenericApi(withPresentMembers(site.definitions ?? readCollections(release))),
  );
  if (site.folder) await writeFiles(settings.DATA_DIR, site.folder);
  if (site.redis) await loadRedis(there(redis, 'Redis').client, site.redis);
  if (site.backup) {
    await writeFiles(join(folder, 'backup'), site.backup);
    const options = { ...system, allowsIncomplete: false, signal: new AbortController().signal };
    await restore(readConfiguration(settings, 'test', folder), join(folder, 'backup'), options);
  }
  return {
    serve: (environment: Environment = {}, logger?: System['logger']) =>
      openServer({ ...settings, ...environment }, { timers, ...(logger && { logger }) }),
    [Symbol.asyncDispose]: () => rm(folder, { recursive: true }),
  };
}

export async function expectAnswers(server: TestServer, { answers }: StoredSite): Promise<void> {
  for (const { query, variables, headers, data } of answers) {
    const answer = await server.ask(query, variables, headers);
    expect([answer.errors, answer.data], query).toEqual([[], data]);
  }
}

export function closedLater<Part extends AsyncDisposable>(part: Part): Part {
  onTestFinished(async () => await part[Symbol.asyncDispose]());
  return part;
}
