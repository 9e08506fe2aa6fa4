/** Commits that are too large for one turn. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { decodeDelta } from '../../../replica/codec/delta-codec.ts';
import { documentValue } from '../../../replica/crdt/document.ts';
import { atOnce, done } from '../../../replica/environment/turns.ts';
import type { DocumentWriter } from '../../../replica/transaction.ts';
import { objectFromJson } from '../../../replica/values/json.ts';
import { prefixAt } from '../prefixes.ts';
import { write } from '../sync/inside.ts';
import { me, noCounter, other, setUp } from './set-up.ts';

const ids = ['audi', 'bmw', 'vw'];

function raise(writer: DocumentWriter, id: string) {
  const document = writer.get('cars', id);
  const n = Number(document ? documentValue(document.state).n : 0) + 1;
  return writer.upsert('cars', id, objectFromJson({ n }, 'document'), 'MERGE', noCounter);
}

function large() {
  const parts = setUp({ appliedDocuments: 1 }, 1);
  const { site, transactions } = parts;
  /** Begins a transaction that reads a number of each document, and writes the next one. */
  const raising = (raised: readonly string[]) => {
    const transaction = transactions.begin();
    for (const id of raised) transaction.request((writer) => raise(writer, id));
    return transaction;
  };
  const pass = async () => {
    site.timers.advance(0);
    await nextTurn();
  };
  const finish = async () => {
    while (site.timers.pending > 0) await pass();
  };
  return { ...parts, raising, pass, finish };
}

describe('a transaction that is too large for one turn', () => {
  it('is staged as a whole, in a later turn', async () => {
    const { inside, queue, transactions, raising, finish } = large();
    const committed = transactions.commit(raising(ids));
    expect([queue.pushed, ids.map((id) => inside.staged(id))]).toEqual([[], [undefined, undefined, undefined]]);
    await finish();
    expect((await committed).write).toBe(`${me}:1`);
    expect([ids.map((id) => inside.staged(id)), inside.state.staging.views.size]).toEqual([[1, 1, 1], 0]);
  });

  it('is the only kind that pauses: a small one is staged at once, even if the turn is over', async () => {
    const { site, queue, transactions, upsert } = setUp({ appliedDocuments: 3 }, 0);
    const transaction = upsert(1);
    transaction.request((writer) => ids.map((id) => raise(writer, id)));
    const committed = transactions.commit(transaction, undefined, () => {});
    expect([site.turns.isOver, queue.pushed.length]).toEqual([true, 1]);
    await committed;
  });

  it('is encoded like any other, while others are encoded between its turns', async () => {
    const [one, another] = [large(), large()];
    const committed = [one.transactions.commit(one.raising(ids))];
    for (let turn = 0; one.queue.pushed.length === 0; turn += 1) {
      committed.push(another.transactions.commit(another.upsert(turn)));
      await one.pass();
    }
    await Promise.all(committed);
    for (const { bytes, delta } of one.queue.pushed) expect(decodeDelta(bytes)).toEqual(delta);
  });

  it('comes before the commits that follow it, which see its writes', async () => {
    const { inside, queue, transactions, raising, finish } = large();
    const committed = [ids, ['vw'], ids, ['vw']].map((raised) => transactions.commit(raising(raised)));
    expect(queue.pushed).toEqual([]);
    await finish();
    expect((await Promise.all(committed)).map(({ write }) => write)).toEqual([1, 2, 3, 4].map((n) => `${me}:${n}`));
    expect(ids.map((id) => inside.staged(id))).toEqual([2, 2, 4]);
  });

  it('does not hold up the commits that follow it if it fails', async () => {
    const { inside, transactions, raising, finish } = large();
    const refused = transactions.commit(raising(ids), undefined, ({ after }) => {
      if (after?.id === 'vw') throw new Error('not this one');
    });
    const committed = transactions.commit(raising(['audi']));
    await Promise.all([expect(refused).rejects.toThrow('not this one'), finish()]);
    expect([(await committed).write, inside.staged('audi'), inside.staged('bmw')]).toEqual([`${me}:1`, 1, undefined]);
  });

  it('is concurrent with what the log brings meanwhile', async () => {
    const { site, inside, queue, transactions, raising, finish } = large();
    const committed = transactions.commit(raising(ids));
    for (const entry of site.append(write(other, 1, { id: 'fiat' }))) inside.follower.offer(entry);
    await finish();
    await committed;
    expect([inside.state.head.position, queue.pushed[0]?.delta.context.position]).toEqual([1, 0]);
  });

  it('runs again if a transaction that it saw is refused meanwhile', async () => {
    const { inside, queue, transactions, raising, finish, stage } = large();
    stage(7);
    const committed = transactions.commit(raising(ids));
    for (const refused of queue.pushed.splice(0)) inside.state.unstage(refused);
    queue.numbers.clear();
    queue.withdrawnCount += 1;
    await finish();
    (await committed).again?.close();
    expect([inside.staged('vw'), queue.pushed[0]?.numberBefore, inside.state.staging.views.size]).toEqual([1, 0, 0]);
  });

  it('runs again if the state is swapped meanwhile', async () => {
    const { site, inside, queue, transactions, raising, finish, stage } = large();
    const transaction = raising(ids);
    stage(7);
    const committed = transactions.commit(transaction);
    site.append(write(other, 1, { id: 'fiat' }));
    inside.state.replace({ prefix: prefixAt(site.head), journaled: [], pending: [] });
    await finish();
    (await committed).again?.close();
    const context = queue.pushed.at(-1)?.delta.context;
    expect([inside.staged('vw'), context?.position, inside.state.staging.views.size]).toEqual([1, 1, 0]);
  });

  it('writes nothing if the replica stops meanwhile', async () => {
    const { inside, queue, transactions, raising, finish, stage } = large();
    const transaction = raising(ids);
    stage(7);
    const committed = transactions.commit(transaction);
    queue.isOpen = false;
    await Promise.all([expect(committed).rejects.toMatchObject({ code: 'STORE_UNAVAILABLE' }), finish()]);
    expect([queue.pushed.length, inside.state.staging.views.size]).toEqual([1, 0]);
  });
});

