/** Leads from an adapter to its server, which starts after Better Auth, and may start again. */
import { EventEmitter, once } from 'node:events';
import { ConfigurationError, StoreUnavailableError } from '../../common/errors.ts';
import { betterAuthLimits } from '../../common/limits/better-auth.ts';
import type { Host } from '../attached.ts';
import { Database } from './database.ts';

export const notAttached = (): StoreUnavailableError =>
  new StoreUnavailableError(
    'this Better Auth has no running Tideline: call createTideline({ authenticate: authenticateWith(auth) }) with it, unwrapped',
  );

export class Connection {
  readonly #events = new EventEmitter().setMaxListeners(0);
  #database: Database | undefined;

  /** @throws {ConfigurationError} */
  open(host: Host): void {
    if (this.#database !== undefined)
      throw new ConfigurationError([
        'authenticate: its Better Auth serves another Tideline: close that first, or call tidelineAdapter() for each',
      ]);
    this.#database = new Database(host);
    this.#events.emit('open');
  }

  close(): void {
    this.#database = undefined;
  }

  /** @throws {StoreUnavailableError} */
  async database(): Promise<Database> {
    if (this.#database === undefined) {
      // The timer keeps the process alive, so that a script without a server ends with the error.
      const waiting = new AbortController();
      const timer = setTimeout(() => waiting.abort(), betterAuthLimits.attachMilliseconds);
      await once(this.#events, 'open', { signal: waiting.signal }).catch(() => undefined);
      clearTimeout(timer);
    }
    if (this.#database === undefined) throw notAttached();
    return this.#database;
  }
}
