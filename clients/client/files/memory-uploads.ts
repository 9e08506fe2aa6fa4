/** Uploads the files of a mutation that the device cannot store. The usual uploader runs over a storage in memory. */
import { probes } from '../../connection/documents.ts';
import { newKey } from '../../connection/random.ts';
import { RequestError, raise } from '../../connection/request-error.ts';
import { anySignal, timeoutSignal } from '../../connection/signals.ts';
import { Status } from '../../connection/status.ts';
import { WritableStore } from '../../connection/store.ts';
import type { OwnFile } from '../../files/file-entries.ts';
import { UserFiles } from '../../files/user-files.ts';
import { Outbox } from '../../outbox/outbox.ts';
import { memoryStorage } from '../../storage/memory-storage.ts';
import type { FileVariable } from '../api/requests.ts';
import type { OnlineLink } from '../link/online-link.ts';
import { isOnline, patienceMilliseconds } from '../link/server-operations.ts';
import { Waiters } from '../link/waiters.ts';
import { queueNameOf } from '../queue/operation-queue.ts';

/**
 * Puts the ids of the files into the mutation's variables.
 * @returns these ids; undefined if the server does not answer @throws {RequestError} the server refuses a file
 */
export async function uploadFromMemory(
  link: OnlineLink,
  variables: readonly FileVariable[],
): Promise<readonly string[] | undefined> {
  if (!(await isOnline(link))) return undefined;
  const ended = new AbortController();
  const signal = anySignal([link.signal, ended.signal]);
  const files = filesInMemory(link, signal);
  try {
    const ids: string[] = [];
    for (const { file, setId } of variables) {
      const { id } = await files.add(file, {});
      const uploaded = await untilUploaded(files, id, signal);
      if (!uploaded || !(await includeInToken(link, uploaded.token))) return undefined;
      await files.evict(id, true);
      setId(id);
      ids.push(id);
    }
    return ids;
  } finally {
    ended.abort();
  }
}

const filesInMemory = ({ connection, user }: OnlineLink, signal: AbortSignal) =>
  new UserFiles({
    connection,
    user,
    signal,
    storage: memoryStorage(),
    name: newKey(),
    status: new Status(),
    cacheBytes: 0,
    sha256: undefined,
    // No storage keeps this file, so a pause cannot hold it for later.
    pauseChoice: new WritableStore({ isPaused: false, at: 0 }),
    isLeader: () => true,
    token: () => undefined,
  });

/** @returns undefined if the upload stands still for too long @throws {RequestError} */
async function untilUploaded(files: UserFiles, id: string, signal: AbortSignal): Promise<OwnFile['uploaded']> {
  const waiters = new Waiters(signal);
  const entry = () => files.store.entries.get(id);
  const unsubscribe = files.subscribe(() => waiters.check());
  try {
    for (;;) {
      const last = entry();
      if (last?.own?.errors) throw new RequestError(last.own.errors);
      if (last?.own?.uploaded) return last.own.uploaded;
      if (!(await waiters.until(() => entry() !== last, timeoutSignal(patienceMilliseconds)))) return undefined;
    }
  } finally {
    unsubscribe();
  }
}

/** Makes the token of later requests include an upload, because the mutation may reach another replica. */
async function includeInToken(link: OnlineLink, token: string | undefined): Promise<boolean> {
  const { connection, user } = link;
  const body = { query: probes.stamp, extensions: { causality: { token } } };
  const signal = timeoutSignal(patienceMilliseconds);
  const options = { user, signal, token: link.token, member: 'data', waiting: raise };
  const answer = await connection.post('', body, options).catch(() => undefined);
  Outbox.of(connection).accepted({ source: queueNameOf(user) }, answer?.token);
  return answer !== undefined;
}
