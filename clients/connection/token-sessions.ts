/**
 * Finds the ends of sessions that are held by tokens. `CookieUser` finds those of cookies.
 *
 * A session has ended if the server says so of its token, or if another user is signed in and no tab has its own.
 */
import { isCookieAuthorization } from '../../common/cookie-user.ts';
import { ignore } from '../../common/ignore.ts';
import { joinTabs, type TellTabs } from '../storage/tabs.ts';
import type { Connection } from './connection.ts';
import { endedSessionsOf, type HasEnded } from './ended-sessions.ts';
import { RequestError } from './request-error.ts';
import { sleep } from './retry-after.ts';
import { anySignal } from './signals.ts';
import { isSomebody, type SignedIn, type User } from './users.ts';

interface TabMessage {
  /** `arrived` asks the other tabs for their users, `present` answers that, and `refused` tells of a token's end. */
  readonly kind: 'arrived' | 'present' | 'refused';
  readonly user: User;
}

/** A user who has signed in here, and those whom other tabs have named since. */
interface RollCall {
  readonly user: User;
  readonly others: Set<User>;
  isOver: boolean;
}

/** A tab answers within milliseconds. One that is frozen syncs again if it finds its rows deleted. */
const answerMilliseconds = 1_000;

class TokenSessions {
  readonly #connection: Connection;
  readonly #signal: AbortSignal;
  readonly #tellTabs: TellTabs<TabMessage>;
  #rollCall: RollCall | undefined;
  /** The last refused token that the server was asked about. */
  #askedToken: string | undefined;
  #revoked: SignedIn | undefined;

  constructor(connection: Connection) {
    // Node warns of more than ten listeners on one signal.
    const signal = anySignal([connection.lifetime]);
    this.#connection = connection;
    this.#signal = signal;
    this.#tellTabs = joinTabs<TabMessage>('tideline sessions', (message) => this.#hear(message), signal);
    const meet = () => void this.#callRoll().catch(ignore);
    connection.onUser(meet, signal);
    meet();
    const unsubscribe = connection.status.subscribe(() => {
      if (connection.status.get().error?.code === 'UNAUTHENTICATED') void this.#askAboutToken();
    });
    signal.addEventListener('abort', unsubscribe);
  }

  /** Undefined without a token of the app. */
  get #signedIn(): (SignedIn & { readonly accessToken: string }) | undefined {
    const { accessToken, user } = this.#connection.bulkParts.users.latest ?? {};
    return accessToken && user && !isCookieAuthorization(accessToken) ? { accessToken, user } : undefined;
  }

  #isReplaced(user: User): boolean {
    const rollCall = this.#rollCall;
    if (!rollCall?.isOver || rollCall.user !== this.#signedIn?.user) return false;
    return isSomebody(user) && user !== rollCall.user && !rollCall.others.has(user);
  }

  #isRevoked(user: User): boolean {
    const isBack = this.#signedIn?.user === user && this.#signedIn.accessToken !== this.#revoked?.accessToken;
    return user === this.#revoked?.user && !isBack;
  }

  #report(): void {
    if (this.#signal.aborted) return;
    endedSessionsOf(this.#connection).set((user) => this.#isRevoked(user) || this.#isReplaced(user));
  }

  /** Two windows may have two users, as with tokens in `sessionStorage`. So the other tabs are asked first. */
  async #callRoll(): Promise<void> {
    const user = this.#signedIn?.user;
    if (user === this.#rollCall?.user) return;
    const rollCall = user === undefined ? undefined : { user, others: new Set<User>(), isOver: false };
    this.#rollCall = rollCall;
    if (rollCall === undefined) return;
    this.#tellTabs({ kind: 'arrived', user: rollCall.user });
    await sleep(performance.now() + answerMilliseconds, this.#signal);
    rollCall.isOver = true;
    if (rollCall === this.#rollCall) this.#report();
  }

  /** A socket's refusal does not tell an ended session from any other fault of the token, but a request's does. */
  async #askAboutToken(): Promise<void> {
    const signedIn = this.#signedIn;
    if (signedIn === undefined || signedIn.accessToken === this.#askedToken) return;
    this.#askedToken = signedIn.accessToken;
    const { endpoint } = this.#connection.bulkParts;
    const refusal: unknown = await endpoint.identify(signedIn.accessToken).then(ignore, (error) => error);
    if (refusal && !(refusal instanceof RequestError)) this.#askedToken = undefined;
    if (!(refusal instanceof RequestError && refusal.errors[0]?.extensions?.sessionEnded)) return;
    this.#revoked = signedIn;
    this.#report();
    this.#tellTabs({ kind: 'refused', user: signedIn.user });
  }

  /** A tab that shares the token may still name the former user. It calls the roll itself once it sees the change. */
  #hear({ kind, user }: TabMessage): void {
    const own = this.#signedIn?.user;
    if (kind !== 'refused') this.#rollCall?.others.add(user);
    if (kind === 'arrived' && own !== undefined) this.#tellTabs({ kind: 'present', user: own });
    if (kind === 'refused' && user === own) void this.#askAboutToken();
  }
}

/** The lifetimes of the connections whose tokens are watched. */
const watched = new WeakSet<AbortSignal>();

/** Calls the listener whenever sessions have ended, and at once if some have, until the signal ends. */
export function onEndedSessions(
  connection: Connection,
  listener: (hasEnded: HasEnded) => void,
  signal = connection.lifetime,
): void {
  if (signal.aborted) return;
  if (!watched.has(connection.lifetime)) new TokenSessions(connection);
  watched.add(connection.lifetime);
  const unsubscribe = endedSessionsOf(connection).subscribe((hasEnded) => void (hasEnded && listener(hasEnded)));
  anySignal([signal]).addEventListener('abort', unsubscribe);
}
