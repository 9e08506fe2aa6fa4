/** Runs a session's mutations: on the device and into the outbox, or at the server. Hands refused ones back. */

import { syncLimits } from '../../../common/limits/devices.ts';
import { lineLimits } from '../../../common/limits/lines.ts';
import { aliasPrefix } from '../../../common/operation-names.ts';
import type { EditMoment } from '../../connection/moments.ts';
import { newKey } from '../../connection/random.ts';
import { badInput, finalErrors, RequestError, temporaryErrors } from '../../connection/request-error.ts';
import { timeoutSignal } from '../../connection/signals.ts';
import type { Status } from '../../connection/status.ts';
import { guarded, type Store } from '../../connection/store.ts';
import type { User } from '../../connection/users.ts';
import type { QueuedOperation, Trial } from '../../device/engine-types.ts';
import { sameJson } from '../../device/results.ts';
import { ServerAnswer } from '../../device/values/server-answer.ts';
import { isJudged, type OutboxWrite } from '../../outbox/outbox-write.ts';
import { cancellationErrors, isCancelled, isKeyTaken } from '../../outbox/transitions.ts';
import { inOrder } from '../../outbox/write-queue.ts';
import type { WriteChanges } from '../../outbox/write-store.ts';
import {
  type ClientRequest,
  checkedFlag,
  checkedWaitFor,
  failure,
  requestOf,
  resultFrom,
  tokenIn,
} from '../api/requests.ts';
import type { Log, OperationOptions, RefusedOperation, Result } from '../api/types.ts';
import type { OnlineLink } from '../link/online-link.ts';
import { overdueCode } from '../link/overdue.ts';
import { askServer, isHeardSoon, isOnline, patienceMilliseconds, whileOnline } from '../link/server-operations.ts';
import { Cancellations, receiptOfCancelled } from '../queue/cancellations.ts';
import { withoutErased } from '../queue/erased-operation.ts';
import { fileIdsOf, type OperationWrite, operationIn } from '../queue/operation-queue.ts';
import { descriptionOf, UnsentOperations } from '../queue/unsent-operations.ts';
import { neverSynced, withSchemaHint } from '../rows/shown-state.ts';
import { renewLiveAnswers } from '../seen/renewal.ts';
import type { SeenByMutation } from '../seen/seen-state.ts';
import type { LaterParts } from '../session/later-parts.ts';
import type { Session } from '../session/session.ts';
import type { StorageState } from '../storage/transitions.ts';

/** A mutation that the server has answered waits so long for its effects to show on the device. */
const showMilliseconds = 3_000;

const outboxFull = `the device has ${syncLimits.operations} unsent mutations, which is its limit: go online first`;
const dismissed = 'another tab may have dismissed a refusal of this mutation: check whether its change shows';
const cleared = 'the app has cleared the storage before the server answered: check whether the change shows';
const unanswered = 'the mutation is stored on the device and counts once, but the server has not given its result';

/** V31. The alias stands where the server's result has the id of the transaction. */
const withAlias = (result: Result, { key, originalKey = key }: OutboxWrite): Result => ({
  ...result,
  extensions: { ...result.extensions, causality: { transaction: aliasPrefix + originalKey } },
});

const withId = (result: Result, { key }: OutboxWrite): Result => ({
  ...result,
  extensions: { ...result.extensions, id: key },
});

const asPending = (result: Result): Result => ({ ...result, extensions: { ...result.extensions, pending: true } });

/** V40. An accepted operation that was handed back may still arrive, so an unchanged retry shares its key. */
function keysOfRetry(replaced: OutboxWrite, body: ClientRequest['body']): Partial<OutboxWrite> | undefined {
  const { key, originalKey = key, generation = 0, acceptedAt } = replaced;
  const { query, variables } = operationIn(replaced);
  const isUnchanged = query === body.query && sameJson(variables, body.variables);
  return acceptedAt !== undefined && isUnchanged ? { originalKey, generation } : undefined;
}

const hasUnseenChanges = (write: OutboxWrite | undefined): boolean =>
  write?.state === 'refused' && write.errors?.[0]?.extensions?.code === 'PRECONDITION_FAILED';

const blockageCodes: ReadonlySet<unknown> = new Set(['REQUEST_BLOCKED', overdueCode]);

