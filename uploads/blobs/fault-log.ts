/** Logs the faults of a bucket or disk, each kind once in a while: a fault meets every request while it lasts. */
import { asError } from '../../common/as-error.ts';
import { attachmentLimits } from '../../common/limits/attachments.ts';
import type { Logger } from '../../common/logger.ts';

export class FaultLog {
  readonly #logger: Logger;
  readonly #message: string;
  readonly #kinds = new Map<string, { readonly loggedAt: number; unlogged: number }>();

  constructor(logger: Logger, message: string) {
    this.#logger = logger;
    this.#message = message;
  }

  /** @param status that of the bucket's answer: its refusal of HEAD says nothing else */
  add(error: unknown, status?: number): void {
    // Not the whole error: a refused signature comes back with the request, which may have a session token.
    const { name, message: problem } = asError(error);
    const code = error instanceof Error && 'code' in error ? String(error.code) : name;
    const kind = `${code} ${status}`;
    const now = performance.now();
    const former = this.#kinds.get(kind);
    if (former !== undefined && now - former.loggedAt < attachmentLimits.faultLogMilliseconds) {
      former.unlogged += 1;
      return;
    }
    this.#kinds.set(kind, { loggedAt: now, unlogged: 0 });
    this.#logger.error({ code, status, problem, times: 1 + (former?.unlogged ?? 0) }, this.#message);
  }
}
