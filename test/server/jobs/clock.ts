/** A clock that runs like the machine's, and that a test can put forward. Timers whose time it passes fire at once. */
import type { Timers } from '../../../replica/environment/timers.ts';
import { eventually } from '../../servers/wait.ts';

export class SkippingClock implements Timers {
  #ahead: number;
  #isMuted = false;
  readonly #pending = new Set<{ readonly at: number; arm(): void }>();

  /** @param start an instant */
  constructor(start: string) {
    this.#ahead = Date.parse(start) - Date.now();
  }

  now = (): number => Date.now() + this.#ahead;

  after = (milliseconds: number, call: () => void): Disposable => {
    let timer: NodeJS.Timeout | undefined;
    const cancel = () => {
      clearTimeout(timer);
      this.#pending.delete(entry);
    };
    const fire = () => {
      cancel();
      call();
    };
    const entry = {
      at: this.now() + milliseconds,
      arm: () => {
        clearTimeout(timer);
        if (!this.#isMuted) timer = setTimeout(fire, Math.max(entry.at - this.now(), 0)).unref();
      },
    };
    this.#pending.add(entry);
    entry.arm();
    return { [Symbol.dispose]: cancel };
  };

  skip(milliseconds: number): void {
    this.#ahead += milliseconds;
    for (const entry of this.#pending) entry.arm();
  }

  /** From here on, no timer fires. */
  mute(): void {
    this.#isMuted = true;
    this.skip(0);
  }

  skipTo(instant: string): void {
    this.skip(Date.parse(instant) - this.now());
  }

  /** Skips in steps, until a condition holds. */
  until(what: string, condition: () => boolean | Promise<boolean>, stepMilliseconds = 1_000): Promise<void> {
    return eventually(what, async () => {
      if (await condition()) return true;
      this.skip(stepMilliseconds);
      return false;
    });
  }
}
