/**
 * Runs a state machine whose transitions are a pure function, and reports each transition to the option `log`.
 *
 *   event ──▶ transition(state, event) ──▶ next state ──▶ log
 *                                      └─▶ effects ─────▶ perform ──▶ further events
 */
import { guarded } from '../../connection/store.ts';
import type { Log, LogEntry } from '../api/types.ts';

interface Tagged {
  readonly kind: string;
}

export interface Step<State, Effect> {
  readonly state: State;
  /** What the machine's shell must do now, in this order. */
  readonly effects: readonly Effect[];
}

export const step = <State, Effect>(state: State, ...effects: readonly Effect[]): Step<State, Effect> => ({
  state,
  effects,
});

export interface MachineOptions<State, Event, Effect> {
  readonly name: LogEntry['machine'];
  /** For a watch or a mutation: the name of its GraphQL operation. */
  readonly operation?: string | undefined;
  readonly initial: State;
  readonly log: Log | undefined;
  transition(state: State, event: Event): Step<State, Effect>;
  perform(effect: Effect): void;
  /** Adds facts that explain a transition to its entry. They must contain no value of a row or a variable. */
  details?(event: Event, next: State, effects: readonly Effect[]): LogEntry['details'];
}

let lastId = 0;

export class Machine<State extends Tagged, Event extends Tagged, Effect extends Tagged> {
  readonly #options: MachineOptions<State, Event, Effect>;
  readonly #id = ++lastId;
  /** The first event is being handled. */
  readonly #events: Event[] = [];
  #state: State;

  constructor(options: MachineOptions<State, Event, Effect>) {
    this.#options = options;
    this.#state = options.initial;
  }

  get state(): State {
    return this.#state;
  }

  /** An event that an effect causes waits until all effects of the present transition are performed. */
  send(event: Event): void {
    if (this.#events.push(event) > 1) return;
    try {
      for (const next of this.#events) this.#handle(next);
    } finally {
      this.#events.length = 0;
    }
  }

  #handle(event: Event): void {
    const former = this.#state;
    const { state, effects } = this.#options.transition(former, event);
    this.#state = state;
    const isIgnored = state === former && effects.length === 0;
    if (!isIgnored) this.#report(former, event, effects);
    for (const effect of effects) this.#options.perform(effect);
  }

  #report(former: State, event: Event, effects: readonly Effect[]): void {
    const { log, name, operation, details } = this.#options;
    if (log === undefined) return;
    const entry: LogEntry = {
      at: Date.now(),
      machine: name,
      id: this.#id,
      operation,
      from: former.kind,
      event: event.kind,
      to: this.#state.kind,
      effects: effects.map(({ kind }) => kind),
      details: details?.(event, this.#state, effects),
    };
    // The round trip drops the undefined members, which JSON does not have.
    guarded(() => log(JSON.parse(JSON.stringify(entry))));
  }
}