/** W53, W57. The tabs that do not send learn of a blockage from the operation. */
const blockageOf = ({ lastErrors }: OutboxWrite) =>
  blockageCodes.has(lastErrors?.[0]?.extensions?.code) ? lastErrors : undefined;

/** Gives up offline, and also during a long upload. */
async function awaitVerdict(session: Session, hasVerdict: () => boolean): Promise<void> {
  const patience = timeoutSignal(patienceMilliseconds);
  const wait = async () => {
    const mayBeOnline = session.connection.status.get().isConnected || (await isHeardSoon(session.link));
    if (mayBeOnline) await whileOnline(session.link, () => hasVerdict() || patience.aborted);
  };
  await Promise.race([wait(), session.until(hasVerdict, patience)]);
}

/** The options that a client sets for all its mutations, and a mutation for itself. */
type VerdictOptions = Pick<OperationOptions, 'listRefusals' | 'waitFor'>;

interface Making extends VerdictOptions, Pick<OperationOptions, 'basedOn' | 'onShown'> {
  /** The refused operation that this one replaces. Its seed stays, as later operations may name its new ids. */
  readonly replaced?: OutboxWrite;
  /** Learns which parts of the result only the server can give. */
  readonly onHoles?: (holes: NonNullable<Result['errors']>) => void;
}

/** A mutation that the device has tried, and is about to queue. */
interface Tried {
  readonly operation: ClientRequest & QueuedOperation;
  readonly trial: Trial;
  readonly seen: SeenByMutation;
  readonly moment: EditMoment;
  /** Whether its caller waits for the server's result. */
  readonly needsServer: boolean;
}

export interface MutationsOptions {
  readonly link: OnlineLink;
  readonly storage: Store<StorageState>;
  readonly log: Log | undefined;
  readonly defaults: VerdictOptions;
  /** Is called after a mutation that only the server has run, which may have signed somebody in or out. */
  serverRan(): void;
}

export interface MutationDevice {
  readonly session: Session;
  readonly later: LaterParts;
  /** @see OutboxWrite.formerUser */
  readonly formerUser: User | undefined;
  readonly warnings: { mutationTried(request: ClientRequest, holes: NonNullable<Result['errors']>): void };
}

export class Mutations {
  readonly #options: MutationsOptions;
  #attached: (MutationDevice & { readonly mutations: DeviceMutations }) | undefined;

  constructor(options: MutationsOptions) {
    this.#options = options;
  }

