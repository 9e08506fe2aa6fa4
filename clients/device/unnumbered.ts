/**
 * A row that was made on the device may lack the number of its sequence. A correct resolver can fail for that reason
 * alone, so its field is then a value that only the server has, and no fault of the app.
 */
import { serverFieldsOf } from '../../definitions/server-fields.ts';
import { valueAt } from '../../replica/crdt/document.ts';
import type { SharedReader } from '../../resolvers/shared-context.ts';
import { ResolverDocument } from '../../resolvers/typed/resolver-documents.ts';
import { WrittenRow } from './row.ts';

/** The readers whose run has given such a row to the app's code. That may have copied the null into any later value. */
const readers = new WeakSet<SharedReader>();

function lacksNumber(value: unknown): boolean {
  if (!(value instanceof ResolverDocument)) return false;
  const { definition, document } = ResolverDocument.typed(value);
  if (!(document instanceof WrittenRow)) return false;
  const sequences = serverFieldsOf(definition).filter(({ source }) => source.kind === 'sequence');
  return sequences.some(({ path }) => valueAt(document.state, path) == null);
}

/** Call it with each document, or list of documents, that the app's code gets. */
export function noteUnnumbered<Given>(reader: SharedReader, given: Given): Given {
  if ([given].flat().some(lacksNumber)) readers.add(reader);
  return given;
}

export const hasGivenUnnumbered = (reader: SharedReader): boolean => readers.has(reader);
