/**
 * Pauses and resumes the transfers of all tabs of a store. The latest call of any tab decides. The pause is not stored:
 * an app that pauses on a metered network, and restarts on another one, would never upload again.
 */
import { anySignal, unlessAborted } from '../connection/signals.ts';
import type { WritableStore } from '../connection/store.ts';
import { joinTabs } from '../storage/tabs.ts';

/** A call of `pause` or `resume`. */
export interface PauseChoice {
  readonly isPaused: boolean;
  /** Milliseconds since 1970, and later than each choice that the tab knew. */
  readonly at: number;
}

/** A pause has cut a request, which says nothing about the line. It never reaches the app. */
export class PausedError extends Error {
  readonly code = 'PAUSED';
}

const outranks = (one: PauseChoice, other: PauseChoice): boolean =>
  one.at === other.at ? one.isPaused && !other.isPaused : one.at > other.at;

export class TransferGate {
  readonly #choice: WritableStore<PauseChoice>;
  readonly #ended: AbortSignal;
  #passage = new AbortController();

  /** @param name the same in all tabs of the store */
  constructor(choice: WritableStore<PauseChoice>, name: string, ended: AbortSignal, resumed: () => void) {
    this.#choice = choice;
    this.#ended = ended;
    const hear = (heard: PauseChoice) => {
      if (outranks(heard, choice.get())) choice.set(heard);
      else if (outranks(choice.get(), heard)) tellTabs(choice.get());
    };
    const tellTabs = joinTabs(`tideline transfers ${name}`, hear, ended);
    const follow = () => {
      tellTabs(choice.get(), { mustArrive: true });
      if (choice.get().isPaused) this.#passage.abort();
      else if (this.isPaused) {
        this.#passage = new AbortController();
        resumed();
      }
    };
    if (!ended.aborted) ended.addEventListener('abort', choice.subscribe(follow));
    follow();
  }

  get isPaused(): boolean {
    return this.#passage.signal.aborted;
  }

  /** Ends with the next pause, or has ended with the present pause. */
  get signal(): AbortSignal {
    return this.#passage.signal;
  }

  /** Resolves once transfers may run. @throws if the signal or the session ends first */
  async opened(signal: AbortSignal | undefined): Promise<void> {
    let leave = () => {};
    const open = new Promise<void>((resolve) => {
      const look = () => this.isPaused || resolve();
      leave = this.#choice.subscribe(look);
      look();
    });
    const over = new AbortController();
    try {
      await unlessAborted(open, anySignal([this.#ended, over.signal, ...(signal ? [signal] : [])]));
    } finally {
      over.abort();
      leave();
    }
  }
}
