import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { DocumentNotFoundError } from '../../../common/errors.ts';
import type { Filter } from '../../../replica/query/filters/filter.ts';
import type { DocumentWriter } from '../../../replica/transaction.ts';
import { scaled } from '../../seed.ts';
import { startProxy } from '../../servers/proxy.ts';
import { startRedis } from '../../servers/redis.ts';
import { eventually } from '../../servers/wait.ts';
import { KeptCopy, type Sight } from '../kept-copy.ts';
import { type OpenReplica, openEmbedded, openOnRedis, temporaryFolder } from '../replicas.ts';

const isCounter = (path: readonly string[]) => path[0] === 'views';

type Write =
  | { readonly kind: 'upsert'; readonly id: string; readonly n: number }
  | { readonly kind: 'removeField' | 'increment' | 'remove' | 'evict'; readonly id: string };

const id = fc.constantFrom('a', 'b', 'c', 'd', 'e', 'f');
const write: fc.Arbitrary<Write> = fc.oneof(
  { weight: 4, arbitrary: fc.record({ kind: fc.constant('upsert' as const), id, n: fc.nat(5) }) },
  { weight: 3, arbitrary: fc.record({ kind: fc.constantFrom('removeField' as const, 'increment' as const), id }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('remove' as const), id }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('evict' as const), id }) },
);

/** A step: some writes, each in its own transaction, or a page that the client reads. */
type Step =
  | { readonly kind: 'write'; readonly at: number; readonly writes: readonly Write[] }
  | { readonly kind: 'page'; readonly at: number; readonly copy: number; readonly first: number }
  | { readonly kind: 'restart'; readonly at: number };

const at = fc.nat(1);
const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 5,
    arbitrary: fc.record({
      kind: fc.constant('write' as const),
      at,
      writes: fc.uniqueArray(write, { minLength: 1, maxLength: 5, selector: (one) => one.id }),
    }),
  },
  {
    weight: 5,
    arbitrary: fc.record({
      kind: fc.constant('page' as const),
      at,
      copy: fc.nat(4),
      first: fc.integer({ min: 1, max: 4 }),
    }),
  },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('restart' as const), at }) },
);

const filters: readonly (Filter | undefined)[] = [
  undefined,
  { kind: 'gt', path: ['n'], value: 2 },
  { kind: 'exists', path: ['n'], value: false },
];

function carryOut(writer: DocumentWriter, collection: string, one: Write): readonly [] {
  const isThere = writer.get(collection, one.id) !== undefined;
  if (one.kind === 'upsert') writer.upsert(collection, one.id, { n: one.n }, 'MERGE', isCounter);
  else if (one.kind === 'remove') writer.remove(collection, one.id);
  else if (one.kind === 'evict') writer.evict(collection, one.id);
  else if (isThere && one.kind === 'removeField')
    writer.update(collection, one.id, [{ kind: 'remove', path: ['n'] }], isCounter);
  else if (isThere) writer.update(collection, one.id, [{ kind: 'increment', path: ['views'], by: 1 }], isCounter);
  return [];
}

/** A client that does not see every document, nor every field. */
const restricted: Sight = { visible: { kind: 'lte', path: ['n'], value: 3 }, hidden: [['views']] };

const copiesOf = (collection: string) => [
  ...filters.map((filter) => new KeptCopy(collection, filter)),
  new KeptCopy(collection, undefined, restricted),
  new KeptCopy(collection, filters[1], restricted),
];

async function commit({ replica }: OpenReplica, collection: string, writes: readonly Write[]): Promise<void> {
  const transaction = replica.begin();
  try {
    for (const one of writes) transaction.request((writer) => carryOut(writer, collection, one));
    await replica.commit(transaction);
  } catch (error) {
    // A document whose last field was removed does not exist any more.
    if (!(error instanceof DocumentNotFoundError)) throw error;
  } finally {
    transaction.close();
  }
}

interface Site {
  readonly replicas: OpenReplica[];
  open(at: number): Promise<OpenReplica>;
}

async function play(site: Site, collection: string, steps: readonly Step[]): Promise<void> {
  const copies = copiesOf(collection);
  await takeSteps(site, collection, copies, steps);
  await checkCopies(site, copies);
}

async function takeSteps(
  site: Site,
  collection: string,
  copies: readonly KeptCopy[],
  steps: readonly Step[],
): Promise<void> {
  const replicaAt = (at: number): OpenReplica => {
    const replica = site.replicas[at % site.replicas.length];
    if (replica === undefined) throw new Error('a site has a replica');
    return replica;
  };
  for (const one of steps) {
    if (one.kind === 'write') await commit(replicaAt(one.at), collection, one.writes);
    else if (one.kind === 'page') await copies[one.copy]?.readPage(replicaAt(one.at), one.first);
    else {
      const index = one.at % site.replicas.length;
      await replicaAt(one.at).close();
      site.replicas[index] = await site.open(index);
    }
  }
}

