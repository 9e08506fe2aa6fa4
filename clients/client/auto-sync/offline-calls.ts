/** `client.preload` and `client.evict`, with and without `autoSync`. */

import { idNamedBy } from '../../../resolvers/document-names.ts';
import { badInput } from '../../connection/request-error.ts';
import type { IdRead } from '../../device/reads.ts';
import type { ClientRequest } from '../api/requests.ts';
import type { Session } from '../session/session.ts';

/** A preload without `autoSync`. @throws {RequestError} */
export async function awaitDeclared(session: Session, request: ClientRequest): Promise<void> {
  const isAnswered = async () => (await session.shown.query(request)).kind === 'answered';
  if (await isAnswered()) return;
  await session.catchUps.run(undefined);
  if (session.signal.aborted || (await isAnswered())) return;
  throw session.refusal ?? badInput('preload: the scopes do not cover this query: set the option autoSync');
}

/** @throws {RequestError} */
export function evictedRow(session: Session, collection: unknown, given: unknown): IdRead {
  const { copy } = session.store;
  const isUnknown = copy.manifest?.manifest.collections.every(({ name }) => name !== collection);
  if (typeof collection !== 'string' || isUnknown) throw badInput('evict: pass the name of a defined collection first');
  if (typeof given !== 'string') throw badInput(`evict: pass the id of a document of ${collection}`);
  const isStored = () => copy.scopes.some((scope) => scope.collection === collection && copy.has(scope.key, given));
  return { collection, id: idNamedBy(collection, given, isStored) };
}
