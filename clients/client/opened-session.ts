/** What the client does with all parts of a user's session at once. */
import type { LaterParts } from './later-parts.ts';
import type { Mutations } from './mutations.ts';
import type { Queries } from './queries/queries.ts';
import type { Session } from './session.ts';

export interface Opened {
  readonly session: Session;
  readonly mutations: Mutations;
  readonly queries: Queries;
  readonly later: LaterParts;
}

/** @returns false if the session has ended, or more is to be sent @throws {RequestError} */
export async function syncOnce({ session, mutations, later }: Opened): Promise<boolean> {
  const parts = await later.unlessEnded();
  if (parts === undefined) return false;
  const { files, lost, handBack } = parts;
  const isEmpty = () => !session.store.findPending();
  files.userFiles.hurry();
  await mutations.settled();
  await handBack?.settled();
  await session.catchUps.run(undefined);
  if (!isEmpty() && (await session.until(() => isEmpty() || session.refusal !== undefined)))
    await session.catchUps.run(undefined);
  if (session.refusal) throw session.refusal;
  await parts.derivation?.settled();
  await lost.settled();
  if (!files.userFiles.isIdle) {
    await files.idle();
    return false;
  }
  if (session.signal.aborted || !isEmpty()) return false;
  await files.userFiles.settled();
  return true;
}

export async function closeSession(opened: Opened | undefined, isCleared: boolean): Promise<void> {
  await opened?.mutations.settled();
  if (!isCleared) await opened?.queries.saved();
  await opened?.session.close(isCleared);
  await opened?.later.present?.handBack?.settled();
  await opened?.later.present?.files.userFiles.closed();
}
