/** The shell of a watch's state machine. It performs the effects, and reports what comes of them as events. */

import { getOperationAST } from 'graphql';
import { sleep } from '../../connection/retry-after.ts';
import { plainAbort } from '../../connection/signals.ts';
import { sameJson } from '../../device/results.ts';
import { ServerAnswer } from '../../device/values/server-answer.ts';
import { type ClientRequest, identifying } from '../api/requests.ts';
import { tokenIn } from '../api/results.ts';
import type { Log, Result } from '../api/types.ts';
import { ServerWatch } from '../link/server-watch.ts';
import { Machine } from '../machines/machine.ts';
import { isBehind } from '../seen/token-order.ts';
import { copier } from './copies.ts';
import { type Device, type ReadSession, type Sources, storageErrorsOf, usableDevice } from './device.ts';
import { type Fillers, startDeviceRun } from './device-run.ts';
import { partialOffline } from './offline-result.ts';
import type { Policy } from './policy.ts';
import {
  answerOf,
  type Cause,
  type Context,
  failureOf,
  initialState,
  isLive,
  needsTask,
  type Task,
  type WatchEffect,
  type WatchEvent,
  type WatchState,
} from './states.ts';
import { detailsOf } from './trace.ts';
import { transition } from './transitions.ts';
import { awaitRows, awaitWrites, catchUp, catchUpWithServer, growWindows } from './waits.ts';

export interface Watch {
  readonly request: ClientRequest;
  next(result: Result): void;
  /** The server has ended a subscription. */
  ended(): void;
}

/** A result with a new hole shows after this time, if the server is gone or has yet to get the user's writes. */
const holdMilliseconds = 3_000;

const laterOf = (token: string | undefined, other: string | undefined): string | undefined =>
  token === undefined || isBehind(token, other) ? other : token;

export class RunningWatch {
  readonly #sources: Sources;
  readonly #watch: Watch;
  readonly #policy: Policy;
  readonly #machine: Machine<WatchState, WatchEvent, WatchEffect>;
  readonly #tasks = new Map<Task, AbortController>();
  readonly #copyOf = copier();
  /** This watch's entry in `seen.liveAnswers`. */
  #liveAnswer: ServerAnswer | undefined;
  /** The token of an early answer. The replica that takes the watch over must have reached it. */
  #earlyToken: string | undefined;

  /** @param signal stops the watch */
  constructor(sources: Sources, watch: Watch, policy: Policy, log: Log | undefined, signal: AbortSignal) {
    const { document, operationName } = watch.request;
    this.#sources = sources;
    this.#watch = watch;
    this.#policy = policy;
    this.#machine = new Machine({
      name: 'watch',
      operation: log && getOperationAST(document, operationName)?.name?.value,
      initial: initialState(usableDevice(sources) === undefined),
      log,
      transition: (state, event) => transition(state, event, this.#context()),
      perform: (effect) => signal.aborted || this.#perform(effect),
      details: (event, next, effects) => detailsOf(event, next, effects, this.#context()),
    });
    signal.addEventListener('abort', () => this.#send({ kind: 'stop' }));
  }

  start(): void {
    this.#send({ kind: 'started' });
  }

  /**
   * Starts a watch whose app has had an early answer. The server goes on answering until the device has caught up with
   * that answer, or until the user writes, because only the device can show a write at once.
   */
  continueFrom(answer: ServerAnswer): void {
    const { link, device } = this.#sources;
    this.#earlyToken = tokenIn(answer.result);
    this.#send({ kind: 'continued', answer });
    this.sourcesChanged();
    if (device === undefined || this.#machine.state.storage !== 'recovering') return;
    const hasWritten = () => device.session.shown.operationCount > 0;
    void this.#wait('firstWrite', async (signal) =>
      (await link.until(hasWritten, signal)) ? { kind: 'userWrote' } : undefined,
    );
  }

  /** The storage's state has changed, or the session has opened. */
  sourcesChanged(): void {
    this.#send({ kind: usableDevice(this.#sources) ? 'storageRestored' : 'storageBypassed' });
  }

  /** Tells a session that has opened late what the server has shown before. */
  attached({ session }: Device): void {
    const { screen } = this.#machine.state;
    if (screen.kind !== 'empty' && screen.answer) session.seen.noteShown(screen.answer);
    this.sourcesChanged();
  }

  #context(): Context {
    const { link, device, storage } = this.#sources;
    const session = device?.session;
    return {
      policy: this.#policy,
      isConnected: link.connection.status.get().isConnected,
      hasPendingWrites: Boolean(session?.shown.operationCount),
      isFirstCatchUpDue: session?.catchUps.isFirstDue ?? false,
      deviceVersion: session?.shown.basedOn,
      storageErrors: storageErrorsOf(this.#sources),
      isStorageHanging: storage.get().kind === 'hanging',
    };
  }

  readonly #send = (event: WatchEvent): void => {
    this.#machine.send(event);
    const { state } = this.#machine;
    for (const [task, controller] of this.#tasks) {
      if (needsTask[task](state)) continue;
      this.#tasks.delete(task);
      controller.abort(plainAbort);
    }
    this.#trackLiveAnswer(state);
  };

