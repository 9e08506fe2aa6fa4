/** P34. Redis on its default settings and all replicas die at once, in the middle of writes. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import * as z from 'zod';
import { startRedisWithLog } from '../../servers/redis-with-log.ts';
import { type Environment, openServer, startServer, type TestServer } from '../../servers/tideline.ts';

const kinds = [
  { collection: 'notes', create: 'upsertNote(note: $document) { row: note { _id text } }', type: 'Note' },
  {
    collection: 'accounts',
    create: 'upsertAccount(account: $document) { row: account { _id text } }',
    type: 'Account',
  },
  {
    collection: 'invoices',
    create: 'upsertInvoice(invoice: $document) { row: invoice { _id text number } }',
    type: 'Invoice',
  },
  { collection: 'seats', create: 'upsertSeat(seat: $document) { row: seat { _id text } }', type: 'Seat' },
] as const;

const readAll = `{
  notes { nodes { _id text } } accounts { nodes { _id text } } invoices { nodes { _id text number } }
  seats { nodes { _id text } }
}`;
const rowType = z.looseObject({ _id: z.string() });
const answerType = z.object({ created: z.object({ row: rowType }) });
const allType = z.record(z.string(), z.object({ nodes: z.array(rowType) }));

interface Write {
  readonly query: string;
  readonly variables: object;
  readonly headers: Readonly<Record<string, string>>;
}

interface Answered extends Write {
  readonly row: z.infer<typeof rowType>;
}

/** Every second write has an idempotency key. */
function writeOf({ create, type }: (typeof kinds)[number], id: string, isKeyed: boolean): Write {
  return {
    query: `mutation ($document: ${type}Input!) { created: ${create} }`,
    variables: { document: { _id: id, text: id } },
    headers: isKeyed ? { 'idempotency-key': `the-key-of-the-write-${id}` } : {},
  };
}

/** A client for each kind of write and each server writes until each has got some answers. Then `crash` is called. */
async function writeUntil(crash: () => Promise<unknown>, servers: readonly TestServer[]): Promise<readonly Answered[]> {
  const answered: Answered[] = [];
  let unfinished = servers.length * kinds.length;
  let crashing: Promise<unknown> | undefined;
  const client = async (server: TestServer, kind: (typeof kinds)[number], name: string) => {
    for (let number = 1; crashing === undefined; number += 1) {
      const write = writeOf(kind, `${name}-${number}`, number % 2 === 0);
      const answer = await server.ask(write.query, write.variables, write.headers).catch(() => undefined);
      if (crashing === undefined) expect(answer?.errors).toEqual([]);
      if (answer?.errors.length === 0) answered.push({ ...write, row: answerType.parse(answer.data).created.row });
      if (number === 10) unfinished -= 1;
      if (unfinished === 0) crashing ??= crash();
    }
  };
  await Promise.all(servers.flatMap((one, at) => kinds.map((kind) => client(one, kind, `${kind.collection}-${at}`))));
  await crashing;
  return answered;
}

async function missingAt(server: TestServer, answered: readonly Answered[]): Promise<readonly string[]> {
  const all = Object.values(allType.parse(await server.run(readAll))).flatMap(({ nodes }) => nodes);
  const stored = new Set(all.map((row) => JSON.stringify(row)));
  return answered.map(({ row }) => JSON.stringify(row)).filter((row) => !stored.has(row));
}

async function replicaOn(site: Environment, name: string): Promise<Environment> {
  const folder = await mkdtemp(join(tmpdir(), 'tideline-crash-'));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  return { ...site, DATA_DIR: folder, REPLICA_ID: name };
}

const timing = { heartbeatMilliseconds: 100 };

it.each([
  { names: ['a'], config: 'shows', hasSnapshot: false },
  { names: ['a', 'b'], config: 'shows', hasSnapshot: true },
  { names: ['a', 'b'], config: 'hides', hasSnapshot: false },
])(
  'P34: keeps the answered writes of $names if Redis $config its settings (an older RDB file: $hasSnapshot)',
  { timeout: 180_000 },
  async ({ names, config, hasSnapshot }) => {
    await using redis = await startRedisWithLog({ appendOnly: false });
    if (hasSnapshot) await redis.client.save();
    if (config === 'hides') await redis.client.acl('SETUSER', 'default', '-config');
    const site = { REDIS_URL: redis.url, COLLECTIONS: join(import.meta.dirname, 'collections.ts') };
    const replicas = await Promise.all(names.map((name) => replicaOn(site, name)));
    await using closers = new AsyncDisposableStack();
    const killed = await Promise.all(replicas.map(async (one) => closers.use(await startServer(one))));

    const answered = await writeUntil(() => Promise.all([redis, ...killed].map((one) => one.kill())), killed);
    await redis.restart();
    const restarted = await Promise.all(replicas.map(async (one) => closers.use(await openServer(one, { timing }))));
    const fresh = closers.use(await openServer({ ...site, REPLICA_ID: 'fresh' }, { timing }));

    for (const server of [...restarted, fresh])
      await expect.poll(() => missingAt(server, answered), { timeout: 30_000 }).toEqual([]);
    for (const { query, variables, headers, row } of answered.filter(({ headers }) => 'idempotency-key' in headers))
      expect(await fresh.ask(query, variables, headers)).toMatchObject({ errors: [], data: { created: { row } } });
  },
);
