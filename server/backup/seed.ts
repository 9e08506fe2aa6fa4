/** Fetches the store that SEED_FROM names: from a running peer, as a backup does, or from the newest backup. */
import { asError } from '../../common/as-error.ts';
import { SeedUnusableError } from '../../common/errors.ts';
import { seedLimits } from '../../common/limits/snapshots.ts';
import { printable } from '../../common/printable.ts';
import type { Timers } from '../../replica/environment/timers.ts';
import type { FetchStore } from '../../replica/lmdb/copied-folder.ts';
import { storeFile } from '../../replica/lmdb/store.ts';
import type { Configuration } from '../config/configuration.ts';
import type { Environment } from '../config/kinds.ts';
import { untilAborted, wait } from '../jobs/waiting.ts';
import { backupMediaType, saveAnswer } from './answer.ts';
import { backupsIn, findBackup } from './backup-list.ts';
import { saveAndHash } from './hashes.ts';
import { openPlace } from './place.ts';

export function seedSourceOf(
  { seedFrom, identity }: Configuration,
  timers: Timers,
  environment: Environment | undefined,
): FetchStore | undefined {
  if (seedFrom === undefined) return undefined;
  return seedFrom instanceof URL ? fromPeer(seedFrom, identity.adminSecret, timers) : fromBackup(seedFrom, environment);
}

function fromBackup(target: string, environment: Environment | undefined): FetchStore {
  return async (file, signal) => {
    using place = await openPlace(target, environment);
    if ((await untilAborted(backupsIn(place), signal)).length === 0)
      throw new SeedUnusableError(`${target} has no complete backup: name a place of backups, or a replica's URL`);
    const { prefix, description } = await untilAborted(findBackup(place), signal);
    const path = `${prefix}${storeFile}`;
    const bytes = await untilAborted(place.open(path), signal);
    const found = bytes && (await untilAborted(saveAndHash(bytes, file, signal), signal));
    if (found !== description.sha256) throw new SeedUnusableError(`${place.locate(path)} is missing or damaged`);
  };
}

function fromPeer(peer: URL, adminSecret: string | undefined, timers: Timers): FetchStore {
  const { waitMilliseconds, busyMilliseconds, retryMilliseconds } = seedLimits;
  // The log has whatever the copy lacks.
  const url = new URL(`backup?wait=${waitMilliseconds / 1_000}&allow-incomplete`, peer.href.replace(/\/$/, ''));
  const headers = {
    'content-type': 'application/json',
    ...(adminSecret !== undefined && { authorization: `Bearer ${adminSecret}` }),
  };
  return async (file, closed) => {
    const until = timers.now() + busyMilliseconds;
    do {
      using silence = new SilenceWatch(timers);
      const signal = AbortSignal.any([closed, silence.signal]);
      const asked = fetch(url, { method: 'POST', headers, redirect: 'error', signal }).catch((error: unknown) => {
        signal.throwIfAborted();
        throw new SeedUnusableError(`no replica answers at ${peer}: ${asError(error).cause ?? error}`);
      });
      const response = await untilAborted(asked, signal);
      if (response.status === 429) continue;
      if (response.body === null || response.headers.get('content-type') !== backupMediaType) {
        const remedy = [401, 403].includes(response.status)
          ? 'give both replicas the same ADMIN_SECRET'
          : 'name a replica that is ready and has a DATA_DIR';
        throw new SeedUnusableError(`${peer} answers with status ${response.status}: ${remedy}`);
      }
      const saved = saveAnswer(silence.over(response.body), file, (preamble) => {
        if ('problem' in preamble) throw new SeedUnusableError(`${peer} sends no copy: ${printable(preamble.problem)}`);
        return preamble;
      });
      if (await untilAborted(saved, signal)) return;
      throw new SeedUnusableError(`the copy from ${peer} did not arrive whole`);
    } while (timers.now() < until && (await wait(timers, retryMilliseconds, closed)));
    throw new SeedUnusableError(`${peer} is busy with other copies`);
  };
}

/** Ends a request when it is disposed, or nothing arrives: a machine that is lost closes no connection. */
class SilenceWatch implements Disposable {
  readonly #ended = new AbortController();
  readonly signal = this.#ended.signal;
  readonly #timers: Timers;
  #timer: Disposable | undefined;

  constructor(timers: Timers) {
    this.#timers = timers;
    this.#restart();
  }

  async *over(body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const bytes of body) {
      this.signal.throwIfAborted();
      this.#restart();
      yield bytes;
    }
  }

  #restart(): void {
    this.#timer?.[Symbol.dispose]();
    this.#timer = this.#timers.after(seedLimits.silenceMilliseconds, () =>
      this.#ended.abort(new SeedUnusableError('the peer has stopped sending')),
    );
  }

  [Symbol.dispose](): void {
    this.#timer?.[Symbol.dispose]();
    this.#ended.abort();
  }
}
