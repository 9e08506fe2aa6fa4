/** What the client does with all parts of a user's session at once. */

import { badInput } from '../../connection/request-error.ts';
import type { ClientRequest } from '../api/requests.ts';
import type { Mutations } from '../mutations/mutations.ts';
import type { Queries } from '../watches/queries.ts';
import type { LaterParts } from './later-parts.ts';
import type { Session } from './session.ts';

export interface Opened {
  readonly session: Session;
  readonly mutations: Mutations;
  readonly queries: Queries;
  readonly later: LaterParts;
}

/** @returns false if the session has ended, or more is to be sent @throws {RequestError} */
export async function syncOnce({ mutations, later }: Opened): Promise<boolean> {
  const parts = await later.unlessEnded();
  return parts !== undefined && (await parts.syncOnce(() => mutations.settled()));
}

/** @param present gives the session of the user who is signed in @throws {RequestError} */
export async function preload(present: () => Promise<Opened>, request: ClientRequest): Promise<void> {
  if (request.kind === 'mutation') throw badInput('preload takes queries: pass a mutation to execute');
  for (;;) {
    const { session, later } = await present();
    const parts = await later.unlessEnded();
    await parts?.preload(request);
    if (!session.signal.aborted) return;
  }
}

export async function closeSession(opened: Opened | undefined, isCleared: boolean): Promise<void> {
  await opened?.mutations.settled();
  if (!isCleared) await opened?.queries.saved();
  await opened?.session.close(isCleared);
  await opened?.later.present?.handBack?.settled();
  await opened?.later.present?.files.userFiles.closed();
}