it('L65: a large eviction is one change; the indexes follow in later turns, or as soon as a query needs them', async () => {
  const { site, inside, transactions, finish } = large();
  for (const [index, id] of [...ids, 'fiat'].entries())
    for (const entry of site.append(write(other, index + 1, { id }))) inside.follower.offer(entry);
  const transaction = transactions.begin();
  transaction.request((writer) => ids.filter((id) => writer.evict('cars', id)));
  const changed = new Promise((resolve) =>
    inside.state.watch({ changed: (changes) => resolve(changes.map(({ id }) => id)) }),
  );
  const timers = site.timers.pending;
  const committed = transactions.commit(transaction);
  expect([await changed, site.timers.pending]).toEqual([ids, timers + 1]);
  const index = inside.state.durable.index('cars', ['_id']);
  expect([index?.length, index?.idAt(0)]).toEqual([1, 'fiat']);
  await finish();
  await committed;
});

it('a mutation that found its documents before a swap without a list fails with STORE_UNAVAILABLE', async () => {
  const { site, inside, queue, transactions } = setUp();
  const transaction = transactions.begin();
  atOnce(
    transaction.requestMany(
      'cars',
      () => done(undefined),
      (writer, ids) => done(ids.map((id) => raise(writer, id))),
    ),
  );
  inside.state.replace({ prefix: prefixAt(site.head), journaled: [], pending: [] });
  await expect(transactions.commit(transaction)).rejects.toMatchObject({ code: 'STORE_UNAVAILABLE' });
  expect(queue.pushed).toEqual([]);
});
