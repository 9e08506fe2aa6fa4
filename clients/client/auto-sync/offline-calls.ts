/** `client.preload` and `client.evict`, with and without `autoSync`. */

import { idNamedBy } from '../../../resolvers/document-names.ts';
import { badInput, RequestError } from '../../connection/request-error.ts';
import type { IdRead } from '../../device/reads.ts';
import type { ClientRequest } from '../api/requests.ts';
import { notStored } from './errors.ts';
import { areRowsStored, type DeviceRows } from './host.ts';

interface DeclaredScopes extends DeviceRows {
  readonly signal: AbortSignal;
  /** Why a scope, or the whole sync, is refused. */
  readonly refusal: RequestError | undefined;
  readonly catchUps: { run(after: undefined): Promise<unknown> };
}

/** A preload without `autoSync`. It resolves once the stored rows answer the query. @throws {RequestError} */
export async function awaitDeclared(device: DeclaredScopes, request: ClientRequest): Promise<void> {
  const isAnswered = async () => (await device.shown.query(request)).kind === 'answered';
  if (!(await isAnswered())) await device.catchUps.run(undefined);
  const isCovered = await isAnswered();
  const areStored = await areRowsStored(device);
  if (device.signal.aborted) return;
  if (!areStored) throw new RequestError(notStored);
  if (!isCovered)
    throw device.refusal ?? badInput('preload: the scopes do not cover this query: set the option autoSync');
}

/** Checks the arguments of `client.evict`. @throws {RequestError} */
export function evictedRow({ store }: DeviceRows, collection: unknown, given: unknown): IdRead {
  const { copy } = store;
  const isUnknown = copy.manifest?.manifest.collections.every(({ name }) => name !== collection);
  if (typeof collection !== 'string' || isUnknown) throw badInput('evict: pass the name of a defined collection first');
  if (typeof given !== 'string') throw badInput(`evict: pass the id of a document of ${collection}`);
  const isStored = () => copy.scopes.some((scope) => scope.collection === collection && copy.has(scope.key, given));
  return { collection, id: idNamedBy(collection, given, isStored) };
}
