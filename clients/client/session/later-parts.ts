/** The parts of a session that come with the second chunk, and what stands in for them until then (V98). */
import { ignore } from '../../../common/ignore.ts';
import { attachmentIdsIn } from '../../../uploads/records/attachments.ts';
import { RequestError, raise, temporaryErrors } from '../../connection/request-error.ts';
import { Retry } from '../../connection/retry.ts';
import { timeoutSignal } from '../../connection/signals.ts';
import { isJudged } from '../../outbox/outbox-write.ts';
import type { SessionFiles } from '../files/session-files.ts';
import { fileIdsOf } from '../queue/operation-queue.ts';
import type { ChunkLoader } from './chunk-loader.ts';
import type { Parts, PartsOptions } from './second-chunk.ts';
import type { Session } from './session.ts';

const ended = temporaryErrors('NOT_SYNCED', 'the client is closed, or its user has changed: try again');

export class LaterParts {
  /** Is set in a task of the session's store, so that the parts miss no change of rows. */
  present: Parts | undefined;
  readonly #session: Session;
  readonly #chunk: ChunkLoader;
  readonly #options: PartsOptions;
  readonly #retry: Retry;
  /** The keys of the unsent operations that name files. */
  readonly #withFiles = new Set<string>();

  /** Call it before the session opens, so that no operation leaves without its files (V23). */
  constructor(session: Session, chunk: ChunkLoader, options: PartsOptions) {
    const { queue } = session;
    this.#session = session;
    this.#chunk = chunk;
    this.#options = options;
    this.#retry = new Retry(() => this.#try(), { firstMilliseconds: 3_000, signal: session.signal });
    queue.uploads = { isAside: () => this.hasUnsentFiles, join: async () => false, mend: async () => false };
    queue.store.subscribe((changes) => {
      for (const [key, write] of changes)
        if (write && !isJudged(write) && fileIdsOf(write).length > 0) this.#withFiles.add(key);
        else this.#withFiles.delete(key);
    });
  }

  get hasUnsentFiles(): boolean {
    return this.#withFiles.size > 0;
  }

  /** Undefined until the files are open. */
  get files(): SessionFiles | undefined {
    return this.present?.files;
  }

  /** @throws {RequestError} */
  async openFiles(): Promise<SessionFiles> {
    return (await this.get()).files;
  }

  /** Call it when the manifest may have changed. */
  followManifest(): void {}

  /** Opens the parts as soon as their code is here. It does not wait for the network. */
  async open(): Promise<void> {
    const opened = this.#try();
    if (this.#chunk.loaded) await opened;
  }

  /** @throws {RequestError} the chunk does not load, or the session has ended first */
  async get(): Promise<Parts> {
    if (this.present) return this.present;
    const { engineExtension, openParts } = await this.#chunk.load();
    const { shown, store } = this.#session;
    // The engine is extended at once, or a waiting watch would show an error. It is extended again in the task,
    // because the task that is running now may replace it.
    shown.engine?.extend(engineExtension);
    await store.inTurn(async () => {
      shown.engine?.extend(engineExtension);
      this.present ??= await openParts(this.#session, this.#options);
    });
    if (this.present === undefined) throw new RequestError(ended);
    return this.present;
  }

  /** @returns undefined if the session has ended first @throws {RequestError} */
  unlessEnded(): Promise<Parts | undefined> {
    return this.get().catch((error: unknown) => (this.#session.signal.aborted ? undefined : raise(error)));
  }

  /** A mutation can do without reserved numbers, so it does not wait long for a download. */
  async heldNumbers(): Promise<Parts['numbers'] | undefined> {
    const givenUp = this.#session.until(() => this.present !== undefined, timeoutSignal(3_000));
    await Promise.race([this.get().catch(ignore), givenUp]);
    return this.present?.numbers;
  }

  /** @returns undefined if the request names no file @throws {RequestError} */
  async filesFor(body: object): Promise<SessionFiles | undefined> {
    const [id] = attachmentIdsIn(JSON.stringify(body));
    return id === undefined ? undefined : (await this.get()).files;
  }

  async #try(): Promise<void> {
    await this.get().catch((error: RequestError) => {
      this.#session.sync.codeFailed(error);
      this.#retry.schedule();
    });
  }
}
