/** Performs the effects of one mutation's state machine. */

import { getOperationAST } from 'graphql';
import { ignore } from '../../../common/ignore.ts';
import { invariant } from '../../../common/invariant.ts';
import { attachmentIdsIn } from '../../../uploads/records/attachments.ts';
import type { Lock } from '../../connection/lock.ts';
import { timeoutSignal } from '../../connection/signals.ts';
import { guarded } from '../../connection/store.ts';
import type { QueuedOperation, Trial } from '../../device/engine-types.ts';
import { ServerAnswer } from '../../device/values/server-answer.ts';
import type { OutboxWrite } from '../../outbox/outbox-write.ts';
import { isSkipped } from '../../outbox/transitions.ts';
import { storageErrorOf } from '../../storage/storage.ts';
import { failure, resultFrom, tokenIn } from '../api/results.ts';
import type { LogEntry, Result } from '../api/types.ts';
import { askServer, isOnline, whileOnline } from '../link/server-operations.ts';
import { Machine } from '../machines/machine.ts';
import { receiptOfCancelled } from '../queue/cancellations.ts';
import { errorOf } from '../storage/transitions.ts';
import { type Call, type Draft, seenBy, waitOf, writeOf } from './draft.ts';
import type { MutationDevice, MutationsOptions } from './host.ts';
import {
  blocksNextSend,
  blocksNextStart,
  type MutationEffect,
  type MutationEvent,
  type MutationState,
  transition,
} from './transitions.ts';
import { Place, plainBodyOf, sendDirect, sendFromMemory, unstorable, unstoredBodyOf } from './unqueued.ts';
import {
  eventOf,
  resolverResultOf,
  showMilliseconds,
  untilShown,
  untilShownByServer,
  whilePatient,
} from './verdict.ts';

/** What all mutations of one user share. */
export interface MutationHost extends MutationsOptions {
  /** Undefined until the session has opened. */
  device: MutationDevice | undefined;
  /** @see blocksNextStart */
  readonly starts: Lock;
  /** @see blocksNextSend */
  readonly sends: Lock;
  /** Names this tab's writes from memory at the server. @see plainBodyOf */
  readonly memoryName: string;
  ended(key: string): void;
}

/** A place in the order of a lock. It may end before it has begun. */
function turnAt(lock: Lock): { readonly begun: Promise<void>; end(): void } {
  const begun = lock.settled();
  let end: () => void = ignore;
  const ended = new Promise<void>((resolve) => {
    end = resolve;
  });
  void lock.run(() => ended);
  return { begun, end };
}

const finished: MutationEvent = { kind: 'finished' };

/** Only the device's own failures have the source `device`. */
const outcomeOf = (result: Result): MutationEvent => ({
  kind: result.extensions.source === 'server' ? 'answered' : 'failed',
  result,
});

export class Mutation {
  readonly #call: Call;
  readonly #host: MutationHost;
  readonly #resolve: (result: Result) => void;
  readonly #machine: Machine<MutationState, MutationEvent, MutationEffect>;
  readonly #startTurn: ReturnType<typeof turnAt>;
  readonly #sendTurn: ReturnType<typeof turnAt>;
  readonly #withdrawn = new AbortController();
  /** Keeps the files in the variables on the device, until the outbox names them or the caller has a result. */
  readonly #fileHold = new AbortController();
  /** The effects leave these for later effects. No transition depends on them. */
  #trial: Trial | undefined;
  #draft: Draft | undefined;
  #write: OutboxWrite | undefined;
  #place: Place | undefined;

