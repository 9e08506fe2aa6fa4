/** V7. Deletes the data of users whose sessions have ended, but for their unsent mutations. */
import type { Connection } from '../../connection/connection.ts';
import { endedSessionsOf } from '../../connection/ended-sessions.ts';
import { Lock } from '../../connection/lock.ts';
import { Retry } from '../../connection/retry.ts';
import { anySignal } from '../../connection/signals.ts';
import { onEndedSessions } from '../../connection/token-sessions.ts';
import { isSomebody, type User } from '../../connection/users.ts';
import type { DeviceStorage } from '../../storage/storage.ts';
import { devicePrefix } from '../storage/user-storage.ts';
import { keepOnlyUnsent } from './leftovers.ts';

interface NextSession {
  readonly user: User;
  /** Resolves once the former session has closed. */
  readonly after: Promise<void>;
  reopen(): void;
}

export class SessionEnds {
  readonly #connection: Connection;
  readonly #storage: DeviceStorage;
  readonly #signal: AbortSignal;
  readonly #tasks = new Lock();
  readonly #retry: Retry;
  #present: NextSession | undefined;

  constructor(connection: Connection, storage: DeviceStorage) {
    // Node warns of more than ten listeners on one signal.
    const signal = anySignal([connection.lifetime]);
    this.#connection = connection;
    this.#storage = storage;
    this.#signal = signal;
    this.#retry = new Retry(() => this.#cleanUp(), { firstMilliseconds: 10_000, signal });
    onEndedSessions(connection, () => this.#sessionEnded(), signal);
  }

  /** Call it for each user's session. @returns when that may open */
  async prepare(options: NextSession): Promise<void> {
    const { user } = options;
    this.#present = options;
    await Promise.all([options.after, this.#tasks.settled()]);
    if (this.#hasEnded(user)) return await this.#cleanUp(user);
    void this.#cleanUp();
  }

  #hasEnded(user: User): boolean {
    return endedSessionsOf(this.#connection).get()?.(user) === true;
  }

  #sessionEnded(): void {
    const present = this.#present;
    // An open session has its rows in memory, and would store them again.
    if (present && this.#hasEnded(present.user)) present.reopen();
    else void present?.after.then(() => this.#cleanUp());
  }

  /** @param unopened the present user, if their session waits for this */
  #cleanUp(unopened?: User): Promise<void> {
    const cleanUp = async () => {
      if (this.#signal.aborted || endedSessionsOf(this.#connection).get() === undefined) return;
      for (const key of (await this.#storage.read(devicePrefix)).keys()) {
        const user = key.slice(devicePrefix.length);
        const isOpen = user === this.#present?.user && user !== unopened;
        if (this.#hasEnded(user) && !isOpen)
          await keepOnlyUnsent(this.#storage, user, !isSomebody(this.#present?.user));
      }
    };
    return this.#tasks.run(cleanUp).catch(() => this.#retry.schedule());
  }
}
