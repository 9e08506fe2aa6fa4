/** `client.preload` and `client.evict`, with and without `autoSync`. */
import { idNamedBy } from '../../resolvers/document-names.ts';
import { badInput } from '../connection/request-error.ts';
import type { Opened } from './opened-session.ts';
import type { ClientRequest } from './requests.ts';
import type { Session } from './session.ts';

/** @param present gives the session of the user who is signed in @throws {RequestError} */
export async function preload(present: () => Promise<Opened>, request: ClientRequest): Promise<void> {
  if (request.kind === 'mutation') throw badInput('preload takes queries: pass a mutation to execute');
  for (;;) {
    const { session, later } = await present();
    const parts = await later.unlessEnded();
    if (parts) await (parts.derivation ? parts.derivation.preload(request) : awaitDeclared(session, request));
    if (!session.signal.aborted) return;
  }
}

async function awaitDeclared(session: Session, request: ClientRequest): Promise<void> {
  const isAnswered = async () => (await session.shown.query(request)).kind === 'answered';
  if (await isAnswered()) return;
  await session.catchUps.run(undefined);
  if (session.signal.aborted || (await isAnswered())) return;
  throw session.refusal ?? badInput('preload: the scopes do not cover this query: set the option autoSync');
}

/** @throws {RequestError} */
export async function evict(
  { session, later }: Pick<Opened, 'session' | 'later'>,
  collection: unknown,
  given: unknown,
): Promise<boolean> {
  const { copy } = session.store;
  const isUnknown = copy.manifest?.manifest.collections.every(({ name }) => name !== collection);
  if (typeof collection !== 'string' || isUnknown) throw badInput('evict: pass the name of a defined collection first');
  if (typeof given !== 'string') throw badInput(`evict: pass the id of a document of ${collection}`);
  const isStored = () => copy.scopes.some((scope) => scope.collection === collection && copy.has(scope.key, given));
  const row = { collection, id: idNamedBy(collection, given, isStored) };
  return await (await later.get()).evict(row);
}
