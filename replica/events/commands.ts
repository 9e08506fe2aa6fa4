/**
 * Commands to sinks travel as an assignment to one system document. They count in the order of the log, whichever value
 * the document shows.
 */
import { isUndecodable } from '../../common/errors.ts';
import type { Delta, DocumentName } from '../crdt/delta.ts';
import type { Replica } from '../replica.ts';
import { decodeCommands, encodeCommands } from './sink-codec.ts';
import type { SinkCommand } from './sink-state.ts';

export type Writer = Pick<Replica, 'begin' | 'commit'>;

const commandsCollection = '__sinkCommands';
const none: readonly SinkCommand[] = [];

/** The record whose stamp tells when an existing sink began to select a collection. */
export const additionOf = (sink: string, collection: string): DocumentName => ({
  collection: '__sinkAdditions',
  id: `${sink} ${collection}`,
});

/** Resolves once the transaction is durable. @throws as `Replica.commit` does */
export async function sendCommands(
  replica: Writer,
  commands: readonly SinkCommand[],
  additions: readonly DocumentName[] = [],
): Promise<void> {
  const fields = { commands: encodeCommands(commands) };
  const transaction = replica.begin();
  try {
    transaction.request((writer) => writer.upsert(commandsCollection, 'last', fields, 'MERGE', () => false));
    for (const { collection, id } of additions)
      transaction.request((writer) => writer.upsert(collection, id, { isAdded: true }, 'MERGE', () => false));
    await replica.commit(transaction);
  } finally {
    transaction.close();
  }
}

/** No replica obeys commands that do not decode. */
export function commandsIn({ operations: [touched] }: Delta): readonly SinkCommand[] {
  if (touched?.collection !== commandsCollection) return none;
  try {
    return touched.operations.flatMap((one) => (one.kind === 'assign' ? decodeCommands(String(one.value)) : none));
  } catch (error) {
    if (isUndecodable(error)) return none;
    throw error;
  }
}
