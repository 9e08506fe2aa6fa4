/**
 * Chooses what a watched query shows while the device cannot answer all of it.
 * V86. The server's live answer shows as it is, unless it may lack the user's own writes. Otherwise the device answers,
 *      with the server's last values.
 * V87. Online, a result with a new hole waits for the server, unless the user's own write has caused the hole.
 *      Then too it waits under a library, and in a program that names no option for holes.
 */
import { patchBetween, patched } from '../../../common/json-patch.ts';
import type { RequestError } from '../../connection/request-error.ts';
import type { LocalAnswer, Uncovered } from '../../device/engine-types.ts';
import { sameJson } from '../../device/results.ts';
import { ServerAnswer } from '../../device/values/server-answer.ts';
import type { ServerValues } from '../../device/values/server-values.ts';
import { type ClientRequest, resultFrom } from '../api/requests.ts';
import type { Result } from '../api/types.ts';
import type { Session } from '../session/session.ts';
import type { KeptValues } from '../values/kept-values.ts';
import { offlineResult, partialOffline } from './offline-result.ts';
import { OwnWrites } from './own-writes.ts';
import type { View, ViewOptions } from './view.ts';

/** A result with a new hole shows after this time, if the server is gone or has yet to get the user's writes. */
const holdMilliseconds = 3_000;

const showSame = (one: Result, other: Result | undefined): boolean =>
  sameJson(one.data, other?.data) && sameJson(one.errors, other?.errors);

export class QueryView implements View {
  readonly #options: ViewOptions;
  readonly #session: Session;
  readonly #request: ClientRequest;
  readonly #kept: KeptValues | undefined;
  readonly #writes: OwnWrites;
  /** `unreached`: the server has failed to give a first answer. */
  #server: 'awaited' | 'unreached' | 'live' = 'awaited';
  #answer: ServerAnswer | undefined;
  /** The answer of the server from which the app has got values last. */
  #shownAnswer: ServerAnswer | undefined;
  #refusal: RequestError | undefined;
  /** The engine's watch, with what it was opened. */
  #local: (Pick<ClientRequest, 'values' | 'partial'> & { readonly ended: AbortController }) | undefined;
  /** Undefined while the device answers, and until the engine's watch has run. */
  #uncovered: Uncovered | undefined;
  #last: Result | undefined;
  #shownHoles: ReadonlySet<string> = new Set();
  #hold: ReturnType<typeof setTimeout> | undefined;

