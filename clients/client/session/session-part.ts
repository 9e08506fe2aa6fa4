/** A part of a session whose code comes in a later chunk. */
import { ignore } from '../../../common/ignore.ts';
import type { MaybePromise } from '../../../replica/environment/turns.ts';
import { RequestError, temporaryErrors } from '../../connection/request-error.ts';
import { Retry } from '../../connection/retry.ts';
import type { Session } from './session.ts';

const ended = temporaryErrors('NOT_SYNCED', 'the client is closed, or its user has changed: try again');

export interface PartSource<Part> {
  /** Whether `load` can do without the network. */
  isLoaded(): boolean;
  /** @returns a function that opens the part @throws {RequestError} */
  load(): Promise<() => MaybePromise<Part>>;
}

export class SessionPart<Part> {
  /** Is set in a task of the session's store, so that the part misses no change of rows. */
  present: Part | undefined;
  /** Whether anything has asked for the part. From then on, the session keeps trying to load its code. */
  isWanted = false;
  readonly #session: Session;
  readonly #source: PartSource<Part>;
  readonly #retry: Retry;

  constructor(session: Session, source: PartSource<Part>) {
    this.#session = session;
    this.#source = source;
    this.#retry = new Retry(() => this.get().catch(ignore), { firstMilliseconds: 3_000, signal: session.signal });
  }

  /** Opens the part in the background. */
  want(): void {
    if (!this.isWanted) this.get().catch(ignore);
  }

  /** Resolves once a wanted part is open, or at once if that would take a download. */
  async openedIfLoaded(): Promise<void> {
    if (this.isWanted && this.#source.isLoaded()) await this.get().catch(ignore);
  }

  /** @throws {RequestError} the code does not load, or the session has ended first */
  async get(): Promise<Part> {
    if (this.present !== undefined) return this.present;
    this.isWanted = true;
    try {
      const open = await this.#source.load();
      await this.#session.store.inTurn(async () => {
        this.present ??= await open();
      });
    } finally {
      if (this.present === undefined) this.#retry.schedule();
    }
    if (this.present === undefined) throw new RequestError(ended);
    return this.present;
  }
}
