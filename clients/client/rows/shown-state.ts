/** What a tab shows: the confirmed rows, with the operations that they do not include yet replayed on top (V4). */
import type { FormattedExecutionResult, GraphQLFormattedError } from 'graphql';
import { deviceFileLimits } from '../../../common/limits/devices.ts';
import type { MaybePromise, Steps } from '../../../replica/environment/turns.ts';
import type { EditMoment } from '../../connection/moments.ts';
import { temporaryErrors } from '../../connection/request-error.ts';
import type { Engine } from '../../device/engine.ts';
import type { LocalAnswer, LocalRequest, QueuedOperation, RowUpdate, Uncovered } from '../../device/engine-types.ts';
import { rowsPerStep } from '../../device/pace.ts';
import { nothingSeen, type OutboxWrite } from '../../outbox/outbox-write.ts';
import { inOrder } from '../../outbox/write-queue.ts';
import type { HashedManifest } from '../../sync/batch.ts';
import { inSlices } from '../../sync/slices.ts';
import { documentOf } from '../api/requests.ts';
import { type OperationWrite, operationIn } from '../queue/operation-queue.ts';
import type { AppResolvers } from './app-resolvers.ts';
import type { ConfirmedCopy } from './confirmed-copy.ts';
import type { ProvisionalTimes } from './provisional-times.ts';
import { RowAttachments } from './row-attachments.ts';
import type { KeyedScope } from './scopes.ts';
import { ShownFiles } from './shown-files.ts';

export const neverSynced: Uncovered = {
  kind: 'uncovered',
  offline: { errors: temporaryErrors('NOT_SYNCED', 'this device has never synced for this user: go online once') },
};

/** The messages of graphql-js 16 and 17 for a name that the schema lacks. Only these errors may end with a sync. */
const unknownName = /^Cannot query field|^Unknown (argument|directive)|not defined by type|unknown field|not exist in/;

/** Adds a remedy to the errors of an offline result, as an updated app may know a newer schema than the device. */
export function withSchemaHint(result: FormattedExecutionResult): FormattedExecutionResult {
  const lacksName = ({ message, extensions }: GraphQLFormattedError) =>
    (extensions?.code === 'GRAPHQL_VALIDATION_FAILED' || message.startsWith('Variable "$')) &&
    unknownName.test(message);
  const hint = ' The device has the schema of its last sync: if the app is newer, go online once.';
  const errors = result.errors?.map((error) =>
    lacksName(error) ? { ...error, message: error.message + hint } : error,
  );
  return errors ? { ...result, errors } : result;
}

interface LocalWatch {
  readonly request: LocalRequest;
  readonly listener: (answer: LocalAnswer) => void;
  stop?: (() => void) | undefined;
}

function operationOf(write: OperationWrite, times: ProvisionalTimes): QueuedOperation {
  const { query, operationName, variables, extensions } = operationIn(write);
  const causality = write.request?.causality;
  return {
    document: documentOf(query),
    operationName,
    variables,
    writtenAt: times.next(Math.floor(causality?.writtenAt ?? write.made.last), causality?.moment),
    basedOn: causality?.basedOn,
    files: write.files,
    ...extensions.device,
  };
}

/** Above these limits, an update would block the page, so a new engine is filled in steps instead. */
const mostAtOnce = { rows: 2_000, operations: 100 };

const operationsPerStep = 10;

/** By idempotency key, in the order of their replay. */
type Operations = Map<string, QueuedOperation>;

/** When this summary changes, the engine replays all operations. An edge is the end of a window's loaded rows. */
const outlineOf = (scopes: readonly KeyedScope[]) => scopes.map(({ key, edge }) => `${key} ${!edge}`).join();

function* fill(engine: Engine, rows: Iterable<RowUpdate>): Steps<void> {
  const some: RowUpdate[] = [];
  for (const row of rows) {
    if (some.push(row) < rowsPerStep) continue;
    engine.update({ rows: some.splice(0) });
    yield;
  }
  engine.update({ rows: some });
}

