/** Replays the committed requests one after the other, in the order of the final log, and compares all outcomes. */
import { isDeepStrictEqual } from 'node:util';
import type { Fault } from '../model/journal.ts';
import { firstState, type State, Turn } from './model.ts';
import type { Call } from './mutations.ts';

/** A transaction at its place in one history of the log. */
export interface Logged {
  readonly name: string;
  /** Those that it writes, as `collection/id`. */
  readonly documents: readonly string[];
  readonly isConditional: boolean;
  readonly isVoid: boolean;
}

export type Answer =
  /** A device that has emptied its queue knows of the commit, but not of the server's results. */
  | { readonly kind: 'committed'; readonly results?: readonly unknown[] }
  | { readonly kind: 'refused'; readonly code: string }
  | { readonly kind: 'unknown' };

export interface Request {
  readonly user: string;
  readonly calls: readonly Call[];
  /** One for each time that its client has sent it. */
  readonly answers: Answer[];
}

export interface Evidence {
  readonly requests: readonly Request[];
  /** The final history. */
  readonly log: readonly Logged[];
  readonly tape: {
    /** The history in which a transaction first took effect, up to and including it. Empty if it never did. */
    historyUpTo(name: string): readonly Logged[];
  };
  /** Whether the hotel counts as too large to hash for a search by name. Any rollback then voids that check. */
  readonly isLarge: boolean;
  /** The names of the transactions that a replica has reported as lost. */
  readonly lost: ReadonlySet<string>;
  /** How often a server resolver has run, by the id of its call. */
  readonly payments: ReadonlyMap<string, number>;
  /** What each replica and each device shows in the end. */
  readonly states: readonly { readonly reader: string; readonly user?: string; readonly state: State }[];
}

const receiptOf = ({ calls }: Request): string => `receipts/${calls[0]?.id}`;
const inWords = ({ calls }: Request): string => calls.map(({ name, id }) => `${name} ${id}`).join(' + ');

export class Judge {
  readonly faults: Fault[] = [];
  readonly effects: string[] = [];
  readonly #evidence: Evidence;
  readonly #resultsOf = new Map<Request, readonly string[]>();
  /** The documents of the transactions that were reported as lost. */
  readonly #reported: ReadonlySet<string>;
  #state = firstState;

  constructor(evidence: Evidence) {
    this.#evidence = evidence;
    const { requests, log, states, lost, tape } = evidence;
    this.#reported = new Set([...lost].flatMap((name) => tape.historyUpTo(name).at(-1)?.documents ?? []));
    const byReceipt = new Map(requests.map((request) => [receiptOf(request), request]));
    for (const [index, logged] of log.entries()) {
      const request = logged.documents.map((name) => byReceipt.get(name)).find(Boolean);
      if (request === undefined) continue;
      if (logged.isConditional) this.#judgeSecondVerdict(request, logged, log.slice(0, index));
      if (!logged.isVoid) this.#replay(request);
    }
    for (const request of requests) this.#judgeAnswers(request);
    for (const { reader, user, state } of states) this.#compare(reader, user, state);
  }

  #fault(kind: string, text: string): void {
    this.faults.push({ kind, text });
  }

  /** The stored receipts show the results, so `#compare` finds one that differs. */
  #replay(request: Request): void {
    if (this.#resultsOf.has(request)) this.#fault('repeated', `${inWords(request)} is in effect twice`);
    const turn = new Turn(this.#state, request.user);
    try {
      this.#resultsOf.set(request, turn.run(request.calls));
      this.#state = turn.state;
      for (const { name } of request.calls) this.effects.push(`committed: ${name}`);
    } catch (error) {
      this.#fault('not serial', `${inWords(request)} is in effect, but at its place it fails: ${error}`);
    }
  }

  /** C11. A rollback may void a committed transaction only if it has changed the writes on which that one depends. */
  #judgeSecondVerdict(request: Request, { name, isVoid }: Logged, history: readonly Logged[]): void {
    const former = this.#evidence.tape.historyUpTo(name);
    if (former.length === 0 || isDeepStrictEqual(former.slice(0, -1), history)) return;
    this.effects.push(`in another history: ${isVoid ? 'void' : 'still in effect'}`);
    if (!isVoid || (this.#evidence.isLarge && request.calls.some((call) => call.name === 'bookAsGuest'))) return;
    const turn = new Turn(this.#state, request.user);
    try {
      turn.run(request.calls);
    } catch {
      // A refused run has read what refuses it, which is enough to tell the two histories apart.
    }
    const isRead = (document: string) =>
      [document, document.replace(/\/.*/, '')].some((one) => turn.footprint.has(one));
    const relevantIn = (all: readonly Logged[]) =>
      all.flatMap(({ name, documents, isVoid }) => (!isVoid && documents.some(isRead) ? [name] : []));
    if (isDeepStrictEqual(relevantIn(former.slice(0, -1)), relevantIn(history)))
      this.#fault('needless loss', `a rollback has voided ${inWords(request)}, although it had no rival`);
  }

  #judgeAnswers(request: Request): void {
    const { answers, calls } = request;
    const { payments } = this.#evidence;
    const results = this.#resultsOf.get(request);
    const isReported = this.#reported.has(receiptOf(request));
    if (results && answers.every(({ kind }) => kind === 'refused'))
      this.#fault('refused, but in effect', `${inWords(request)} was answered with ${JSON.stringify(answers)}`);
    if (isReported) this.effects.push(results ? 'reported as lost, but in effect' : 'reported as lost');
    for (const answer of answers) {
      this.effects.push(`answer: ${answer.kind === 'refused' ? answer.code : answer.kind}`);
      if (answer.kind !== 'committed' || isReported) continue;
      if (!results) this.#fault('lost', `${inWords(request)} was committed, but is neither in effect nor reported`);
      else if (answer.results && !isDeepStrictEqual(answer.results, results))
        this.#fault('not serial', `${inWords(request)} was answered with ${answer.results}, and not with ${results}`);
    }
    for (const { id } of calls)
      if ((payments.get(id) ?? 0) > answers.length)
        this.#fault('paid twice', `${answers.length} requests have run ${id} ${payments.get(id)} times`);
  }

  #compare(reader: string, user: string | undefined, state: State): void {
    const visible = new Map([...this.#state].filter(([, { owner = user }]) => user === undefined || owner === user));
    for (const name of new Set([...visible.keys(), ...state.keys()])) {
      const [shown, due] = [state.get(name), visible.get(name)];
      if (!isDeepStrictEqual(shown, due))
        this.#fault('not serial', `${reader} has ${name} as ${JSON.stringify(shown)}, and not ${JSON.stringify(due)}`);
    }
  }
}
