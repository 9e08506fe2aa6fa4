/** Conditional transactions over real adapters. test/simulation/conditions.test.ts has the cases with faults. */
import { describe, expect, it } from 'vitest';
import { transactionLimits } from '../../common/limits/transactions.ts';
import { DraftWriter } from '../../replica/crdt/writers.ts';
import type { Replica } from '../../replica/replica.ts';
import { rulingReach, wasVoid, withVoid } from '../../replica/state/prefix/rulings.ts';
import { openStore, type StoreOptions } from '../../replica/store/store.ts';
import type { Request, RequestResult } from '../../replica/transaction.ts';
import { startRedis } from '../servers/redis.ts';
import { CodeTakenError, coding, numbering, problemOfTickets, valuesIn } from '../simulation/tickets.ts';
import { newPath, rawRecords } from './lmdb/folders.ts';

const timing = { heartbeatMilliseconds: 50 };

async function open(options: StoreOptions) {
  const store = await openStore({ timing, ...options });
  await store.replica.ready;
  return { ...store, [Symbol.asyncDispose]: store.close };
}

async function send(replica: Replica, request: Request<RequestResult>): Promise<string> {
  const transaction = replica.begin();
  try {
    transaction.request(request);
    const { token, again } = await replica.commit(transaction);
    again?.close();
    return token;
  } finally {
    transaction.close();
  }
}

function shownAt(replica: Replica) {
  using view = replica.read();
  return { last: valuesIn(view, 'sequences').get('main')?.last, problem: problemOfTickets(view) };
}

async function folderFormat(path: string): Promise<unknown> {
  const record = (await rawRecords(path)).find(({ table, key }) => table === 'meta' && key.toString() === 'folder');
  return JSON.parse(String(record?.value)).format;
}

describe('an embedded site', () => {
  it('notes its format in its folder, so that a version that does not read it refuses the folder', async () => {
    const folder = await newPath();
    const store = await open({ folder });
    await store.close();

    expect([store.replica.siteFormat, await folderFormat(folder)]).toEqual([7, 7]);
  });

  it('C1: takes a large transaction, beside small ones at the same sequence', async () => {
    await using store = await open({ folder: await newPath() });
    const { replica } = store;
    const count = transactionLimits.appliedDocuments + 1;

    await Promise.all([
      send(replica, numbering('before')),
      send(replica, (writer) => Array.from({ length: count }, (_, index) => numbering(`t${index}`)(writer))),
      send(replica, numbering('after')),
    ]);

    expect(shownAt(replica)).toEqual({ last: count + 2, problem: undefined });
  });

  it('takes its format, numbers and values along into Redis', async () => {
    const folder = await newPath();
    await using redis = await startRedis();
    const embedded = await open({ folder });
    await send(embedded.replica, (writer) => [numbering('t1')(writer), coding('t1', 'x')(writer)]);
    await embedded.close();

    const moved = await open({ folder, redisUrl: redis.url });
    await expect.poll(() => moved.replica.siteFormat, { timeout: 20_000 }).toBe(7);
    await moved.close();
    await using other = await open({ redisUrl: redis.url, name: 'b' });
    await send(other.replica, numbering('t2'));

    await expect(send(other.replica, coding('t2', 'x'))).rejects.toThrow(CodeTakenError);
    expect([shownAt(other.replica), await folderFormat(folder)]).toEqual([{ last: 2, problem: undefined }, 6]);
  });
});

it('two replicas on Redis give twenty writers every number once', async () => {
  await using redis = await startRedis();
  await using a = await open({ redisUrl: redis.url, name: 'a' });
  await using b = await open({ redisUrl: redis.url, name: 'b' });
  const writer = async (index: number) => {
    for (const round of [1, 2, 3]) await send((index % 2 ? a : b).replica, numbering(`t${index}.${round}`));
  };

  await Promise.all(Array.from({ length: 20 }, (_, index) => writer(index)));
  await a.replica.waitFor(b.replica.token, 5_000);

  expect(shownAt(a.replica)).toEqual({ last: 60, problem: undefined });
});

it('C5: a ruling is known until a later range takes its document', () => {
  const writer = new DraftWriter('a.aaaaaaaa', 1, 1);
  const { positions } = transactionLimits.rulings;
  const early = withVoid(withVoid(undefined, 'log', 5, writer), 'log', positions - 1, writer);
  const late = withVoid(early, 'log', rulingReach + positions + 6, writer);
  const rulingsIn = (state: typeof early, log: string) =>
    [5, 6, positions - 1].map((position) => wasVoid({ state: () => state }, log, position));

  expect(rulingsIn(early, 'log')).toEqual([true, false, true]);
  expect(rulingsIn(early, 'another')).toEqual([false, false, false]);
  expect(rulingsIn(late, 'log')).toEqual([undefined, undefined, undefined]);
  expect(withVoid(late, 'log', 7, writer)).toBe(late);
});
