/**
 * The state machine of one mutation, from its call to its end. README.md has the table of all transitions.
 *
 *   called ──▶ preparing ──▶ (probing) ──▶ storing ◀──▶ freeing
 *     │         │     │                     │  │  └───────────────────────────▶ queued ──▶ done
 *     │         │     ▼                     │  ▼                                  ▲
 *     │         │  (uploading)              │ awaiting ──no verdict in time───────┘
 *     │         │     │                     │  ├──refused────▶ (dismissing) ─────────────▶ done
 *     │         │     ▼                     │  └──committed──▶ confirming ─▶ (repeating) ─▶ done
 *     │         │  sendingDirect ───────────┼───────────┐
 *     ▼         ▼                           ▼           ▼
 *     └─no usable storage─▶ sendingFromMemory ──────▶ showing ───────────────────────────▶ done
 *
 * The caller gets exactly one result, which has one of three outcomes:
 * - committed: the server's result;
 * - queued: the device's result, which never has `errors`, so that nobody makes the mutation a second time;
 * - failed: `errors`, and the device will not send the mutation.
 */
import { RequestError, temporaryErrors } from '../../connection/request-error.ts';
import { cancellationErrors, isKeyTaken } from '../../outbox/transitions.ts';
import { resultFrom } from '../api/results.ts';
import type { Result } from '../api/types.ts';
import { type Step, step } from '../machines/machine.ts';
import { isBypassed, type StorageState } from '../storage/transitions.ts';

/** What the caller of a stored mutation asks for. */
export interface Wait {
  /** The device's result, without errors. The caller gets it unless the server's result comes in time. */
  readonly guess: Result;
  /** `patience` ends offline, or after 15 seconds. `verdict` has no limit, because the device has no data to give. */
  readonly until: 'stored' | 'patience' | 'verdict';
  /** Whether `status.refused` keeps a refusal that the caller gets. */
  readonly listsRefusal: boolean;
}

/** How far the outbox has got with a stored mutation. */
type Progress = 'stored' | 'sent' | 'deferred' | 'committed';

/** `answer` is the server's response, which may arrive before or after the stored record changes. */
type Waiting = { readonly wait: Wait; readonly answer?: Result };

export type MutationState =
  | { readonly kind: 'called' | 'preparing' | 'probing' | 'uploading' | 'freeing' }
  | { readonly kind: 'storing'; readonly hasFreed: boolean }
  | { readonly kind: 'sendingDirect' | 'sendingFromMemory' }
  | { readonly kind: 'showing'; readonly result: Result; readonly needsStorage: boolean }
  | ({ readonly kind: 'awaiting'; readonly progress: Progress } & Waiting)
  /** `isCommitted` is false if the record has only vanished: another tab may have cancelled or dismissed it. */
  | ({ readonly kind: 'confirming' | 'repeating'; readonly isCommitted: boolean } & Waiting)
  | { readonly kind: 'dismissing'; readonly result: Result }
  | { readonly kind: 'queued'; readonly progress: Progress }
  | { readonly kind: 'done' };

export type MutationEvent =
  | {
      readonly kind: 'started';
      readonly storage: StorageState;
      readonly hasSession: boolean;
      readonly isConnected: boolean;
    }
  | { readonly kind: 'tried'; readonly route: 'queue' | 'queueIfOnline' | 'direct' | 'upload' }
  | { readonly kind: 'failed'; readonly result: Result }
  | { readonly kind: 'finished' }
  | { readonly kind: 'stored'; readonly wait: Wait }
  | { readonly kind: 'notStored'; readonly isFull: boolean }
  | { readonly kind: 'storageHung' | 'cleared' }
  | { readonly kind: 'answered'; readonly result: Result }
  | { readonly kind: 'sent' | 'committed' | 'cancelled' | 'removed' }
  | { readonly kind: 'deferred' | 'refused'; readonly errors: Result['errors'] };

export type MutationEffect =
  | { readonly kind: 'prepare' | 'probe' | 'upload' | 'store' | 'freeSpace' | 'withdraw' }
  | { readonly kind: 'sendDirect' | 'sendFromMemory' | 'serverRan' | 'repeat' | 'dismiss' }
  | { readonly kind: 'awaitVerdict'; readonly hasLimit: boolean }
  | { readonly kind: 'confirm'; readonly isCommitted: boolean }
  | { readonly kind: 'show'; readonly result: Result; readonly needsStorage: boolean }
  | { readonly kind: 'resolve'; readonly result: Result };

