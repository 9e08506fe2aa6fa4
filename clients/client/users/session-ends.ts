/**
 * Deletes the data of users whose sessions have ended, but for their unsent mutations (V7).
 *
 * A session has ended if the server finds another user or nobody in the cookie, which `CookieUser` reports. With
 * tokens, it has ended if the server says so of the token, or if its user has signed out and another has signed in. An
 * app that switches straight from one token to another may hold both, so that ends no session.
 */
import { isCookieAuthorization } from '../../../common/cookie-user.ts';
import { ignore } from '../../../common/ignore.ts';
import type { Connection } from '../../connection/connection.ts';
import { endedSessionsOf, type HasEnded } from '../../connection/ended-sessions.ts';
import { Lock } from '../../connection/lock.ts';
import { RequestError } from '../../connection/request-error.ts';
import { Retry } from '../../connection/retry.ts';
import { sleep } from '../../connection/retry-after.ts';
import { anySignal } from '../../connection/signals.ts';
import { isSomebody, type User } from '../../connection/users.ts';
import type { DeviceStorage } from '../../storage/storage.ts';
import { joinTabs, type TellTabs } from '../../storage/tabs.ts';
import { devicePrefix } from '../storage/user-storage.ts';
import type { Absence } from './absence.ts';
import { keepOnlyUnsent } from './leftovers.ts';

interface NextSession {
  readonly user: User;
  /** Resolves once the former session has closed. */
  readonly after: Promise<void>;
  reopen(): void;
}

interface TabMessage {
  /** `wanted` asks whether a tab has the user, `present` answers that, and `refused` tells of their token's end. */
  readonly kind: 'wanted' | 'present' | 'refused';
  readonly user: User;
}

/** A tab answers within milliseconds. One that is frozen syncs again if it finds its rows deleted. */
const answerMilliseconds = 1_000;

export class SessionEnds {
  readonly #connection: Connection;
  readonly #storage: DeviceStorage;
  readonly #absence: Absence;
  readonly #signal: AbortSignal;
  readonly #tellTabs: TellTabs<TabMessage>;
  readonly #tasks = new Lock();
  readonly #retry: Retry;
  /** The users who were asked for, and whom no other tab has named. */
  readonly #wanted = new Set<User>();
  #present: NextSession | undefined;
  /** The last refused token that the server was asked about. */
  #askedToken: string | undefined;

  constructor(connection: Connection, storage: DeviceStorage, absence: Absence) {
    // Node warns of more than ten listeners on one signal.
    const signal = anySignal([connection.lifetime]);
    this.#connection = connection;
    this.#storage = storage;
    this.#absence = absence;
    this.#signal = signal;
    this.#retry = new Retry(() => this.#cleanUp(), { firstMilliseconds: 10_000, signal });
    this.#tellTabs = joinTabs<TabMessage>('tideline sessions', (message) => this.#hear(message), signal);
    endedSessionsOf(connection).subscribe(() => this.#sessionEnded());
    connection.status.subscribe(() => {
      if (connection.status.get().error?.code === 'UNAUTHENTICATED') void this.#askAboutToken();
    });
  }

  /** Call it for each user's session. @returns when that may open */
  async prepare(options: NextSession): Promise<void> {
    const { user } = options;
    this.#present = options;
    await Promise.all([options.after, this.#tasks.settled()]);
    if (this.#hasEnded(user)) return await this.#cleanUp(user);
    void this.#cleanUp();
    if (isSomebody(user)) this.#endAbsentUser(user).catch(ignore);
  }

  get #signedIn() {
    return this.#connection.bulkParts.users.latest;
  }

  #hasEnded(user: User): boolean {
    return endedSessionsOf(this.#connection).get()?.(user) === true;
  }

  #report(hasEnded: HasEnded): void {
    if (!this.#signal.aborted) endedSessionsOf(this.#connection).set(hasEnded);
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

  /** Two windows may have two users, as with tokens in `sessionStorage`. So the other tabs are asked first. */
  async #endAbsentUser(present: User): Promise<void> {
    if (isCookieAuthorization(this.#signedIn?.accessToken ?? '')) return;
    const absent = await this.#absence.user();
    if (absent === undefined || absent === present) return;
    this.#wanted.add(absent);
    this.#tellTabs({ kind: 'wanted', user: absent });
    await sleep(performance.now() + answerMilliseconds, this.#signal);
    if (this.#wanted.delete(absent)) this.#report((user) => user === absent && this.#signedIn?.user === present);
  }

  /** A socket's refusal does not tell an ended session from any other fault of the token, but a request's does. */
  async #askAboutToken(): Promise<void> {
    const { accessToken, user: holder } = this.#signedIn ?? {};
    if (!accessToken || !holder || accessToken === this.#askedToken || isCookieAuthorization(accessToken)) return;
    this.#askedToken = accessToken;
    const refusal: unknown = await this.#connection.bulkParts.endpoint
      .identify(accessToken)
      .then(ignore, (error) => error);
    if (refusal && !(refusal instanceof RequestError)) this.#askedToken = undefined;
    if (!(refusal instanceof RequestError && refusal.errors[0]?.extensions?.sessionEnded)) return;
    const isBack = () => this.#signedIn?.user === holder && this.#signedIn.accessToken !== accessToken;
    this.#report((user) => user === holder && !isBack());
    this.#tellTabs({ kind: 'refused', user: holder });
  }

  #hear({ kind, user }: TabMessage): void {
    if (kind === 'present') this.#wanted.delete(user);
    else if (user !== this.#signedIn?.user) return;
    else if (kind === 'wanted') this.#tellTabs({ kind: 'present', user });
    else void this.#askAboutToken();
  }
}