  /** An answer on screen stays true until its query gets a patch, so a mutation may claim a later token for it (W8). */
  #trackLiveAnswer(state: WatchState): void {
    const answer = isLive(state) && !this.#policy.isSubscription ? answerOf(state) : undefined;
    const shown = state.screen.kind !== 'empty' && state.screen.answer === answer ? answer : undefined;
    const answers = this.#sources.device?.session.seen.liveAnswers;
    if (answers === undefined || shown === this.#liveAnswer) return;
    if (this.#liveAnswer) answers.delete(this.#liveAnswer);
    if (shown) answers.add(shown);
    this.#liveAnswer = shown;
  }

  /** Ends the former task of this name. @returns the end of the new one */
  #begin(task: Task): AbortSignal {
    const controller = new AbortController();
    this.#tasks.get(task)?.abort(plainAbort);
    this.#tasks.set(task, controller);
    return controller.signal;
  }

  /** Sends the event with which a wait ends, unless the watch has lost its use for the wait. */
  async #wait(task: Task, work: (signal: AbortSignal) => Promise<WatchEvent | undefined>): Promise<void> {
    const signal = this.#begin(task);
    const event = await work(signal);
    if (event && !signal.aborted) this.#send(event);
  }

  #perform(effect: WatchEffect): unknown {
    const { device } = this.#sources;
    switch (effect.kind) {
      case 'show':
        return this.#watch.next(this.#copyOf(effect.result));
      case 'end':
        return this.#watch.ended();
      case 'runOnDevice':
        return this.#runOnDevice(effect.cause);
      case 'askServer':
        return this.#askServer();
      case 'checkUser':
        return this.#checkUser();
      case 'noteSeen':
        return device?.session.seen.noteShown(effect.answer);
      case 'keepValues':
        return device?.kept?.take(this.#watch.request, effect.answer);
      case 'startHold':
        return this.#wait('hold', async (signal) => {
          await sleep(performance.now() + holdMilliseconds, signal);
          return { kind: 'holdExpired' };
        });
      default:
        return device && this.#waitForSession(effect, device.session);
    }
  }

  #waitForSession(effect: WatchEffect, session: ReadSession): unknown {
    switch (effect.kind) {
      case 'growWindows':
        return this.#wait('growth', async (signal) => ({
          kind: 'growthEnded',
          hasGrown: await growWindows(session, effect.growths, signal),
        }));
      case 'awaitRows':
        return this.#wait('rows', () => awaitRows(session, this.#watch.request).then(() => ({ kind: 'rowsOverdue' })));
      case 'awaitWrites':
        return this.#wait('writes', async (signal) =>
          (await awaitWrites(session, signal)) ? { kind: 'writesArrived' } : undefined,
        );
      case 'catchUp':
        return this.#wait('catchUp', async () => {
          const { connection } = session.link;
          await catchUp(session, this.#policy);
          // If the user has changed meanwhile, this check stops the watch (V25).
          if (connection.glance() !== 'same') await connection.presentUser();
          return { kind: 'catchUpEnded' };
        });
      case 'catchUpWithServer':
        return this.#wait('recovery', async (signal) => ({
          kind: 'deviceCaughtUp',
          token: effect.token,
          isExact: await catchUpWithServer(session, effect.token, signal),
        }));
      default:
        return undefined;
    }
  }

  #runOnDevice(cause: Cause): void {
    const { device } = this.#sources;
    const errors = storageErrorsOf(this.#sources);
    if (device) {
      const { shown } = device.session;
      const fillers = () => this.#fillers(device);
      const restart = (next: Cause) => this.#runOnDevice(next);
      const request = { ...this.#watch.request, strictNonNull: this.#policy.strictNonNull };
      const run = { shown, request, fillers, restart, send: this.#send };
      startDeviceRun(run, cause, this.#begin('device'));
    } else if (errors) {
      this.#send({
        kind: 'deviceLacks',
        uncovered: { kind: 'uncovered', offline: { errors } },
        values: undefined,
        cause,
      });
    }
    // With neither, the storage has come back and the session is about to open, which runs the operation again.
  }

  #fillers({ session, kept }: Device): Fillers {
    if (this.#policy.isSubscription) return {};
    const { state } = this.#machine;
    const { request } = this.#watch;
    const partial = failureOf(state) !== undefined && partialOffline(session, request, this.#policy);
    return { values: answerOf(state) ?? kept?.of(request), partial };
  }

  #askServer(): void {
    const { link } = this.#sources;
    const { request } = this.#watch;
    const signal = this.#begin('server');
    const warnings = usableDevice(this.#sources)?.warnings;
    const atServer = new ServerWatch(link, identifying(request), {
      next: (result) => {
        warnings?.serverAsked(request, result);
        const isFirst = ['askingServer', 'serverUnreachable'].includes(this.#machine.state.kind);
        this.#serverAnswered(new ServerAnswer(result, request), !isFirst || link.connection.glance() === 'same');
      },
      offline: (refusal) => {
        warnings?.serverAsked(request, undefined);
        this.#send({ kind: 'serverFailed', refusal: refusal?.errors });
      },
      interrupted: () => this.#send({ kind: 'serverInterrupted' }),
      ended: () => this.#send({ kind: 'serverEnded' }),
      raiseToken: (token) => this.#raiseToken(laterOf(token, this.#earlyToken)),
    });
    signal.addEventListener('abort', () => atServer.stop());
    if (signal.aborted) atServer.stop();
  }

  /** The server takes over from a device that has shown its rows, so a replica that is behind these must wait. */
  #raiseToken(token: string | undefined): string | undefined {
    const { storage, screen } = this.#machine.state;
    const shownUpTo = this.#sources.device?.session.seen.lastContact;
    if (storage === 'usable' || screen.kind === 'empty' || !shownUpTo) return token;
    return laterOf(token, shownUpTo);
  }

  #serverAnswered(answer: ServerAnswer, isUserCertain: boolean): void {
    const isTakingOver = this.#policy.isSubscription && this.#machine.state.device.kind === 'covers';
    const own = isTakingOver ? this.#sources.device?.session.shown.engine?.query(this.#watch.request) : undefined;
    const repeatsDevice = own?.kind === 'answered' && sameJson(own.result.data, answer.result.data);
    this.#send({ kind: 'serverAnswered', answer, isUserCertain, repeatsDevice });
  }

  /** Afterwards, the server's events that have waited for the check come again, one at a time. */
  async #checkUser(): Promise<void> {
    const signal = this.#begin('user');
    await this.#sources.link.connection.presentUser();
    const { state } = this.#machine;
    if (signal.aborted || state.kind !== 'checkingUser') return;
    this.#send({ kind: 'userChecked' });
    for (const event of state.held) {
      if (event.kind === 'serverAnswered') this.#serverAnswered(event.answer, true);
      else this.#send(event);
    }
  }
}
