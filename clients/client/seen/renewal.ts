/**
 * A live query gets a new token only with a patch. If a colleague changes a field that the query does not select, the
 * token stays old, and each removal of that row would be refused. So a refusal renews the tokens of live answers.
 */
import { timeoutSignal } from '../../connection/signals.ts';
import { patienceMilliseconds } from '../link/server-operations.ts';
import type { Session } from '../session/session.ts';

export async function renewLiveAnswers(session: Session): Promise<void> {
  const { seen, catchUps } = session;
  const answers = [...seen.liveAnswers];
  if (answers.length === 0) return;
  const limit = timeoutSignal(patienceMilliseconds);
  // The first round trip fetches a current token, and the second waits for all patches up to that token.
  await catchUps.flush(undefined, limit);
  const token = seen.lastContact;
  await catchUps.flush(token, limit);
  if (limit.aborted) return;
  // An answer that no patch has replaced holds for the new token too.
  for (const answer of answers) if (seen.liveAnswers.has(answer)) seen.noteShown(answer, token);
}
