/** The bridge and the other replicas of a spoke reach each other by a write to a system document. */
import type { DocumentName } from '../../crdt/delta.ts';
import type { ValueObject } from '../../values/value.ts';
import type { Writer } from './adoption.ts';

/** @throws as `Replica.commit` does */
export async function writeCommand(replica: Writer, { collection, id }: DocumentName, fields: ValueObject) {
  const transaction = replica.begin();
  try {
    transaction.request((writer) => writer.upsert(collection, id, fields, 'MERGE', () => false));
    await replica.commit(transaction);
  } finally {
    transaction.close();
  }
}
