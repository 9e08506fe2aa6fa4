/**
 * A mutation's `optimisticResponse` and `optimisticUpdater`, its guess, show until its result, as in plain Relay.
 * Relay applies a guess anew after each write, so a live result that contains the mutation would show it twice:
 * - Once the device shows the mutation, the device's results lie over the guess.
 * - Other results may overtake the mutation's result. They wait for that result, but only briefly.
 */
import type { Disposable, Environment } from 'relay-runtime';
import { libraryLimits } from '../../common/limits/libraries.ts';

export type Layer = Parameters<Environment['applyMutation']>[0];

interface Guess {
  readonly layer: Layer;
  applied: Disposable;
  isOnDevice: boolean;
}

export class Guesses {
  readonly #environment: Environment;
  readonly #release: () => void;
  readonly #guesses = new Set<Guess>();
  #covers: readonly Disposable[] = [];
  #timer: ReturnType<typeof setTimeout> | undefined;

  /** @param release writes the results that have waited */
  constructor(environment: Environment, release: () => void) {
    this.#environment = environment;
    this.#release = release;
  }

  add(layer: Layer): { onShown(): void; end(): void } {
    const guess = { layer, applied: this.#environment.applyMutation(layer), isOnDevice: false };
    this.#guesses.add(guess);
    return {
      onShown() {
        guess.isOnDevice = true;
      },
      end: () => {
        if (!this.#guesses.delete(guess)) return;
        guess.applied.dispose();
        if (this.#guesses.size > 0) return;
        clearTimeout(this.#timer);
        this.#timer = undefined;
      },
    };
  }

  /** Whether a new result must wait. If so, `release` is called in time. */
  holdsBack(isLocal: boolean): boolean {
    if (![...this.#guesses].some(({ isOnDevice }) => !(isOnDevice && isLocal))) return false;
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      this.#release();
    }, libraryLimits.heldMilliseconds);
    return true;
  }

  /** Whether the device shows a mutation whose guess shows too. */
  get needCover(): boolean {
    return [...this.#guesses].some(({ isOnDevice }) => isOnDevice);
  }

  /** Replaces the results that lie over the guesses. A guess that the device does not show stays on top. */
  cover(layers: readonly Layer[]): void {
    // A page needs the page before it.
    for (const cover of [...this.#covers].reverse()) cover.dispose();
    this.#covers = layers.map((layer) => this.#environment.applyMutation(layer));
    for (const guess of this.#guesses) {
      if (guess.isOnDevice || layers.length === 0) continue;
      guess.applied.dispose();
      guess.applied = this.#environment.applyMutation(guess.layer);
    }
  }

  /** Drops all optimistic updates, which are data of the user who made them (V25). */
  clear(): void {
    for (const { applied } of this.#guesses) applied.dispose();
    this.#guesses.clear();
    this.cover([]);
  }
}
