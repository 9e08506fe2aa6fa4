/**
 * Remembers the claims of session cookies until the replica shows a change of the session or of its user. A bearer
 * token counts as a cookie here.
 */
import { LRUCache } from 'lru-cache';
import { handled } from '../../common/handled.ts';
import { betterAuthLimits } from '../../common/limits/better-auth.ts';
import { valueAt } from '../../replica/crdt/document.ts';
import type { MaybePromise } from '../../replica/environment/turns.ts';
import type { Touched, Watcher } from '../../replica/query/live/watches.ts';
import type { Host } from '../attached.ts';
import type { CookieClaims } from '../identity/settings.ts';
import { columnBy, type Models, modelAt } from './models.ts';

export type SessionClaims = CookieClaims & { readonly exp: number };
type LookUp = (cookie: string) => Promise<SessionClaims | undefined>;

/** Stands for all subjects, as no user has this id. */
const everybody = '';

export class SessionCache {
  readonly #host: Host;
  readonly #lookUp: LookUp;
  readonly #watching: Promise<void>;
  readonly #cookiesBySubject = new Map<string, Set<string>>();
  readonly #claimsByCookie = new LRUCache<string, SessionClaims>({
    max: betterAuthLimits.cachedSessions,
    dispose: ({ sub }, cookie) => {
      const cookies = this.#cookiesBySubject.get(sub);
      cookies?.delete(cookie);
      if (cookies?.size === 0) this.#cookiesBySubject.delete(sub);
    },
  });
  /** For each look-up under way, the subjects that have changed since it began. */
  readonly #changesOfLookUps = new Set<Set<string>>();

  constructor(host: Host, models: Models, lookUp: LookUp) {
    this.#host = host;
    this.#lookUp = lookUp;
    this.#watching = handled(host.ready.then(() => this.#watch(models)));
  }

  claimsOf(cookie: string): MaybePromise<SessionClaims | undefined> {
    const known = this.#claimsByCookie.get(cookie);
    return known && known.exp * 1_000 > this.#host.timers.now() ? known : this.#load(cookie);
  }

  async #load(cookie: string): Promise<SessionClaims | undefined> {
    await this.#watching;
    const changed = new Set<string>();
    this.#changesOfLookUps.add(changed);
    try {
      const claims = await this.#lookUp(cookie);
      if (claims === undefined) return undefined;
      // The change may be a sign-out, which could not end the connection that waits for these claims.
      if (changed.has(claims.sub) || changed.has(everybody)) return await this.#lookUp(cookie);
      this.#claimsByCookie.set(cookie, claims);
      this.#cookiesBySubject.getOrInsertComputed(claims.sub, () => new Set()).add(cookie);
      return claims;
    } finally {
      this.#changesOfLookUps.delete(changed);
    }
  }

  #watch(models: Models): void {
    const users = modelAt(models, 'user');
    const sessions = modelAt(models, 'session');
    const userPath = [columnBy(sessions, 'key', 'userId').field];
    const subjectsIn = ({ changes }: Touched) =>
      [...changes.values()].flat().flatMap(({ collection, id, before }) => {
        if (before === undefined) return [];
        return collection === users.collection ? id : String(valueAt(before.state, userPath));
      });
    const watcher: Watcher = {
      size: { queries: 0, readers: 0 },
      judge: (touched) => {
        const subjects = touched ? subjectsIn(touched) : [everybody, ...this.#cookiesBySubject.keys()];
        for (const subject of subjects) this.#forget(subject);
      },
      notify() {},
    };
    for (const { collection } of [users, sessions])
      this.#host.replica.watches.add({ collection, filter: undefined, watcher });
  }

  #forget(subject: string): void {
    for (const changed of this.#changesOfLookUps) changed.add(subject);
    for (const cookie of this.#cookiesBySubject.get(subject) ?? []) this.#claimsByCookie.delete(cookie);
    this.#host.reauthenticate(subject);
  }
}
