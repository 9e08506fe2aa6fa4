/** In development, warns once of each query that would fail offline, and of each collection that syncs as empty. */

import type { GraphQLFormattedError } from 'graphql';
import { isDevelopment } from '../../connection/development.ts';
import { userOf } from '../../connection/users.ts';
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

  serverAsked(request: ClientRequest): void {
    if (request.kind === 'query')
      void this.#warn(subjectOf(request), ({ offlineWarning }) => offlineWarning(this.#session, request));
  }

  unstorable(request: ClientRequest): void {
    void this.#warn(`values ${subjectOf(request)}`, ({ unstorableWarning }) => unstorableWarning(request));
  }

  /** Without a warning, the developer would not notice that the mutation shows no effect offline (A53). */
  mutationTried(request: ClientRequest, holes: readonly GraphQLFormattedError[]): void {
    const reasons = holes.filter(({ extensions }) => extensions?.option === 'deviceClaims');
    if (reasons.length > 0) void this.#warn(subjectOf(request), ({ effectWarning }) => effectWarning(request, reasons));
  }

  /** A client that reads another claim than the server may take two users for one. */
  #checkUser(): void {
    const { store, link } = this.#session;
    const subject = store.copy.manifest?.manifest.subject;
    if (subject && userOf(subject) !== link.user) void this.#warn('subjectClaim', ({ otherSubject }) => otherSubject);
  }

  checkScopes(): void {
    this.#checkUser();
    const { copy } = this.#session.store;
    for (const name of (this.#isOn && copy.manifest?.manifest.unreadable) || [])
      if (copy.scopes.some(({ collection }) => collection === name))
        void this.#warn(name, ({ unreadableHint }) => unreadableHint(name));
  }

  async #warn(subject: string, check: (loaded: Diagnostics) => string | Promise<string | undefined>): Promise<void> {
    if (!this.#isOn || this.#subjects.has(subject) || this.#subjects.size >= mostWarnings) return;
    this.#subjects.add(subject);
    const loaded = await this.#chunk.load().catch(() => undefined);
    const warning = loaded && (await check(loaded.diagnostics));
    if (warning === undefined) this.#subjects.delete(subject);
    else console.warn(`Tideline: ${warning}`);
  }
}
