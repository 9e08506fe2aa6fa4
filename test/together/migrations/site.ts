/** Two replicas of one site in the middle of a deploy: `old` has no definitions, and `young` has cases.ts. */
import { join } from 'node:path';
import { afterAll, beforeAll, vi } from 'vitest';
import { command } from '../../../cli/commands/migrate.ts';
import { runCommand } from '../../cli/start-script.ts';
import { asAdmin, closedSite, upsert } from '../../clients/adapters/members.ts';
import { linkTo } from '../../clients/device/site.ts';
import { adminSecret, bearer, tokenOf } from '../../server/identity/tokens.ts';
import { startRedisWithLog } from '../../servers/redis-with-log.ts';
import { type Answer, answerOf, type EmbeddedServer, openServer } from '../../servers/tideline.ts';

async function openSite() {
  const redis = await startRedisWithLog();
  const link = await linkTo(redis);
  const open = (id: string, file: string, url = redis.url) =>
    openServer({ ...closedSite, COLLECTIONS: join(import.meta.dirname, file), REDIS_URL: url, REPLICA_ID: id });
  const old = await open('old', 'first-release.ts', `redis://127.0.0.1:${link.port}`);
  const [young, other] = [await open('young', 'cases.ts'), await open('other', 'cases.ts')];
  const ann = await tokenOf({ sub: 'ann' });
  const follow = async (from: EmbeddedServer) => {
    for (const to of [old, young, other]) await to.tideline.replica.waitFor(from.tideline.replica.token, 60_000);
  };
  return {
    ...{ old, young, other, link, follow },

    /** Stores documents as they are. @returns a token that shows them */
    async store(collection: string, ...documents: readonly object[]) {
      for (const document of documents) await upsert(old, collection, document);
      await follow(old);
      return (await young.ask('{ plain { totalCount } }', {}, bearer(ann))).token;
    },

    /** As a user. */
    async send(query: string, variables: object, extensions: object = {}): Promise<Answer> {
      const headers = { 'content-type': 'application/json', ...bearer(ann) };
      const body = JSON.stringify({ query, variables, extensions });
      return answerOf(await fetch(`${young.url}/graphql`, { method: 'POST', headers, body }));
    },

    /** An undefined value removes its field. */
    edit(collection: string, id: string, values: object, causality?: object): Promise<Answer> {
      const operations = Object.entries(values).map(([path, value]) =>
        value === undefined ? { remove: { path } } : { set: { path, value } },
      );
      const query = `mutation ($collection: String!, $id: ID!, $operations: [UpdateOperation!]!) {
        update(collection: $collection, id: $id, operations: $operations) { __typename } }`;
      return this.send(query, { collection, id, operations }, { causality });
    },

    /** The fields, and the keypaths of the conflicts if there are any. */
    async read(collection: string, id: string) {
      const query = 'query ($c: String!, $id: ID!) { document(collection: $c, id: $id) { value conflicts { path } } }';
      const { document } = Object(await asAdmin(young, query, { c: collection, id }));
      if (document === null) return null;
      const { _id, ...fields } = document.value;
      const conflicts = document.conflicts.map(({ path }: { path: string }) => path).sort();
      return conflicts.length === 0 ? fields : { ...fields, conflicts };
    },

    async migrate(collection: string, ids: readonly string[], at = young): Promise<unknown> {
      const query =
        'mutation ($c: String!, $ids: [ID!]!) { migrateDocuments(collection: $c, ids: $ids) { _id problem } }';
      return Object(await asAdmin(at, query, { c: collection, ids })).migrateDocuments;
    },

    /** `tideline migrate` */
    run(...args: readonly string[]) {
      vi.stubEnv('ADMIN_SECRET', adminSecret);
      return runCommand(command, ...args, '--url', young.url).finally(() => vi.unstubAllEnvs());
    },

    async close() {
      link.heal();
      for (const opened of [old, young, other, link, redis]) await opened[Symbol.asyncDispose]();
    },
  };
}

export type Site = Awaited<ReturnType<typeof openSite>>;

export function withSite(take: (site: Site) => void): void {
  let site: Site | undefined;
  beforeAll(async () => {
    site = await openSite();
    take(site);
  });
  afterAll(() => site?.close());
}
