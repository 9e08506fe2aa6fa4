/** The socket's handshake takes three round trips, which can pass while the storage opens. */
import { ignore } from '../../../common/ignore.ts';
import { probes } from '../../connection/documents.ts';
import { anySignal } from '../../connection/signals.ts';
import type { OnlineLink } from './online-link.ts';

/** The socket stays open for a while after the work, so the sync can take it over. The sync also reports a failure. */
export async function whileDialing<Value>(
  { connection, user, signal }: OnlineLink,
  work: Promise<Value>,
): Promise<Value> {
  const done = new AbortController();
  const ended = anySignal([signal, done.signal]);
  void connection.follow(probes.token, () => ({}), ignore, ended, { user, waiting: ignore }).catch(ignore);
  return await work.finally(() => done.abort());
}
