/** The parts of a session that come with later chunks, and what stands in for them until then. */
import { ignore } from '../../../common/ignore.ts';
import { attachmentIdsIn } from '../../../uploads/records/attachments.ts';
import { type RequestError, raise } from '../../connection/request-error.ts';
import { timeoutSignal } from '../../connection/signals.ts';
import { isJudged } from '../../outbox/outbox-write.ts';
import type { LostRows } from '../api/types.ts';
import type { SessionFiles } from '../files/session-files.ts';
import type { HeldNumbers } from '../mutations/held-numbers.ts';
import { fileIdsOf } from '../queue/operation-queue.ts';
import type { ChunkLoader } from './chunk-loader.ts';
import { type LaterOptions, OptionalParts } from './optional-parts.ts';
import type { Parts } from './second-chunk.ts';
import type { Session } from './session.ts';
import { type PartSource, SessionPart } from './session-part.ts';

export class LaterParts {
  readonly #session: Session;
  readonly #second: SessionPart<Parts>;
  readonly #optional: OptionalParts;
  /** The keys of the unsent operations that name files. */
  readonly #withFiles = new Set<string>();

  /** Create this before the session opens, so that no operation is sent before its files. */
  constructor(session: Session, chunk: ChunkLoader, options: LaterOptions) {
    const { queue } = session;
    this.#session = session;
    this.#optional = new OptionalParts(session, chunk, options);
    this.#second = new SessionPart(session, secondSource(session, chunk, options, this.#optional));
    queue.uploads = { isAside: () => this.hasUnsentFiles, join: async () => false, mend: async () => false };
    queue.store.subscribe((changes) => {
      for (const [key, write] of changes)
        if (write && !isJudged(write) && fileIdsOf(write).length > 0) this.#withFiles.add(key);
        else this.#withFiles.delete(key);
      if (this.hasUnsentFiles) this.#optional.files.want();
    });
  }

  get hasUnsentFiles(): boolean {
    return this.#withFiles.size > 0;
  }

  /** The parts of the second chunk; undefined until they are open. */
  get present(): Parts | undefined {
    return this.#second.present;
  }

  /** Undefined until the files are open, which they never are in an app without files. */
  get files(): SessionFiles | undefined {
    return this.#optional.files.present;
  }

  get lostRows(): readonly LostRows[] | undefined {
    return this.#optional.lost.present?.entries;
  }

  /** Opens the parts as soon as their code is here. It does not wait for the network. */
  async open(): Promise<void> {
    this.#optional.start();
    this.#second.want();
    await this.#second.openedIfLoaded();
    await this.#optional.openedIfLoaded();
  }

  /** @see OptionalParts.follow */
  storeChanged(): void {
    this.#optional.follow();
  }

  /** @throws {RequestError} the chunk does not load, or the session has ended first */
  get(): Promise<Parts> {
    return this.#second.get();
  }

  /** @returns undefined if the session has ended first @throws {RequestError} */
  unlessEnded(): Promise<Parts | undefined> {
    return this.get().catch((error: unknown) => (this.#session.signal.aborted ? undefined : raise(error)));
  }

  /** @throws {RequestError} */
  openFiles(): Promise<SessionFiles> {
    return this.#optional.files.get();
  }

  /** A mutation can do without reserved numbers, so it does not wait long for a download. */
  async heldNumbers(): Promise<HeldNumbers | undefined> {
    const { numbers } = this.#optional;
    const givenUp = this.#session.until(() => numbers.present !== undefined, timeoutSignal(3_000));
    await Promise.race([numbers.get().catch(ignore), givenUp]);
    return numbers.present;
  }

  /** @returns undefined if the request names no file that the device can know @throws {RequestError} */
  async filesFor(body: object): Promise<SessionFiles | undefined> {
    const [id] = attachmentIdsIn(JSON.stringify(body));
    // An app without files may have such an id in a text, and lacks the code for files offline.
    return id !== undefined && (await this.#optional.mayHaveFiles()) ? await this.openFiles() : undefined;
  }
}

function secondSource(
  session: Session,
  chunk: ChunkLoader,
  options: LaterOptions,
  optionalParts: OptionalParts,
): PartSource<Parts> {
  const { shown, sync } = session;
  // If the address can change, the sync needs the code for moves from its first batch on.
  const moves = session.mayMove ? options.optional.moves.begin() : undefined;
  const failed = (error: RequestError) => {
    sync.codeFailed(error);
    return raise(error);
  };
  return {
    isLoaded: () => chunk.loaded !== undefined && (moves === undefined || moves.loaded !== undefined),
    async load() {
      const [{ engineExtension, openParts }, movesCode] = await Promise.all([chunk.load(), moves?.load()]).catch(
        failed,
      );
      // The engine is extended at once, or a waiting watch would show an error. It is extended again in the task,
      // because the task that is running now may replace it.
      shown.engine?.extend(engineExtension);
      return () => {
        shown.engine?.extend(engineExtension);
        return openParts(session, { ...options, optionalParts, movesCode });
      };
    },
  };
}
