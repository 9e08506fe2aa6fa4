/**
 * In development, warns once of each operation that would not work offline as it does online, and of each collection
 * that syncs as empty.
 */

import type { MaybePromise } from '../../../replica/environment/turns.ts';
import { isDevelopment } from '../../connection/development.ts';
import type { QueuedOperation, Trial } from '../../device/engine-types.ts';
import type { ClientRequest } from '../api/requests.ts';
import type { ReadSession } from './device.ts';
import type * as diagnostics from './diagnostics.ts';

type Diagnostics = typeof diagnostics;

/** The texts of the warnings come with the second chunk, because a page does not need them at its start. */
interface DiagnosticsLoader {
  load(): Promise<{ readonly diagnostics: Diagnostics }>;
}

/** An app that puts values into the text of its queries has any number of queries, so their set needs a limit. */
const mostWarnings = 100;

const subjectOf = ({ body }: ClientRequest): string => `${body.operationName} ${body.query}`;

export class Warnings {
  readonly #session: ReadSession;
  readonly #chunk: DiagnosticsLoader;
  readonly #isOn = isDevelopment();
  /** The queries and collections that have had their warning, or are being checked. */
  readonly #subjects = new Set<string>();

  constructor(session: ReadSession, chunk: DiagnosticsLoader) {
    this.#chunk = chunk;
    this.#session = session;
  }

  /**
   * A query that the server fails, such as a user's after the sign-out, has nothing to keep for offline use.
   * @param answer undefined if the server cannot be reached
   */
  serverAsked(request: ClientRequest, answer: { readonly data?: unknown } | undefined): void {
    const hasFailed = answer !== undefined && !answer.data;
    if (request.kind === 'query' && !hasFailed)
      void this.#warn(subjectOf(request), ({ offlineWarning }) => offlineWarning(this.#session, request));
  }

  unstorable(request: ClientRequest): void {
    void this.#warn(`values ${subjectOf(request)}`, ({ unstorableWarning }) => unstorableWarning(request));
  }

  /** Online, the server's answer hides that the device could not run a mutation. */
  mutationTried(request: ClientRequest, operation: QueuedOperation, trial: Trial): void {
    if (!this.#isOn || trial.kind === 'answered') return;
    // This cannot wait for the chunk, because the mutation will have changed the rows by then.
    const tried = { request, trial, hasEffect: this.#session.shown.engine?.hasEffect(operation) === true };
    void this.#warn(subjectOf(request), ({ mutationWarning }) => mutationWarning(this.#session, tried));
  }

  checkScopes(): void {
    const { copy } = this.#session.store;
    for (const name of (this.#isOn && copy.manifest?.manifest.unreadable) || [])
      if (copy.scopes.some(({ collection }) => collection === name))
        void this.#warn(name, ({ unreadableHint }) => unreadableHint(name));
  }

  async #warn(subject: string, check: (loaded: Diagnostics) => MaybePromise<string | undefined>): Promise<void> {
    if (!this.#isOn || this.#subjects.has(subject) || this.#subjects.size >= mostWarnings) return;
    this.#subjects.add(subject);
    const loaded = await this.#chunk.load().catch(() => undefined);
    const warning = loaded && (await check(loaded.diagnostics));
    if (warning === undefined) this.#subjects.delete(subject);
    else console.warn(`Tideline: ${warning}`);
  }
}