  constructor(call: Call, host: MutationHost, resolve: (result: Result) => void) {
    const { document, operationName } = call.request;
    this.#call = call;
    this.#host = host;
    this.#resolve = resolve;
    this.#machine = new Machine<MutationState, MutationEvent, MutationEffect>({
      name: 'mutation',
      operation: getOperationAST(document, operationName)?.name?.value,
      initial: { kind: 'called' },
      log: host.log,
      transition,
      perform: (effect) => void this.#run(effect),
      details: detailsOf,
    });
    this.#startTurn = turnAt(host.starts);
    this.#sendTurn = turnAt(host.sends);
    void this.#startTurn.begun.then(() => {
      const { isConnected } = host.link.connection.status.get();
      this.send({ kind: 'started', storage: host.storage.get(), hasSession: host.device !== undefined, isConnected });
    });
  }

  /** Whether the caller alone gets the refusal that the outbox has now. */
  get hidesRefusal(): boolean {
    const { state } = this.#machine;
    return state.kind === 'dismissing' || ('answer' in state && state.answer?.extensions.skipped === true);
  }

  send(event: MutationEvent): void {
    this.#machine.send(event);
    // The storage reports a hang only once, and a state that depends on the storage may begin after that.
    if (this.#host.storage.get().kind === 'hanging') this.#machine.send({ kind: 'storageHung' });
    const { state } = this.#machine;
    if (!blocksNextStart(state)) this.#startTurn.end();
    if (!blocksNextSend(state)) this.#sendTurn.end();
    if (state.kind === 'done') this.#host.ended(this.#call.key);
  }

  /** @param write the mutation's record in the outbox; undefined if it is gone */
  recordChanged(write: OutboxWrite | undefined): void {
    // A repetition needs the idempotency key of the last attempt, which another tab may have made.
    if (write && !this.#withdrawn.signal.aborted) this.#write = write;
    const skip = write && isSkipped(write) && resolverResultOf(write);
    // A tab that does not send learns the result from the record.
    if (skip && !('answer' in this.#machine.state))
      this.send({ kind: 'answered', result: resultFrom('server', { ...skip, extensions: { skipped: true } }) });
    const event = eventOf(write);
    if (event) this.send(event);
  }

  /** The event of an effect is dropped if the mutation has moved on meanwhile, as after a hang of the storage. */
  async #run(effect: MutationEffect): Promise<void> {
    const { kind } = this.#machine.state;
    let event: MutationEvent | undefined;
    try {
      event = await this.#perform(effect);
    } catch (error) {
      event = { kind: 'failed', result: failure(error) };
    }
    if (event === undefined || this.#machine.state.kind !== kind) return;
    this.send(event);
    // The record may have changed before the storage's answer came, as when a creation that it needs was refused.
    if (event.kind === 'stored') this.recordChanged(this.#device.session.queue.store.writes.get(this.#call.key));
  }

  #perform(effect: MutationEffect): Promise<MutationEvent> | undefined {
    switch (effect.kind) {
      case 'prepare':
        return this.#prepare();
      case 'probe':
        return this.#probe();
      case 'upload':
        return this.#upload();
      case 'store':
        return this.#store();
      case 'freeSpace':
        return this.#freeSpace();
      case 'withdraw':
        return void this.#withdrawn.abort();
      case 'sendDirect':
        return this.#sendDirect();
      case 'sendFromMemory':
        return this.#sendFromMemory();
      case 'serverRan':
        return void this.#host.serverRan();
      case 'show':
        return this.#show(effect.result, effect.needsStorage);
      case 'awaitVerdict':
        return this.#awaitVerdict(effect.hasLimit);
      case 'confirm':
        return this.#confirm(effect.isCommitted);
      case 'repeat':
        return this.#repeat();
      case 'dismiss':
        return this.#dismiss();
      case 'resolve':
        return void this.#finish(effect.result);
    }
  }

  get #device(): MutationDevice {
    const { device } = this.#host;
    invariant(device !== undefined, 'without a session, a mutation goes from memory');
    return device;
  }

  async #prepare(): Promise<MutationEvent> {
    const { session, later, warnings } = this.#device;
    const { shown, queue } = session;
    const { request, seed } = this.#call;
    const hasSchema = () => shown.engine !== undefined || session.hasTried;
    if (shown.engine === undefined) await whileOnline(this.#host.link, hasSchema);
    if (request.fileVariables.length > 0 && !(await this.#storeFiles())) return { kind: 'notStored', isFull: false };
    const files = await (await later.filesFor(request.body))?.operations.recordsFor(request.body);
    const moment = queue.outbox.moment();
    const unnumbered = { ...request, seed, files, writtenAt: shown.timeOf(moment) };
    let trial = shown.engine?.attempt(unnumbered);
    if (trial?.lacksNumbers) trial = (await this.#attemptWithNumbers(unnumbered)) ?? trial;
    const operation = { ...unnumbered, numbers: trial?.numbers };
    // The caller gets the result only once, so it should have the pictures that the device has.
    const pictures = trial && shown.files.waitFor(trial, false);
    if (pictures) trial = await pictures.then(() => shown.engine?.attempt(operation));
    this.#trial = trial;
    if (trial) warnings.mutationTried(request, operation, trial);
    if (trial === undefined || trial.kind === 'direct') {
      // Only the tab that sends can hold later mutations back.
      await session.lead();
      return { kind: 'tried', route: this.#ownFiles.length > 0 ? 'upload' : 'direct' };
    }
    // What arrives during a probe is not what the user has acted on, so the tokens are taken now.
    this.#draft = { operation, trial, moment, seen: seenBy(this.#call, trial, session) };
    if (trial.result.errors === undefined) return { kind: 'tried', route: 'queue' };
    return trial.kind === 'answered' ? this.#failedOnDevice() : { kind: 'tried', route: 'queueIfOnline' };
  }

  async #attemptWithNumbers(operation: QueuedOperation): Promise<Trial | undefined> {
    const held = await this.#device.later.heldNumbers();
    return await held?.attempt(operation, this.#call.replaced);
  }

  async #storeFiles(): Promise<boolean> {
    const { later, formerUser } = this.#device;
    const files = await later.openFiles();
    // A mutation that fails without a token is kept for the user who was signed in, and needs its files then.
    return await files.storeVariables(
      this.#call.request.fileVariables,
      this.#fileHold.signal,
      formerUser !== undefined,
    );
  }

  #failedOnDevice(): MutationEvent {
    return { kind: 'failed', result: resultFrom('device', this.#trial?.result) };
  }

  async #probe(): Promise<MutationEvent> {
    return (await isOnline(this.#host.link)) ? finished : this.#failedOnDevice();
  }

  /** The files that the mutation names, as far as they were added on this device. */
  get #ownFiles(): readonly string[] {
    const files = this.#host.device?.later.files;
    return files?.ownAmong([...attachmentIdsIn(JSON.stringify(this.#call.request.body))]) ?? [];
  }

  async #upload(): Promise<MutationEvent> {
    await this.#device.later.files?.uploaded(this.#ownFiles);
    return finished;
  }

  async #store(): Promise<MutationEvent> {
    const { session } = this.#device;
    const call = this.#call;
    const draft = this.#draft;
    invariant(draft !== undefined, 'a mutation is tried before it is stored');
    this.#place ??= new Place(this.#host.link);
    if (this.#write === undefined) {
      this.#write = writeOf(call, draft, this.#device);
      if (call.onShown && session.shown.engine?.hasEffect(draft.operation)) guarded(call.onShown);
    }
    try {
      await session.store.add(this.#write, call.replaced?.key, this.#withdrawn.signal);
    } catch (error) {
      // A smaller mutation behind this one may have been stored, and must not overtake it.
      if (!this.#withdrawn.signal.aborted) this.#place.hold();
      return { kind: 'notStored', isFull: storageErrorOf(error).isFull };
    }
    this.#place.leave();
    this.#fileHold.abort();
    return { kind: 'stored', wait: waitOf(call, draft, session) };
  }

  async #freeSpace(): Promise<MutationEvent> {
    const hasFreed = await this.#device.session.autoSync?.freeSpace().catch(ignore);
    return hasFreed ? finished : { kind: 'notStored', isFull: true };
  }

  #sendDirect(): Promise<MutationEvent> {
    const { session } = this.#device;
    const body = plainBodyOf(this.#call, session, session.queue.store.client);
    return this.#sendInOrder(() => sendDirect(this.#host.link, body, this.#call, this.#trial));
  }

  async #sendFromMemory(): Promise<MutationEvent> {
    const { link, device, storage, memoryName } = this.#host;
    const write = this.#write;
    const cause = errorOf(storage.get())?.cause;
    // What the user has seen is noted now, although the mutation may have to wait for earlier ones.
    const plain = write ? undefined : plainBodyOf(this.#call, device?.session, memoryName);
    const send = async () => {
      await this.#requireUploads(cause);
      const body = write && device ? unstoredBodyOf(write, device.session.queue, memoryName) : plain;
      return await sendFromMemory(link, body ?? {}, this.#call, cause);
    };
    const sending = this.#sendInOrder(() => send().catch(failure));
    if (write === undefined) return await sending;
    const event = await link.sendsUnstored(sending);
    const hasFailed = 'result' in event && tokenIn(event.result) === undefined;
    device?.session.store.forget(write, hasFailed);
    return event;
  }

  /**
   * Without the storage, only files in the mutation's variables can be uploaded, because they are in memory. So the
   * mutation must not depend on the upload of any other file.
   */
  async #requireUploads(cause: unknown): Promise<void> {
    const { fileVariables } = this.#call.request;
    const uploaded = fileVariables.length === 0 ? [] : await this.#host.uploadFromMemory(fileVariables);
    if (uploaded === undefined) throw unstorable(cause, 'go online, and make it again');
    const operations = this.#host.device?.later.files?.operations;
    const ids = this.#ownFiles.filter((id) => !uploaded.includes(id));
    if (operations === undefined || ids.length === 0) return;
    if (ids.some((id) => operations.lacks(id))) throw unstorable(cause, 'make it again once its files are uploaded');
    // The replica that gets the mutation must have the uploads. If it does not, the server says so.
    const limit = timeoutSignal(showMilliseconds);
    await Promise.race([operations.join(ids, limit).catch(ignore), this.#host.link.until(() => false, limit)]);
  }

  async #sendInOrder(send: () => Promise<Result>): Promise<MutationEvent> {
    const place = this.#place ?? new Place(this.#host.link);
    place.hold();
    await this.#sendTurn.begun;
    const result = await place.send(send).finally(() => place.leave());
    return outcomeOf(result);
  }

  async #show(result: Result, needsStorage: boolean): Promise<MutationEvent> {
    const { device } = this.#host;
    const { replaced } = this.#call;
    const token = tokenIn(result);
    if (token === undefined) return finished;
    if (!result.errors) for (const id of this.#ownFiles) device?.later.files?.operations.attached(id);
    const dismissed = replaced && device?.session.queue.outbox.dismiss(replaced.key);
    if (needsStorage) {
      await dismissed;
      await untilShown(this.#device.session, token);
    } else await untilShownByServer(this.#host, token);
    return finished;
  }

  async #awaitVerdict(hasLimit: boolean): Promise<MutationEvent> {
    const { session } = this.#device;
    const isOver = () => this.#machine.state.kind !== 'awaiting';
    await (hasLimit ? whilePatient(this.#host.link, session, isOver) : session.until(isOver));
    return session.isCleared ? { kind: 'cleared' } : finished;
  }

  async #confirm(isCommitted: boolean): Promise<MutationEvent> {
    const { session } = this.#device;
    const { queue } = session;
    const { key } = this.#call;
    // Another tab may have cancelled and deleted the mutation, and then it must not be repeated.
    const mayBeCancelled = !isCommitted && !session.signal.aborted;
    if (mayBeCancelled && (await queue.store.hasReceipt(receiptOfCancelled(key)))) return { kind: 'cancelled' };
    // Only the leader gets the server's answer.
    const lacksAnswer = () => !('answer' in this.#machine.state) && queue.isReady();
    const isOver = () => !queue.store.writes.has(key) || isSkipped(queue.store.writes.get(key));
    await session.until(() => isOver() && !lacksAnswer(), timeoutSignal(showMilliseconds));
    await untilShown(session, queue.outbox.token);
    return finished;
  }

  async #repeat(): Promise<MutationEvent> {
    const { queue, signal } = this.#device.session;
    const body = this.#write && !signal.aborted && queue.bodyOf(this.#write);
    const result = body && (await askServer(this.#host.link, body, this.#call.request.headers));
    return result ? { kind: 'answered', result } : finished;
  }

  async #dismiss(): Promise<MutationEvent> {
    // The store is still telling its listeners of the refusal, and each of them must see it before it goes.
    await Promise.resolve();
    await this.#device.session.queue.outbox.dismiss(this.#call.key);
    return finished;
  }

  #finish(result: Result): void {
    const { request, key } = this.#call;
    this.#fileHold.abort();
    const wasStored = this.#write !== undefined && !this.#withdrawn.signal.aborted;
    // The caller learns what the resolver has decided, so the list need not tell it.
    if (wasStored && result.extensions.skipped) void this.#dismiss().catch(ignore);
    this.#resolve(wasStored ? { ...result, extensions: { ...result.extensions, id: key } } : result);
    if (result.extensions.source === 'server')
      this.#host.device?.session.seen.noteShown(new ServerAnswer(result, request));
  }
}

function detailsOf(event: MutationEvent): LogEntry['details'] {
  const codeIn = (errors: Result['errors']) => errors && { code: String(errors[0]?.extensions?.code) };
  switch (event.kind) {
    case 'started':
      return { storage: event.storage.kind, hasSession: event.hasSession, isConnected: event.isConnected };
    case 'tried':
      return { route: event.route };
    case 'stored':
      return { until: event.wait.until, listsRefusal: event.wait.listsRefusal };
    case 'notStored':
      return { isFull: event.isFull };
    case 'failed':
    case 'answered':
      return codeIn(event.result.errors);
    case 'deferred':
    case 'refused':
      return codeIn(event.errors);
    default:
      return undefined;
  }
}
