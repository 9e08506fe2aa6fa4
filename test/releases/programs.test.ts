/** Programs keep working: this code offers all that each release offered. */
import { readFileSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Command } from 'commander';
import { findBreakingChanges, buildSchema as schemaFromText } from 'graphql';
import { createClient } from 'graphql-ws';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import { loadDefinitions } from '../../definitions/load.ts';
import { atOnce } from '../../replica/environment/turns.ts';
import { buildSchema } from '../../schema/schema.ts';
import { type RedisServer, startRedis } from '../servers/redis.ts';
import { openServer, type TestServer } from '../servers/tideline.ts';
import { root } from '../tidy/source-files.ts';
import { pathOf, readMembers, readSchemas, readSite, releases } from './fixtures.ts';
import { ExportedTypes } from './members.ts';
import { openSite } from './open-site.ts';
import { upsert } from './scenario.ts';
import { surfaceOfCommand, surfaceOfFiles, surfaceOfServer } from './surface.ts';

let redis: RedisServer;
beforeAll(async () => {
  redis = await startRedis({ appendOnly: false });
});
afterAll(() => redis[Symbol.asyncDispose]());

describe.each(releases())('what %s offered', (release) => {
  it('is still there: commands, flags, scripts, exports, settings, errors, routes and metrics', async () => {
    const offered = readFileSync(pathOf(release, 'surface.txt'), 'utf8').trim().split(/\r?\n/);
    await using server = await openServer({ REDIS_URL: redis.url, NAMESPACE: release });
    const present = [...surfaceOfFiles(root), ...(await surfaceOfServer(server.url))];
    for (const name of offered.flatMap((line) => /^command (.+)/.exec(line)?.[1] ?? [])) {
      const { command }: { readonly command: Command } = await import(join(root, 'cli/commands', `${name}.ts`));
      present.push(...surfaceOfCommand(name, command.helpInformation()));
    }
    expect(offered.filter((line) => !present.includes(line))).toEqual([]);
  });

  it('for its definitions is still in the schema', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'tideline-release-'));
    onTestFinished(() => rm(folder, { recursive: true }));
    for (const [index, { definitions, sdl }] of readSchemas(release).entries()) {
      const file = join(folder, `${index}.ts`);
      await writeFile(file, definitions);
      expect(findBreakingChanges(schemaFromText(sdl), buildSchema(await loadDefinitions(file)))).toEqual([]);
    }
  });
});

describe('the exported types', () => {
  it('have all members that they had in a release', () => {
    // The type of this option was the text of its refusal, so no program that ran had it.
    const refusal = /^\. (FieldOptions|(attachment|counter|json) \(0\)) unique$/;
    const offered = releases().flatMap(readMembers);
    using types = new ExportedTypes(root);

    expect(offered).toContain('./replica Replica prepareChanges');
    expect(types.has('./replica Replica status unheardOf')).toBe(false);
    expect(offered.filter((path) => !refusal.test(path) && !types.has(path))).toEqual([]);
  });

  it('keep their deprecated members working', async () => {
    await using server = await openServer();
    const { replica } = server.tideline;
    await upsert(server, 'things', { _id: 'one', colour: 'red' });

    atOnce(replica.prepareChanges('things'));

    using view = replica.read();
    expect(view.get('things', 'one')?.state.root.map?.children.get('colour')?.registers[0]?.value).toBe('red');
  });
});

describe('in a site that may have replicas of the first release', () => {
  /** The check of a token in that release. */
  const isAccepted = (token: unknown) =>
    /^1 [\w-]{1,64} \d{1,16} [0-9a-f]{8}( [\w.-]{1,80}:\d{1,16})*( evicted)?$/.test(
      Buffer.from(String(token), 'base64url').toString('latin1'),
    );
  const write = 'mutation { upsert(collection: "things", document: {}) { __typename } }';

  async function firstEvent({ socketUrl }: TestServer, after?: unknown) {
    const client = createClient({ url: socketUrl, webSocketImpl: WebSocket });
    const query =
      'subscription ($after: CausalToken) { documents(collection: "things", after: $after) { initial token } }';
    const { value } = await client.iterate({ query, variables: { after } }).next();
    await client.dispose();
    return value;
  }

  it('A7: clients get only tokens that those accept, until the format is raised', async () => {
    await using stored = await openSite('193dced', readSite('193dced', 'redis'), redis);
    await using server = await stored.serve();
    const { data, extensions } = await firstEvent(server);
    const answers = [await server.ask(write), await server.ask('{ collections { name } }')];
    const tokens = [data.documents.token, extensions.causality.token, ...answers.map(({ token }) => token)];
    expect(tokens.map(isAccepted)).toEqual([true, true, true, true]);
    // Without a tag, nobody knows with which rights the client read.
    expect((await firstEvent(server, data.documents.token)).data.documents.initial).toBe(true);

    await redis.client.hset('{tideline}:log', 'format', 2);
    await server.run(write);
    await expect.poll(() => server.tideline.replica.siteFormat).toBe(2);
    const { token } = (await firstEvent(server)).data.documents;
    expect((await firstEvent(server, token)).data.documents.initial).toBe(false);
  });

  it('the pages of changes go on', async () => {
    await using stored = await openSite('193dced', readSite('193dced', 'redis'), redis);
    await using server = await stored.serve();
    const query =
      'query ($after: CausalToken) { changes(collection: "cars", first: 30, after: $after) { hasMore token } }';
    const { changes } = JSON.parse(JSON.stringify(await server.run(query)));
    expect(changes.hasMore).toBe(true);
    expect(await server.run(query, { after: changes.token })).toMatchObject({ changes: { hasMore: false } });
  });
});
