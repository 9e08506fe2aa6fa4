/**
 * Reads the documents of an embedded site from a folder of format 1, which has them beside the log, as of its head.
 * They are copied to the folder's table when it is opened.
 */
import { MalformedBytesError, UnknownFormatError } from '../../../common/errors.ts';
import { turnLimits } from '../../../common/limits/turns.ts';
import { decodeDocument } from '../../codec/document-codec.ts';
import { documentExists } from '../../crdt/document.ts';
import type { Log } from '../../log/log.ts';
import { parseNumber } from '../../log/sealed.ts';
import type { DocumentTable, TableChange, TableDocument, Tables } from '../../table/table.ts';
import { documentOfKey, numberBytes, numberOfKey } from '../keys.ts';
import type { Store } from '../store.ts';
import type { Table } from '../table.ts';

const nothing: TableChange = { documents: [], origins: new Map(), runs: [], whole: undefined };

/**
 * Moves the documents to the table. Can be repeated if it was interrupted.
 * @param recordFormat stores that the folder is of the present format
 * @throws {MalformedBytesError} a record does not decode @throws {StoreUnavailableError}
 */
export async function upgradeFormat1(
  store: Store,
  log: Log,
  tables: Tables,
  recordFormat: () => Promise<void>,
): Promise<void> {
  const states = store.table('states');
  const removed = store.table('removed');
  const head = await log.head();
  if (head) {
    // Read everything before the first write, as another version may have written the folder.
    for (const { key, value } of states.getRange()) check(key, value);
    const table = tables.begin();
    await copy(table, documentsIn(states));
    await copy(table, removalsIn(removed, states));
    const whole = { head, closedLogs: [], skipped: [], keptFrom: head.position };
    await table.write({ ...nothing, origins: await log.origins(), whole });
  }
  // Until then, the next start would read the old records again.
  await recordFormat();
  for (const old of [states, removed]) await old.database.clearAsync();
}

/** @throws {MalformedBytesError} @throws {UnknownFormatError} */
function check(key: Buffer, value: Buffer): void {
  const { collection, id } = documentOfKey(key);
  try {
    decodeDocument(value);
  } catch (error) {
    const what = `the stored state of document ${JSON.stringify(id)} of collection ${JSON.stringify(collection)}`;
    if (error instanceof UnknownFormatError) throw new UnknownFormatError(what, error.format);
    const why = error instanceof MalformedBytesError ? `: ${error.message}` : '';
    throw new MalformedBytesError(`${what} does not decode${why}`, { cause: error });
  }
}

async function copy(table: DocumentTable, documents: Iterable<TableDocument>): Promise<void> {
  let some: TableDocument[] = [];
  for (const document of documents) {
    some.push(document);
    if (some.length < turnLimits.keysPerTurn) continue;
    await table.write({ ...nothing, documents: some });
    some = [];
  }
  await table.write({ ...nothing, documents: some });
}

function* documentsIn(states: Table): Generator<TableDocument> {
  for (const { key, value } of states.getRange()) yield { ...documentOfKey(key), state: value, removed: undefined };
}

/** The oldest first. Skips documents that were written again. */
function* removalsIn(removed: Table, states: Table): Generator<TableDocument> {
  for (const { key, value } of removed.getRange()) {
    const state = states.get(key.subarray(numberBytes));
    if (state && documentExists(decodeDocument(state))) continue;
    const document = documentOfKey(key.subarray(numberBytes));
    const time = parseNumber(value.toString('latin1')) ?? 0;
    yield { ...document, state, removed: { ...document, position: numberOfKey(key.subarray(0, numberBytes)), time } };
  }
}