  constructor(options: ViewOptions, kept: KeptValues | undefined) {
    const { session, request, signal } = options;
    this.#options = options;
    this.#session = session;
    this.#request = request;
    this.#kept = kept;
    this.#writes = new OwnWrites(session, signal, () => this.#choose());
    signal.addEventListener('abort', () => {
      this.#local?.ended.abort();
      clearTimeout(this.#hold);
      this.#endLiveAnswer();
    });
  }

  /** Runs the query on the device, with the newest values. */
  open(showsHoles = false): void {
    if (this.#options.signal.aborted) return;
    const values = this.#values();
    const ended = new AbortController();
    const partial = this.#partial();
    let isFirst = true;
    const take = (answer: LocalAnswer) => {
      const mayShowHoles = isFirst ? showsHoles : this.#session.shown.isShowingWrite;
      isFirst = false;
      this.#take(answer, mayShowHoles);
    };
    this.#local?.ended.abort();
    this.#local = { ended, values, partial };
    this.#uncovered = undefined;
    this.#session.shown.watch({ ...this.#request, values, partial }, take, ended.signal);
  }

  next(result: Result): void {
    this.#server = 'live';
    this.#refusal = undefined;
    this.#endLiveAnswer();
    this.#answer = new ServerAnswer(result, this.#request);
    this.open();
    // A long scan on the device must not delay the server's answer.
    if (this.#uncovered === undefined && this.#session.shown.operationCount === 0) this.#choose();
  }

  offline(refusal?: RequestError): void {
    this.#server = 'unreached';
    this.#refusal = refusal;
    this.open(true);
  }

  interrupted(): void {
    if (this.#server === 'live') this.#server = 'awaited';
    this.#writes.interrupt();
    this.#endLiveAnswer();
  }

  #values(): ServerValues | undefined {
    return this.#answer ?? this.#kept?.of(this.#request);
  }

  #partial(): ClientRequest['partial'] {
    return this.#server === 'unreached' && partialOffline(this.#session, this.#request);
  }

  #take(answer: LocalAnswer, showsHoles: boolean): void {
    const isOutdated = () => this.#local?.values !== this.#values() || this.#local?.partial !== this.#partial();
    if (answer.kind === 'uncovered' && isOutdated()) {
      this.open(showsHoles);
      return;
    }
    this.#uncovered = answer.kind === 'uncovered' ? answer : undefined;
    this.#options.answered(answer);
    if (answer.kind === 'answered') {
      this.#server = 'awaited';
      this.#answer = undefined;
      this.#writes.interrupt();
      this.#endHold([]);
      this.#endLiveAnswer();
      this.#tell(resultFrom('device', answer.result));
      return;
    }
    if (this.#answer && this.#server === 'live') this.#kept?.take(this.#request, this.#answer);
    this.#choose(showsHoles);
  }

  #choose(showsHoles = false): void {
    const { shown } = this.#session;
    const takesHoles = this.#request.takesHoles || Boolean(this.#last?.data);
    // V86. A program that names no option for holes counts on whole transactions, so the server's answer stands.
    const isTorn = !this.#request.takesHoles && this.#answer?.result.data && this.#uncovered?.merged?.mixesVersions;
    const uncovered = isTorn ? undefined : this.#uncovered;
    const local = uncovered && offlineResult(uncovered, this.#local?.values, takesHoles);
    const served = this.#answer && resultFrom('server', this.#answer.result);
    const differs = local === undefined || (Boolean(local.data) && !sameJson(local.data, served?.data));
    if (local && differs && shown.operationCount > 0) this.#writes.note();
    if (served && this.#server === 'live') {
      void this.#writes.awaitServer();
      if (!this.#writes.areAhead || !differs || !served.data) {
        this.#show(served, []);
        return;
      }
    }
    if (local) this.#offer(local, showsHoles);
  }

  #offer(local: Result, showsHoles: boolean): void {
    const { shown, autoSync, connection } = this.#session;
    const isUnreached = this.#server === 'unreached';
    const isOffline = isUnreached || !connection.status.get().isConnected;
    const takesHoles = isOffline || this.#takesHolesOnline();
    const holes = this.#uncovered?.merged?.unfilled ?? [];
    if (!local.data) {
      const isCausedByWrite = this.#last?.data && shown.operationCount > 0;
      const failed = this.#refusal ? resultFrom('server', { errors: this.#refusal.errors }) : local;
      const isNews = showsHoles || this.#last?.data;
      if (isUnreached && isNews && !isCausedByWrite) this.#show(failed, holes);
    } else if (this.#last === undefined && this.#server === 'awaited') {
      const isPrompt = (autoSync !== undefined && !this.#request.isFresh) || this.#uncovered?.offline.data;
      if (isPrompt && holes.length === 0) this.#show(local, holes);
    } else if (
      (showsHoles && takesHoles) ||
      (this.#last === undefined && (isOffline || !this.#request.awaitsValues)) ||
      holes.every((hole) => this.#shownHoles.has(hole))
    ) {
      this.#show(local, holes);
    } else {
      this.#hold ??= setTimeout(() => this.#stopHolding(), holdMilliseconds);
    }
  }

  #takesHolesOnline(): boolean {
    return this.#request.takesHoles === true && !this.#request.awaitsValues;
  }

  /** A write may wait for long, as behind an upload. The changes of others must show meanwhile. */
  #stopHolding(): void {
    const { shown, connection } = this.#session;
    const { isConnected } = connection.status.get();
    const served = this.#server === 'live' && this.#answer?.result;
    this.#hold = undefined;
    if (served && isConnected && !this.#takesHolesOnline()) this.#show(resultFrom('server', served), []);
    this.#choose(!isConnected || shown.operationCount > 0);
  }

  /** Equal data shows again only to lose a mark, or to gain that of a partial result. */
  #show(result: Result, holes: readonly string[]): void {
    const last = this.#last;
    const { stale, partial, source } = result.extensions;
    this.#endHold(holes);
    if (result.data) this.#noteShown(source === 'server' ? this.#answer : this.#local?.values);
    const isSourceNew = source === 'server' && last?.extensions.source !== source;
    const hasNewMarks = partial !== last?.extensions.partial || (last?.extensions.stale && !stale);
    if (!isSourceNew && !hasNewMarks && showSame(result, last)) return;
    // The objects of unchanged documents stay the same, whoever answers.
    const data = last?.data && result.data && patched(last.data, patchBetween(last.data, result.data));
    this.#tell(data ? { ...result, data } : result);
  }

  /** Stored values need no note, because all their documents are rows of the device. */
  #noteShown(values: ServerValues | undefined): void {
    if (!(values instanceof ServerAnswer) || values === this.#shownAnswer) return;
    const { seen } = this.#session;
    this.#endLiveAnswer();
    this.#shownAnswer = values;
    seen.noteShown(values);
    if (this.#server === 'live' && values === this.#answer) seen.liveAnswers.add(values);
  }

  #endLiveAnswer(): void {
    if (this.#shownAnswer) this.#session.seen.liveAnswers.delete(this.#shownAnswer);
  }

  #endHold(shownHoles: readonly string[]): void {
    clearTimeout(this.#hold);
    this.#hold = undefined;
    this.#shownHoles = new Set(shownHoles);
  }

  #tell(result: Result): void {
    this.#last = result;
    this.#options.next(result);
  }
}
