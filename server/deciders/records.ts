/** Reads, writes and watches the system documents by which linked sites decide unique keys. */
import { deciderLimits } from '../../common/limits/unique-values.ts';
import type { Steps } from '../../replica/environment/turns.ts';
import type { Filter } from '../../replica/query/filters/filter.ts';
import type { DocumentChange } from '../../replica/query/live/result-change.ts';
import type { Touched } from '../../replica/query/live/watches.ts';
import type { Replica } from '../../replica/replica.ts';
import type { DocumentWriter } from '../../replica/transaction.ts';

/** The work may run several times. It runs at the end of a run, where a commit can wait for an index. */
export async function write(replica: Replica, work: (writer: DocumentWriter) => Steps<void>): Promise<void> {
  const transaction = replica.begin();
  try {
    transaction.request((writer) => {
      writer.atEnd(() => work(writer));
      return [];
    });
    (await replica.commit(transaction)).again?.close();
  } finally {
    transaction.close();
  }
}

export function* batchesOf<Item>(items: readonly Item[]): Generator<readonly Item[]> {
  const size = deciderLimits.batchRecords;
  for (let start = 0; start < items.length; start += size) yield items.slice(start, start + size);
}

export async function writeEach<Item>(
  replica: Replica,
  items: readonly Item[],
  work: (writer: DocumentWriter, item: Item) => unknown,
): Promise<void> {
  for (const batch of batchesOf(items))
    await write(replica, function* (writer) {
      for (const item of batch) {
        work(writer, item);
        yield;
      }
    });
}

/** @param changed must not throw or write; it gets undefined if anything may have changed */
export function watch(
  { watches }: Pick<Replica, 'watches'>,
  collections: readonly string[],
  changed: (changes: readonly DocumentChange[] | undefined) => void,
  filter?: Filter,
): Disposable {
  const judge = (touched: Touched | undefined) => changed(touched && [...touched.changes.values()].flat());
  const watcher = { judge, notify() {}, size: { queries: 0, readers: 0 } };
  const all = Array.from(new Set(collections), (collection) => ({ collection, filter, watcher }));
  for (const one of all) watches.add(one);
  return {
    [Symbol.dispose]() {
      for (const one of all) watches.delete(one);
    },
  };
}
