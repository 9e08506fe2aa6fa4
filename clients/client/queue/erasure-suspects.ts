/** X48. The documents whose erasure may be why a write was refused. */
import type { DocumentName } from '../../../replica/crdt/delta.ts';
import { erasureIn } from '../../connection/refused-writes.ts';
import type { OperationWrite } from './operation-queue.ts';

/** Each takes a request. A footprint has the nearest references first. */
const mostSuspects = 10;

/** A rule that follows a reference names none. */
export function suspectsOf({ errors, footprint }: OperationWrite): readonly DocumentName[] {
  const { code, erased, collection, id } = erasureIn(errors) ?? errors?.[0]?.extensions ?? {};
  if (erased && typeof collection === 'string' && typeof id === 'string') return [{ collection, id }];
  if (footprint === undefined || (code !== 'FORBIDDEN' && code !== 'DOCUMENT_NOT_FOUND')) return [];
  return [...footprint.needs, ...footprint.changes].slice(0, mostSuspects).map((key) => {
    const space = key.indexOf(' ');
    return { collection: key.slice(0, space), id: key.slice(space + 1) };
  });
}