type Next = Step<MutationState, MutationEffect>;
type StateOf<Kind> = MutationState & { readonly kind: Kind };

export const unknownOutcome = (problem: string): Result =>
  resultFrom('device', { errors: temporaryErrors('OUTCOME_UNKNOWN', `${problem}: check whether its change shows`) });

export const clearedResult = unknownOutcome('the app has cleared the storage before the server answered this mutation');
export const vanishedResult = unknownOutcome('another tab may have cancelled this mutation, or dismissed a refusal');
export const cancelledResult = resultFrom('device', { data: null, errors: cancellationErrors });

/** The next mutation must run on top of this one's effect, so it starts only once that effect shows. */
export const blocksNextStart = ({ kind }: MutationState): boolean =>
  kind === 'called' || kind === 'preparing' || kind === 'probing';

/** Outside the outbox nothing else keeps the order. A mutation that is being stored may still go from memory. */
export const blocksNextSend = (state: MutationState): boolean =>
  blocksNextStart(state) || state.kind === 'storing' || state.kind === 'freeing' || state.kind === 'sendingFromMemory';

const done = (result: Result): Next => step({ kind: 'done' }, { kind: 'resolve', result });

const store = (hasFreed: boolean): Next => step({ kind: 'storing', hasFreed }, { kind: 'store' });

const sendDirect = (): Next => step({ kind: 'sendingDirect' }, { kind: 'sendDirect' });

const sendFromMemory = (...first: MutationEffect[]): Next =>
  step({ kind: 'sendingFromMemory' }, ...first, { kind: 'sendFromMemory' });

export function transition(state: MutationState, event: MutationEvent): Next {
  switch (state.kind) {
    case 'called':
      return event.kind === 'started' ? start(event) : step(state);
    case 'preparing':
    case 'probing':
    case 'uploading':
      return beforeStore(state, event);
    case 'storing':
    case 'freeing':
      return duringStore(state, event);
    case 'sendingDirect':
    case 'sendingFromMemory':
      return duringRequest(state, event);
    case 'showing':
    case 'dismissing':
      return withResult(state, event);
    case 'awaiting':
      return beforeVerdict(state, event);
    case 'confirming':
    case 'repeating':
      return afterVerdict(state, event);
    case 'queued':
      return afterResult(state, event);
    case 'done':
      return step(state);
  }
}

function start({ storage, hasSession, isConnected }: MutationEvent & { kind: 'started' }): Next {
  if (!hasSession || storage.kind === 'hanging') return sendFromMemory();
  // The device's rows may be outdated. Offline it is still worth a try, because a small write may fit.
  if (isBypassed(storage) && isConnected) return sendFromMemory();
  return step({ kind: 'preparing' }, { kind: 'prepare' });
}

function beforeStore(state: MutationState, event: MutationEvent): Next {
  if (event.kind === 'failed') return done(event.result);
  if (event.kind === 'storageHung') return sendFromMemory();
  if (state.kind === 'preparing' && event.kind === 'notStored') return sendFromMemory();
  if (state.kind !== 'preparing') {
    if (event.kind !== 'finished') return step(state);
    return state.kind === 'probing' ? store(false) : sendDirect();
  }
  if (event.kind !== 'tried') return step(state);
  switch (event.route) {
    case 'queue':
      return store(false);
    case 'queueIfOnline':
      return step({ kind: 'probing' }, { kind: 'probe' });
    case 'upload':
      return step({ kind: 'uploading' }, { kind: 'upload' });
    case 'direct':
      return sendDirect();
  }
}

function duringStore(state: MutationState, event: MutationEvent): Next {
  const giveUp = sendFromMemory({ kind: 'withdraw' });
  if (event.kind === 'storageHung') return giveUp;
  if (state.kind !== 'storing') {
    if (event.kind === 'finished') return store(true);
    return event.kind === 'notStored' ? giveUp : step(state);
  }
  switch (event.kind) {
    case 'failed':
      return done(event.result);
    case 'notStored':
      return event.isFull && !state.hasFreed ? step({ kind: 'freeing' }, { kind: 'freeSpace' }) : giveUp;
    case 'stored': {
      const { wait } = event;
      if (wait.until === 'stored') return queued('stored', wait.guess);
      const hasLimit = wait.until === 'patience';
      return step({ kind: 'awaiting', progress: 'stored', wait }, { kind: 'awaitVerdict', hasLimit });
    }
    default:
      return step(state);
  }
}

