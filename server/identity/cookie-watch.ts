/** Ends the connections of a cookie whose user has signed out, or has other claims. */
import { UnauthenticatedError } from '../../common/errors.ts';
import { accessLimits } from '../../common/limits/access.ts';
import type { CookieRequest, Cookies } from './cookies.ts';
import type { Holder } from './holder.ts';
import { isMereRenewal } from './lasting-claims.ts';

interface Checks {
  begunAt: number;
  passedAt: number;
}

export class CookieWatch {
  readonly #cookies: Cookies;
  readonly #elapsed: () => number;
  /** The connection that has waited longest comes first. */
  readonly #checksByHolder = new Map<Holder, Checks>();
  readonly #urgentSubjects = new Set<string | undefined>();
  #running = 0;

  constructor(cookies: Cookies, elapsed: () => number) {
    this.#cookies = cookies;
    this.#elapsed = elapsed;
  }

  add(holder: Holder): void {
    const now = this.#elapsed();
    this.#checksByHolder.set(holder, { begunAt: now, passedAt: now });
  }

  delete(holder: Holder): void {
    this.#checksByHolder.delete(holder);
  }

  /** Called at intervals: checks the connections whose turn has come. */
  look(): void {
    const now = this.#elapsed();
    for (const [holder, checks] of this.#checksByHolder) {
      const isDue = now - checks.begunAt >= accessLimits.cookieAgeMilliseconds;
      if (!isDue || this.#running >= accessLimits.cookieChecksAtOnce) return;
      checks.begunAt = now;
      this.#checksByHolder.delete(holder);
      this.#checksByHolder.set(holder, checks);
      if (holder.cookie) void this.#check(holder, holder.cookie, checks);
    }
  }

  /** Checks a subject's connections out of turn. The calls of one task share a pass over all connections. */
  hurry(subject: string): void {
    if (this.#urgentSubjects.size === 0) queueMicrotask(() => this.#checkUrgent());
    this.#urgentSubjects.add(subject);
  }

  #checkUrgent(): void {
    const subjects = new Set(this.#urgentSubjects);
    this.#urgentSubjects.clear();
    for (const [holder, checks] of this.#checksByHolder) {
      if (!holder.cookie || !subjects.has(holder.principal.subject)) continue;
      // The application doubts this session, so a failed check gets no grace.
      checks.passedAt = Number.NEGATIVE_INFINITY;
      void this.#check(holder, holder.cookie, checks);
    }
  }

  async #check(holder: Holder, cookie: CookieRequest, checks: Checks): Promise<void> {
    this.#running += 1;
    const user = await Promise.resolve(this.#cookies.userOf(cookie)).catch(() => undefined);
    this.#running -= 1;
    if (user === undefined) {
      const isOverdue = this.#elapsed() - checks.passedAt >= accessLimits.cookieGraceMilliseconds;
      if (isOverdue) this.#end(holder, 'the cookie could not be checked: connect again');
    } else if (isMereRenewal(holder.principal, user)) {
      checks.passedAt = this.#elapsed();
    } else this.#end(holder, 'the session of the cookie has ended or changed: connect again');
  }

  #end(holder: Holder, problem: string): void {
    // Like an expiry, as the browser may have a newer cookie.
    if (this.#checksByHolder.delete(holder)) holder.refused(new UnauthenticatedError(problem, true));
  }
}