  /** Is called once, when the user's session has opened. */
  attach(device: MutationDevice): void {
    const mutations = new DeviceMutations(device.session, device.later, device.formerUser, this.#options.defaults);
    this.#attached = { ...device, mutations };
    this.#options.link.checkWaiters();
  }

  async settled(): Promise<void> {
    await this.#attached?.mutations.settled();
  }

  async run(request: ClientRequest, options: OperationOptions | undefined): Promise<Result> {
    if (this.#attached === undefined) await this.#options.link.until(() => this.#attached !== undefined);
    if (this.#attached === undefined) throw badInput('the client is closed: create another');
    const { mutations, warnings } = this.#attached;
    const onHoles: Making['onHoles'] = (holes) => warnings.mutationTried(request, holes);
    const result = await mutations.run(request, { ...options, onHoles });
    if (result.extensions.id === undefined && result.extensions.source === 'server') this.#options.serverRan();
    return result;
  }
}

class DeviceMutations {
  readonly #session: Session;
  readonly #later: LaterParts;
  readonly #status: Status;
  readonly #formerUser: User | undefined;
  readonly #defaults: VerdictOptions;
  readonly #unsent: UnsentOperations;
  readonly #deferred = new Map<string, RequestError['errors']>();
  readonly #refused = new Map<string, { readonly write: OutboxWrite; readonly entry: RefusedOperation }>();
  /** The keys of the operations whose refusals go to their callers alone. */
  readonly #unlisted = new Set<string>();
  /** Keeps mutations in their order while one of them asks whether the server answers. */
  #line: Promise<unknown> = Promise.resolve();

  /** @param formerUser see `OutboxWrite` */
  constructor(session: Session, later: LaterParts, formerUser: User | undefined, defaults: VerdictOptions) {
    const { store } = session.queue;
    this.#session = session;
    this.#later = later;
    this.#formerUser = formerUser;
    this.#defaults = defaults;
    this.#status = session.status.part();
    this.#unsent = new UnsentOperations(store, session.signal);
    new Cancellations(session.queue, session.signal).follow();
    store.subscribe((changes) => this.#report(changes));
    store.error.subscribe(() => this.#report(new Map()));
  }

  /** Resolves once all mutations so far are in the store, or will not be. */
  async settled(): Promise<void> {
    await this.#line;
  }

  /** @throws {RequestError} */
  async run(request: ClientRequest, making: Making): Promise<Result> {
    const begun = this.#line.then(() => this.#begin(request, making));
    this.#line = begun.catch(() => undefined);
    const [outcome] = await begun;
    const result = await outcome;
    if (result.extensions.source === 'server') this.#session.seen.noteShown(new ServerAnswer(result, request));
    return result;
  }

  /** @returns the result in a list, so that the next mutation does not wait for it */
  async #begin(request: ClientRequest, making: Making): Promise<[Result | Promise<Result>]> {
    const { basedOn, replaced, onShown } = making;
    const waitFor = checkedWaitFor(making.waitFor) ?? this.#defaults.waitFor;
    const listRefusals = checkedFlag('listRefusals', making.listRefusals) ?? this.#defaults.listRefusals;
    const session = this.#session;
    const { shown, queue, store } = session;
    if (shown.engine === undefined)
      await whileOnline(session.link, () => shown.engine !== undefined || session.hasTried);
    const sessionFiles = await this.#later.filesFor(request.body);
    const files = await sessionFiles?.operations.recordsFor(request.body);
    if (replaced && !this.#refused.has(replaced.key))
      throw badInput('retry: this entry is retried or dismissed already');
    const seed = replaced ? operationIn(replaced).extensions.device.seed : newKey();
    const moment = queue.outbox.moment();
    const operation = { ...request, seed, files, writtenAt: moment.date };
    const trial = shown.engine?.attempt(operation);
    if (trial === undefined || trial.kind === 'direct') {
      // Only the tab that sends can hold later mutations back.
      await session.lead();
      const added = sessionFiles?.ownAmong(Object.keys(files ?? {})) ?? [];
      const based = basedOn === undefined ? request : this.#basedOn(basedOn, request, seed);
      const direct = () => this.#direct(based, trial, added, replaced);
      return [sessionFiles && added.length > 0 ? sessionFiles.uploaded(added).then(direct) : direct()];
    }
    if (trial.holes) making.onHoles?.(trial.holes);
    const [local, isCovered] = [resultFrom('device', trial.result), trial.kind === 'answered'];
    // The probe below takes time, and what arrives meanwhile is not what the user has acted on.
    const seen = hasUnseenChanges(replaced)
      ? session.seen.byInsistingMutation(request, trial)
      : session.seen.byMutation(request, trial, basedOn);
    if (local.errors && (isCovered || !(await isOnline(session.link)))) return [local];
    if (shown.operationCount >= syncLimits.operations)
      throw new RequestError(finalErrors('PAYLOAD_TOO_LARGE', outboxFull));
    const needsServer = waitFor === 'server' || !isCovered;
    // A mutation that has waited for the probe is made only now, when the device is known to be connected.
    const madeAt = local.errors ? queue.outbox.moment() : moment;
    const write = this.#writeOf({ operation, trial, seen, moment: madeAt, needsServer }, making);
    if (onShown && shown.engine?.hasEffect(operation)) guarded(onShown);
    const stored = store.add(write, replaced?.key);
    if (replaced) await stored;
    const result = store.copy.manifest?.manifest.canUndo ? withAlias(local, write) : local;
    const guess = waitFor === 'server' ? asPending(result) : result;
    // V94. The caller may have left the page when its refusal arrives, and the client cannot tell.
    const staysListed = replaced !== undefined || (listRefusals ?? waitFor !== undefined);
    const answered = stored.then(() => (needsServer ? this.#answerTo(write, guess, staysListed) : guess));
    const withHoles = (answer: Result) =>
      answer === guess && trial.holes ? { ...asPending(guess), errors: trial.holes } : answer;
    return [answered.then((answer) => withId(withHoles(answer), write))];
  }

  #writeOf({ operation, trial, seen, moment, needsServer }: Tried, { basedOn, replaced }: Making): OperationWrite {
    const { shown, queue } = this.#session;
    const { body, seed, files } = operation;
    const order = queue.outbox.now();
    const awaitedUntil = needsServer && trial.effects ? order + patienceMilliseconds : undefined;
    // V28. The user may see a row that the device lacks: in an answer of the server, or in a form that is still open.
    const isUnseen = (row: string) => basedOn === undefined && (replaced !== undefined || !seen.unsynced.has(row));
    const rows = trial.rows && { ...trial.rows, absent: trial.rows.absent.filter(isUnseen) };
    const device = { seed, matched: trial.matched, rows, effects: trial.effects };
    const made = queue.writeOf(
      { ...body, extensions: { ...body.extensions, device } },
      { ...seen.basis, writtenAt: moment.date, moment, awaitedUntil },
      order,
      files || this.#later.hasUnsentFiles ? { files, footprint: shown.engine?.footprintOf(operation) } : {},
    );
    const named = () => shown.engine?.namedBy(operation) ?? [];
    const formerUser = this.#formerUser;
    return {
      ...made,
      ...(replaced && keysOfRetry(replaced, body)),
      ...(formerUser && { formerUser }),
      ...queue.creations.useOf(made.key, trial.creates, named),
    };
  }

  /** A mutation that is never queued replaces whatever the server has, unless the app has passed `basedOn`. */
  #basedOn(basedOn: string, request: ClientRequest, seed: string): ClientRequest {
    const { seen, queue } = this.#session;
    const { basis } = seen.byMutation(request, { kind: 'direct', result: {}, isOpenEnded: true }, basedOn);
    const causality = { ...basis, client: queue.store.client };
    const extensions = { ...request.body.extensions, causality, device: { seed } };
    return { ...request, body: { ...request.body, extensions } };
  }

  async #direct(
    { body, headers }: ClientRequest,
    trial: Trial | undefined,
    added: readonly string[],
    replaced?: OutboxWrite,
  ): Promise<Result> {
    const session = this.#session;
    const { queue, connection } = session;
    const hasEarlier = session.link.earlierWrites();
    const releaseLater = queue.outbox.hold(queue.outbox.now());
    await whileOnline(session.link, hasEarlier);
    const wasConnected = connection.status.get().isConnected;
    const sentAt = performance.now();
    const result = await askServer(session.link, body, headers);
    const token = result && tokenIn(result);
    if (hasEarlier()) queue.outbox.accepted({ source: queue.name }, token);
    releaseLater();
    if (result === undefined) {
      const { errors = [] } = withSchemaHint(trial?.result ?? neverSynced.offline);
      // Offline, a request fails at once. One that has hung may have arrived, even if the device seemed offline.
      const hasHung = performance.now() - sentAt > lineLimits.quietMilliseconds;
      const doubt =
        wasConnected || hasHung ? '. The connection was lost on the way, so the mutation may have counted' : '';
      return resultFrom('device', { errors: errors.map((error) => ({ ...error, message: error.message + doubt })) });
    }
    if (token === undefined) return result;
    if (!result.errors) for (const id of added) this.#later.present?.files.operations.attached(id);
    if (replaced) await queue.outbox.dismiss(replaced.key);
    await this.#shown(token);
    return result;
  }

  /**
   * V94. The server's result of a queued operation.
   * @param guess stands in offline, unless it has errors @param staysListed whether the list gets a refusal too
   */
  async #answerTo(write: OutboxWrite, guess: Result, staysListed: boolean): Promise<Result> {
    const session = this.#session;
    const [{ queue }, { key }] = [session, write];
    let last = write;
    const isOver = () => {
      if (!isJudged(last)) last = queue.store.writes.get(key) ?? { ...last, state: 'accepted' };
      return isJudged(last);
    };
    queue.answers.set(key, undefined);
    if (!staysListed) this.#unlisted.add(key);
    try {
      const { pending } = guess.extensions;
      // A form must get its answer, even if the device has no result to give.
      await (guess.errors && !pending ? session.until(isOver) : awaitVerdict(session, isOver));
      const hasVerdict = isOver();
      if (pending && session.isCleared)
        return resultFrom('device', { errors: temporaryErrors('OUTCOME_UNKNOWN', cleared) });
      // W55. Another tab may have cancelled and deleted the operation, which must not be repeated below.
      const isGone = hasVerdict && !queue.store.writes.has(key) && !session.signal.aborted;
      if (isCancelled(last) || (isGone && (await queue.store.hasReceipt(receiptOfCancelled(key)))))
        return resultFrom('device', { data: null, errors: cancellationErrors });
      if (last.state === 'refused') {
        if (!staysListed) await queue.outbox.dismiss(key);
        return resultFrom('server', { data: null, errors: last.errors });
      }
      if (hasVerdict) {
        const isShown = () =>
          !queue.store.writes.has(key) && (queue.answers.get(key) !== undefined || !queue.isReady());
        await session.until(isShown, timeoutSignal(showMilliseconds));
        await this.#shown(queue.outbox.token);
        if (queue.answers.get(key) !== undefined) return resultFrom('server', queue.answers.get(key));
      }
      // The answer was lost, or another tab has it. Under the same key, the server only repeats it.
      const repeated =
        hasVerdict && !session.signal.aborted ? await askServer(session.link, queue.bodyOf(last)) : undefined;
      if (repeated && !repeated.errors) return repeated;
      // W36. A fence has the key, so the guess must not pass for a success.
      if (isGone && repeated?.errors && isKeyTaken(new RequestError(repeated.errors)))
        return resultFrom('device', { errors: temporaryErrors('OUTCOME_UNKNOWN', dismissed) });
      if (!guess.errors) return guess;
      const unknown = resultFrom('device', { errors: temporaryErrors('OUTCOME_UNKNOWN', unanswered) });
      return pending ? asPending(unknown) : unknown;
    } finally {
      queue.answers.delete(key);
      this.#unlisted.delete(key);
      const left = queue.store.writes.get(key);
      if (left?.state === 'refused') this.#report(new Map([[key, left]]));
    }
  }

  /** Waits a while for all watches to show a version. */
  async #shown(token: string | undefined): Promise<void> {
    const [session, limit] = [this.#session, timeoutSignal(showMilliseconds)];
    if (session.status.get().error) return;
    await Promise.all([
      session.catchUps.run(token, limit),
      session.queue.isReady() || session.catchUps.flush(token, limit),
    ]);
  }

  /** W14, W15. */
  #report(changes: WriteChanges): void {
    const { shown, queue } = this.#session;
    this.#unsent.update(changes);
    const refusedKeys = [...changes.keys()].filter((key) => changes.get(key)?.state === 'refused');
    shown.remove(...refusedKeys);
    if ([...changes.values()].some(hasUnseenChanges)) void renewLiveAnswers(this.#session);
    for (const [key, write] of changes) {
      const errors = write && !isJudged(write) && (write.errors ?? blockageOf(write));
      if (errors) this.#deferred.set(key, errors);
      else this.#deferred.delete(key);
      if (write?.state !== 'refused') this.#refused.delete(key);
      else if (!this.#refused.has(key)) {
        if (this.#unlisted.has(key) || isCancelled(write)) continue;
        const blank = withoutErased(write);
        this.#refused.set(key, { write, entry: this.#entryOf(blank ?? write) });
        if (blank) void queue.store.update([key], (stored) => new Map(stored.map(() => [key, blank])));
      }
    }
    const refused = [...this.#refused.values()].sort((one, other) => inOrder(one.write, other.write));
    const [errors] = this.#deferred.values();
    const error = queue.store.error.get() ?? (errors && new RequestError(errors));
    const unsent = this.#unsent.list;
    this.#status.set({ waiting: unsent.length, unsent, refused: refused.map(({ entry }) => entry), error });
  }

  #entryOf(write: OutboxWrite): RefusedOperation {
    const { key: id, collection, errors = [] } = write;
    const { query, operationName, variables, extensions } = operationIn(write);
    const options = { operationName, documentId: extensions.trusted === true ? undefined : extensions.trusted };
    const retry = async (given: unknown, other: unknown) =>
      await this.run(other === undefined ? requestOf(query, given, options) : requestOf(other, given), {
        replaced: write,
      });
    return {
      ...descriptionOf(write),
      collection,
      rows: [],
      error: new RequestError(errors),
      dismiss: () => this.#session.queue.outbox.dismiss(id),
      files: fileIdsOf(write),
      retry: (given = variables, other = undefined) => retry(given, other).catch(failure),
    };
  }
}