const queued = (progress: Progress, result: Result): Next =>
  step({ kind: 'queued', progress }, { kind: 'resolve', result });

function duringRequest(state: MutationState, event: MutationEvent): Next {
  if (event.kind === 'failed') return done(event.result);
  if (event.kind !== 'answered') return step(state);
  const shown = { result: event.result, needsStorage: state.kind === 'sendingDirect' };
  return step({ kind: 'showing', ...shown }, { kind: 'serverRan' }, { kind: 'show', ...shown });
}

/** The result is certain, so a failure of the remaining work does not change it. */
function withResult(state: StateOf<'showing' | 'dismissing'>, event: MutationEvent): Next {
  const needsStorage = state.kind === 'dismissing' || state.needsStorage;
  const isStuck = event.kind === 'storageHung' && needsStorage;
  return isStuck || event.kind === 'finished' || event.kind === 'failed' ? done(state.result) : step(state);
}

function beforeVerdict(state: StateOf<'awaiting'>, event: MutationEvent): Next {
  const { kind: _, progress, ...waiting } = state;
  switch (event.kind) {
    case 'sent':
    case 'deferred':
      return event.kind === progress ? step(state) : step({ ...state, progress: event.kind });
    case 'answered':
      return step({ ...state, answer: event.result });
    case 'committed':
    case 'removed': {
      const isCommitted = event.kind === 'committed';
      return step({ kind: 'confirming', isCommitted, ...waiting }, { kind: 'confirm', isCommitted });
    }
    case 'refused': {
      const result = resultFrom('server', { data: null, errors: event.errors });
      return state.wait.listsRefusal ? done(result) : step({ kind: 'dismissing', result }, { kind: 'dismiss' });
    }
    case 'cancelled':
      return done(cancelledResult);
    case 'cleared':
      return done(clearedResult);
    case 'finished':
    case 'failed':
    case 'storageHung':
      return queued(progress, state.answer ?? state.wait.guess);
    default:
      return step(state);
  }
}

function afterVerdict(state: StateOf<'confirming' | 'repeating'>, event: MutationEvent): Next {
  const { wait, answer, isCommitted } = state;
  const isRepeating = state.kind === 'repeating';
  switch (event.kind) {
    case 'answered':
      return isRepeating ? done(resultOfRepeat(state, event.result)) : step({ ...state, answer: event.result });
    case 'finished':
      // The answer was lost, or another tab has it. Under the same idempotency key, the server only repeats it.
      if (answer === undefined && !isRepeating) return step({ ...state, kind: 'repeating' }, { kind: 'repeat' });
      return done(answer ?? wait.guess);
    case 'cancelled':
      return done(cancelledResult);
    case 'failed':
    case 'storageHung':
      // A repetition needs no storage. Before it, only a receipt in the storage rules a cancellation out.
      if (isRepeating && event.kind === 'storageHung') return step(state);
      return done(answer ?? (isCommitted ? wait.guess : vanishedResult));
    default:
      return step(state);
  }
}

function resultOfRepeat({ wait, isCommitted }: StateOf<'confirming' | 'repeating'>, repeated: Result): Result {
  if (repeated.errors === undefined) return repeated;
  // The server has blocked this idempotency key, so the mutation may not have been committed (W36).
  return !isCommitted && isKeyTaken(new RequestError(repeated.errors)) ? vanishedResult : wait.guess;
}

/** The caller has its result. These transitions only complete the trace. */
function afterResult(state: StateOf<'queued'>, { kind }: MutationEvent): Next {
  switch (kind) {
    case 'sent':
    case 'deferred':
    case 'committed':
      if (kind === state.progress || state.progress === 'committed') return step(state);
      return step({ kind: 'queued', progress: kind });
    case 'refused':
    case 'cancelled':
    case 'removed':
    case 'cleared':
      return step({ kind: 'done' });
    default:
      return step(state);
  }
}
