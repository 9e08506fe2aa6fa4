/** A site of people, some of whom are erased and forgotten. */

import { expect } from 'vitest';
import { tombstoneId, tombstonesCollection } from '../../../replica/erasure/tombstones.ts';
import { sha1 } from '../../../replica/log/sealed.ts';
import type { IndexOption } from '../../../replica/query/indexes/index-shape.ts';
import { openStore, type StoreOptions } from '../../../replica/store/store.ts';
import type { DocumentWriter } from '../../../replica/transaction.ts';
import { eventually } from '../../servers/wait.ts';
import { type OpenReplica, readAll, upsert } from '../replicas.ts';

/** Only the people who leave have these words. */
export const secrets = ['Zyxwéquist', 'Quibblewick'];

const indexes: readonly IndexOption[] = [
  { collection: 'people', path: ['name'] },
  { collection: 'people', fields: [{ kind: 'words', path: [], paths: [['about']], version: '' }] },
];
const timing = { heartbeatMilliseconds: 50, keepMilliseconds: 50, retryMilliseconds: [20, 50] } as const;

export async function open(options: StoreOptions) {
  const store = await openStore({ indexes, ...options, timing: { ...timing, ...options.timing } });
  await store.replica.ready;
  return { ...store, [Symbol.asyncDispose]: store.close };
}

const leaves = (number: number) => number % 4 === 1;
const numbers = (count: number) => [...Array(count).keys()];

function personOf(number: number) {
  const [name, word] = leaves(number) ? secrets : ['Stays', 'ordinary'];
  const start = sha1(`${number}`).slice(0, 4);
  return { name: `${start} ${name}`, about: `likes x${start}${word} `.repeat(number % 50 === 1 ? 300 : 1) };
}

async function inBatches(
  { replica }: OpenReplica,
  all: number[],
  write: (writer: DocumentWriter, at: number) => unknown,
) {
  while (all.length > 0) {
    const transaction = replica.begin();
    // The last batches are small, so they share the nodes of a stream with later entries.
    for (const number of all.splice(0, Math.ceil(all.length / 3)))
      transaction.request((writer) => {
        write(writer, number);
        return [];
      });
    await replica.commit(transaction).finally(() => transaction.close());
  }
}

export const addPeople = (at: OpenReplica, count: number) =>
  inBatches(at, numbers(count), (writer, number) =>
    writer.upsert('people', `p${number}`, personOf(number), 'MERGE', () => false),
  );

export const eraseLeavers = (at: OpenReplica, count: number) =>
  inBatches(at, numbers(count).filter(leaves), (writer, number) => {
    const name = { collection: 'people', id: `p${number}` };
    writer.remove(name.collection, name.id);
    writer.upsert(tombstonesCollection, tombstoneId(name), { erasure: 'e', time: 1 }, 'MERGE', () => false);
  });

export function expectOthers(at: OpenReplica, count: number): void {
  const others = numbers(count).filter((number) => !leaves(number));
  expect(readAll(at, 'people')).toEqual(Object.fromEntries(others.map((number) => [`p${number}`, personOf(number)])));
  expect(at.replica.counters.damagedIndexes).toBe(0);
}

export const forgotten = ({ replica }: OpenReplica, request = 1) =>
  eventually('the request is done', () => replica.forgetting.status(request).isDone, 60_000).catch((cause: unknown) => {
    throw new Error(JSON.stringify(replica.forgetting.status(request)), { cause });
  });

/** Writes notes without a pause. @returns the ids of those that were answered */
export async function writingUntil(at: OpenReplica, end: Promise<unknown>): Promise<readonly string[]> {
  const ids: string[] = [];
  let isOver = false;
  const write = async () => {
    for (; !isOver; ids.push(`n${ids.length}`)) await upsert(at, 'notes', { _id: `n${ids.length}`, text: 'kept' });
  };
  const ended = end.finally(() => {
    isOver = true;
  });
  await Promise.all([write(), ended]);
  return ids.sort();
}