export class ShownState {
  /** Undefined until the device has a manifest. */
  engine: Engine | undefined;
  /** The token of the rows that are shown. A write is based on these, not on rows that have merely arrived. */
  basedOn: string = nothingSeen;
  scopes: readonly KeyedScope[] = [];
  /**
   * True while the watches are told of a new operation. They may then show a result that lacks some values at once, so
   * that the user sees their own write.
   */
  isShowingWrite = false;
  readonly files = new ShownFiles();
  readonly #resolvers: AppResolvers;
  readonly #times: ProvisionalTimes;
  readonly #attachments = new RowAttachments();
  readonly #watches = new Set<LocalWatch>();
  /** The work of the watches that have no answer yet. */
  readonly #starting = new Set<Promise<void>>();
  #manifest: HashedManifest | undefined;
  /** Whether the engine was made without code that has loaded since. */
  #isOutdated = false;
  #operations: Operations = new Map();
  /** The operations of the version that `show` is preparing. At other times, this is the same map as `#operations`. */
  #nextOperations = this.#operations;

  constructor(resolvers: AppResolvers, times: ProvisionalTimes) {
    this.#times = times;
    this.#resolvers = resolvers;
  }

  /** The records of all attachments that confirmed rows name. */
  get attachments(): readonly RowUpdate[] {
    return [...this.#attachments.all()];
  }

  get operationCount(): number {
    return this.#operations.size;
  }

  /**
   * Shows a new version of the copy, in steps. The former version answers reads and takes mutations until the last
   * step. The copy must not change meanwhile.
   * @param writes the writes that the copy does not include
   * @returns the confirmed rows that have changed
   */
  *show(copy: ConfirmedCopy, writes: readonly OutboxWrite[]): Steps<readonly RowUpdate[]> {
    const known = this.#operations;
    const sorted = [...writes].sort(inOrder);
    this.#nextOperations = this.#operationsOf(sorted);
    const { scopes } = copy;
    const manifest = copy.manifest?.hash === this.#manifest?.hash ? this.#manifest : copy.manifest;
    const changed = manifest ? yield* copy.takeChanges() : [];
    const rows = changed.concat(yield* this.#attachments.changesBy(changed));
    const isNew = manifest !== this.#manifest || this.#isOutdated;
    const needsEngine = manifest && (isNew || this.#isLarge(rows, scopes));
    const next = needsEngine ? yield* this.#engineFor(copy, manifest) : undefined;
    const engine = next ?? this.engine;
    if (engine) yield* this.#times.noteStamps(changed, engine);

    const areSame = scopes.length === this.scopes.length && scopes.every((one, at) => one === this.scopes[at]);
    this.#manifest = manifest;
    this.#isOutdated = false;
    this.#operations = this.#nextOperations;
    this.basedOn = copy.basedOn ?? nothingSeen;
    this.scopes = scopes;
    this.isShowingWrite = sorted.some(({ key }) => !known.has(key));
    if (next) this.#switchTo(next);
    else this.engine?.update({ rows, operations: [...this.#operations.values()], ...(!areSame && { scopes }) });
    this.isShowingWrite = false;
    return rows;
  }

  /** Makes the next `show` plan all watches, and replay all operations, in a new engine. */
  renewEngine(): void {
    const known = this.#manifest;
    // The engines of one manifest share their plans, so the new one gets a copy.
    this.#manifest = known && { ...known, manifest: { ...known.manifest } };
    this.#isOutdated = true;
  }

  /** The time with which a mutation of this moment will be shown. Its first run takes it too, so that both agree. */
  timeOf(moment: EditMoment): number {
    return this.#times.peek(moment.date, moment);
  }

  add(write: OutboxWrite): void {
    const operation = operationOf(write, this.#times);
    this.#nextOperations.set(write.key, operation);
    this.#operations.set(write.key, operation);
    this.isShowingWrite = true;
    this.engine?.update({ operations: [...this.#operations.values()] });
    this.isShowingWrite = false;
  }

  /** Takes back operations that will never be committed. */
  remove(...keys: readonly string[]): void {
    const wasShown = keys.some((key) => this.#operations.has(key));
    for (const key of keys) {
      this.#operations.delete(key);
      this.#nextOperations.delete(key);
    }
    if (wasShown) this.engine?.update({ operations: [...this.#operations.values()] });
  }

  /** Resolves once all watches so far have had an answer. */
  async settled(): Promise<void> {
    await Promise.all(this.#starting);
  }

  /**
   * Resolves with the first answer that a watch of the request would get.
   * @param use the client's own checks of a kept query show nothing, so they read no picture into memory
   */
  query(given: LocalRequest, use: 'shown' | 'checked' = 'checked'): Promise<LocalAnswer> {
    const request = use === 'shown' ? given : { ...given, urlOf: this.files.prefetch };
    const ended = new AbortController();
    return new Promise((resolve) => {
      const take = (answer: LocalAnswer) => {
        ended.abort();
        resolve(answer);
      };
      this.watch(request, take, ended.signal);
    });
  }

  /** @see LocalEngine.watch */
  watch(request: LocalRequest, listener: (answer: LocalAnswer) => void, ended: AbortSignal): void {
    const watch: LocalWatch = { request, listener };
    this.#watches.add(watch);
    ended.addEventListener('abort', () => {
      this.#watches.delete(watch);
      watch.stop?.();
    });
    if (this.engine === undefined) listener(neverSynced);
    else this.#start(watch);
  }

  /** Keeps the known operations, unless a confirmation calls for new times and the outbox is short enough. */
  #operationsOf(writes: readonly OutboxWrite[]): Operations {
    const known = this.#operations;
    const hasConfirmed = writes.filter(({ key }) => known.has(key)).length < known.size;
    const areRetimed = hasConfirmed && writes.length <= mostAtOnce.operations;
    if (areRetimed) this.#times.confirmed(writes.length);
    const kept = areRetimed ? undefined : known;
    return new Map(writes.map((write) => [write.key, kept?.get(write.key) ?? operationOf(write, this.#times)]));
  }

  #isLarge(rows: readonly RowUpdate[], scopes: readonly KeyedScope[]): boolean {
    const keys = [...this.#nextOperations.keys()];
    const areSame = outlineOf(scopes) === outlineOf(this.scopes);
    const replayed = areSame ? keys.filter((key) => !this.#operations.has(key)) : keys;
    // A new engine replays the whole outbox, which must not happen again and again while a long outbox drains.
    return rows.length > mostAtOnce.rows + keys.length || replayed.length > mostAtOnce.operations;
  }

  *#engineFor(copy: ConfirmedCopy, { manifest }: HashedManifest): Steps<Engine> {
    const engine = this.#resolvers.engineOf(manifest);
    engine.useFileUrls(this.files.urlOf);
    engine.update({ scopes: copy.scopes });
    yield* fill(engine, copy.allRows());
    yield* fill(engine, this.#attachments.all());
    const operations = [...this.#nextOperations.values()];
    for (let count = 0; count < operations.length; count += operationsPerStep) {
      engine.update({ operations: operations.slice(0, count + operationsPerStep) });
      yield;
    }
    if (this.engine) yield* engine.rehearse(this.engine);
    return engine;
  }

  #switchTo(engine: Engine): void {
    const former = this.engine;
    this.engine = engine;
    engine.update({ operations: [...this.#operations.values()] });
    if (former) engine.succeed(former);
    else for (const watch of [...this.#watches]) this.#start(watch);
  }

  #track(work: MaybePromise<void>): void {
    if (!work) return;
    this.#starting.add(work);
    void work.finally(() => this.#starting.delete(work));
  }

  /** A first answer that lacks pictures is dropped if these are about to load, and the watch then begins again. */
  #start(watch: LocalWatch, until = performance.now() + deviceFileLimits.urlWaitMilliseconds): void {
    if (!this.#watches.has(watch)) return;
    let state: 'first' | 'open' | 'dropped' = 'first';
    const restart = () => {
      watch.stop?.();
      this.#start(watch, until);
    };
    const take = (answer: LocalAnswer) => {
      if (state === 'first') {
        // If the device lacks a part of the answer, the server is asked next, which must not wait for a download.
        const pictures = this.files.waitFor(answer, answer.kind === 'answered', until);
        state = pictures ? 'dropped' : 'open';
        this.#track(pictures?.then(restart));
      }
      if (state === 'open') watch.listener(answer);
    };
    watch.stop = this.engine?.watch(watch.request, take, (steps) => this.#track(inSlices(steps)));
    // The listener may have ended its own watch.
    if (!this.#watches.has(watch)) watch.stop?.();
  }
}
