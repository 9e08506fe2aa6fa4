/** Finds the documents whose erasure may have caused a refusal, so that the device can drop their files. */
import type { DocumentName } from '../../../replica/crdt/delta.ts';
import { erasureIn } from '../../connection/refused-writes.ts';
import type { OperationWrite } from './operation-queue.ts';

/** Checking a document takes a request. A footprint lists the nearest references first, so those are checked. */
const mostSuspects = 10;

/** The error of an access rule names no document, so each one that the rule may have read is a suspect. */
export function suspectsOf({ errors, footprint }: OperationWrite): readonly DocumentName[] {
  const { code, erased, collection, id } = erasureIn(errors) ?? errors?.[0]?.extensions ?? {};
  if (erased && typeof collection === 'string' && typeof id === 'string') return [{ collection, id }];
  if (footprint === undefined || (code !== 'FORBIDDEN' && code !== 'DOCUMENT_NOT_FOUND')) return [];
  return [...footprint.needs, ...footprint.changes].slice(0, mostSuspects).map((key) => {
    const space = key.indexOf(' ');
    return { collection: key.slice(0, space), id: key.slice(space + 1) };
  });
}