async function checkCopies(site: Site, copies: readonly KeptCopy[]): Promise<void> {
  for (const replica of site.replicas) {
    for (const copy of copies) {
      await copy.readAll(replica, 2);
      expect(copy.has).toEqual(copy.shouldHave(replica));
    }
  }
}

describe('changes', () => {
  it('lead a client that pages at random moments to the result of a query', async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60 }), async (steps) => {
        await using folder = await temporaryFolder();
        const open = () => openEmbedded(folder.path);
        const site = { replicas: [await open()], open };
        try {
          await play(site, 'cars', steps);
        } finally {
          for (const replica of site.replicas) await replica.close();
        }
      }),
      { numRuns: scaled(30) },
    );
  }, 120_000);

  it('lead there a client whose pages take several steps, between which others write', async () => {
    await using folder = await temporaryFolder();
    await using a = await openEmbedded(folder.path);
    const count = 1_500;
    await commit(
      a,
      'cars',
      Array.from({ length: count }, (_, at) => ({ kind: 'upsert', id: `${at}`, n: at % 6 })),
    );
    let steps = 0;
    const writeSome = async () => {
      steps += 1;
      await commit(a, 'cars', [{ kind: 'upsert', id: `${(steps * 611) % count}`, n: steps % 5 }]);
      await commit(a, 'cars', [{ kind: 'remove', id: `${(steps * 389) % count}` }]);
    };
    for (const copy of copiesOf('cars')) {
      const before = steps;
      for (let hasMore = true; hasMore;) hasMore = await copy.readPage(a, 1_000, writeSome);
      expect(steps - before).toBeGreaterThan(5);
      expect([copy.has, copy.initial]).toEqual([copy.shouldHave(a), 1]);
    }
  });

  it('go on for a client whose token is from before the first write after a start', async () => {
    await using folder = await temporaryFolder();
    {
      await using first = await openEmbedded(folder.path);
      await commit(first, 'cars', [{ kind: 'upsert', id: 'a', n: 1 }]);
    }
    await using a = await openEmbedded(folder.path);
    const copy = new KeptCopy('cars', undefined);
    await copy.readAll(a, 10);
    await commit(a, 'cars', [{ kind: 'upsert', id: 'b', n: 1 }]);
    await copy.readAll(a, 10);
    expect([copy.has, copy.initial]).toEqual([copy.shouldHave(a), 1]);
  });

  it('send an evicted document again after a write to a hidden field', async () => {
    await using redis = await startRedis();
    await using a = await openOnRedis({ url: redis.url, name: 'a', path: undefined });
    await using b = await openOnRedis({ url: redis.url, name: 'b', path: undefined });
    const copy = new KeptCopy('cars', undefined, restricted);
    await commit(a, 'cars', [{ kind: 'upsert', id: 'a', n: 1 }]);
    await commit(a, 'cars', [{ kind: 'evict', id: 'a' }]);
    await copy.readAll(a, 10);
    await commit(a, 'cars', [{ kind: 'upsert', id: 'b', n: 1 }]);
    await copy.readAll(a, 10);
    expect([copy.has, copy.initial]).toEqual([{ b: '{"n":1}' }, 1]);
    await b.replica.waitFor(a.replica.token, 5_000);
    await commit(b, 'cars', [{ kind: 'increment', id: 'a' }]);
    await a.replica.waitFor(b.replica.token, 5_000);
    await copy.readAll(a, 1);
    expect(copy.has).toEqual({ a: '{"n":1}', b: '{"n":1}' });
  });

  it('lead there a client that pages at random moments while its replica is cut off, and afterwards', async () => {
    await using redis = await startRedis();
    await using proxy = await startProxy(redis);
    await using folder = await temporaryFolder();
    await using a = await openOnRedis({ url: `redis://127.0.0.1:${proxy.port}`, name: 'a', path: folder.path });
    const site = { replicas: [a], open: () => Promise.reject(new Error('no replica restarts')) };
    const steps = fc.array(
      step.filter(({ kind }) => kind !== 'restart'),
      { minLength: 5, maxLength: 15 },
    );
    // Many histories share one cut, as a replica needs a second to notice it.
    const histories = fc.array(fc.tuple(steps, steps, steps, steps), { minLength: 40, maxLength: 40 });
    const property = fc.property(histories, async (all) => {
      const clients = all.map((parts, index) => ({ parts, name: `cars${index}`, copies: copiesOf(`cars${index}`) }));
      for (const { parts, name, copies } of clients) await takeSteps(site, name, copies, parts[0]);
      proxy.cut();
      await eventually('a is cut off', () => !a.replica.status.connected);
      for (const [index, { parts, name, copies }] of clients.entries()) {
        await takeSteps(site, name, copies, parts[1]);
        if (index % 2 === 0) await checkCopies(site, copies);
        await takeSteps(site, name, copies, parts[2]);
      }
      proxy.heal();
      await eventually('a has handed all on', () => a.replica.status.connected && a.replica.status.unsent === 0);
      for (const { parts, name, copies } of clients) {
        await checkCopies(site, copies);
        await takeSteps(site, name, copies, parts[3]);
        await checkCopies(site, copies);
      }
    });
    await fc.assert(property, { numRuns: scaled(1), endOnFailure: true });
  }, 120_000);

  it('send a journaled write that undoes another, and the removal of a journaled document', async () => {
    await using redis = await startRedis();
    await using proxy = await startProxy(redis);
    await using folder = await temporaryFolder();
    await using a = await openOnRedis({ url: `redis://127.0.0.1:${proxy.port}`, name: 'a', path: folder.path });
    const copy = new KeptCopy('cars', undefined, restricted);
    await commit(a, 'cars', [{ kind: 'upsert', id: 'a', n: 1 }]);
    proxy.cut();
    await eventually('a is cut off', () => !a.replica.status.connected);
    for (const id of ['a', 'b']) await commit(a, 'cars', [{ kind: 'upsert', id, n: 2 }]);
    await copy.readAll(a, 10);
    await commit(a, 'cars', [{ kind: 'upsert', id: 'a', n: 1 }]);
    await commit(a, 'cars', [{ kind: 'remove', id: 'b' }]);
    await copy.readAll(a, 10);
    expect([copy.has, copy.initial]).toEqual([{ a: '{"n":1}' }, 1]);
  });

  it('lead there a client that switches between replicas, which restart from snapshots and disks', async () => {
    await using redis = await startRedis();
    await using folder = await temporaryFolder();
    const timing = { snapshotMinimumBytes: 1, newLogKeepMilliseconds: 0, leaseMilliseconds: 500, keepMilliseconds: 50 };
    const open = (at: number) =>
      openOnRedis({ url: redis.url, name: `r${at}`, path: at === 0 ? folder.path : undefined, timing });
    const site = { replicas: [await open(0), await open(1)], open };
    let runs = 0;
    try {
      await fc.assert(
        fc.property(fc.array(step, { minLength: 20, maxLength: 60 }), async (steps) => {
          runs += 1;
          await play(site, `cars${runs}`, steps);
        }),
        { numRuns: scaled(10), endOnFailure: true },
      );
    } finally {
      for (const replica of site.replicas) await replica.close();
    }
  }, 120_000);

  it('lead there a client that reads while its replica is cut off, and after the log was lost and healed', async () => {
    await using redis = await startRedis();
    await using proxy = await startProxy(redis);
    await using folder = await temporaryFolder();
    const url = `redis://127.0.0.1:${proxy.port}`;
    await using a = await openOnRedis({ url, name: 'a', path: folder.path });
    await using b = await openOnRedis({ url: redis.url, name: 'b', path: undefined });
    const copies = copiesOf('cars');
    const check = async (replica: OpenReplica) => {
      for (const copy of copies) {
        await copy.readAll(replica, 2);
        expect(copy.has).toEqual(copy.shouldHave(replica));
      }
    };
    const upserts = (...ids: readonly string[]) => ids.map((id): Write => ({ kind: 'upsert', id, n: 3 }));
    await commit(b, 'cars', upserts('a', 'b', 'c'));
    await a.replica.waitFor(b.replica.token, 5_000);
    await check(a);

    proxy.cut();
    await eventually('a is cut off', () => !a.replica.status.connected);
    await commit(a, 'cars', upserts('d', 'a'));
    await commit(a, 'cars', [{ kind: 'remove', id: 'b' }]);
    await commit(b, 'cars', [...upserts('e'), { kind: 'removeField', id: 'c' }]);
    await check(a);
    await check(a);
    expect(copies.map(({ initial }) => initial)).toEqual([1, 1, 1, 1, 1]);

    proxy.heal();
    await eventually('a has handed all on', () => a.replica.status.connected && a.replica.status.unsent === 0);
    await b.replica.waitFor(a.replica.token, 10_000);
    await check(b);
    expect(copies.map(({ initial }) => initial)).toEqual([1, 1, 1, 2, 2]);

    await redis.wipe();
    const logOf = ({ replica }: OpenReplica) => replica.status.version[0]?.log;
    const lost = logOf(a);
    await eventually('both are in a new log', () => logOf(a) !== lost && logOf(a) === logOf(b));
    await check(a);
    await eventually('b takes part', () => b.replica.status.connected);
    await commit(b, 'cars', [{ kind: 'remove', id: 'a' }]);
    await a.replica.waitFor(b.replica.token, 10_000);
    await check(a);
    expect(copies.map(({ initial }) => initial)).toEqual([2, 2, 2, 3, 3]);
  }, 60_000);
});
