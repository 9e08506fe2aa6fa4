/**
 * Renews the tokens of live answers after a refusal, which would otherwise repeat for ever:
 * 1. A colleague changes a field that a live query does not select.
 * 2. The query gets no patch, and so no new token.
 * 3. The user removes that row. The server refuses, because the old token does not include the change.
 */
import { timeoutSignal } from '../../connection/signals.ts';
import { patienceMilliseconds } from '../link/server-operations.ts';
import type { CatchUps } from '../rows/catch-ups.ts';
import type { SeenState } from './seen-state.ts';

export interface RenewalContext {
  readonly seen: SeenState;
  readonly catchUps: Pick<CatchUps, 'flush'>;
}

export async function renewLiveAnswers({ seen, catchUps }: RenewalContext): Promise<void> {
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
