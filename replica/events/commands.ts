/**
 * Commands to sinks travel as an assignment to one system document. They count in the order of the log, whichever value
 * the document shows.
 */
import { isUndecodable } from '../../common/errors.ts';
import type { Delta } from '../crdt/delta.ts';
import type { Replica } from '../replica.ts';
import { decodeCommands, encodeCommands } from './sink-codec.ts';
import type { SinkCommand } from './sink-state.ts';

export type Writer = Pick<Replica, 'begin' | 'commit'>;

const commandsCollection = '__sinkCommands';
const none: readonly SinkCommand[] = [];

/** Resolves once the transaction is durable. @throws as `Replica.commit` does */
export async function sendCommands(replica: Writer, commands: readonly SinkCommand[]): Promise<void> {
  const fields = { commands: encodeCommands(commands) };
  const transaction = replica.begin();
  try {
    transaction.request((writer) => writer.upsert(commandsCollection, 'last', fields, 'MERGE', () => false));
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
