/** Judges the numbers of a simulated forum from outside: by what sites have stored, and what users were shown. */

import type { Topic } from './forum.ts';

/** By number, the title of the topic that has had it. Removed topics stay in it. */
export type History = ReadonlyMap<number, string>;

export class NumberJudge {
  readonly violations = new Set<string>();
  /** By title, the number that a device has shown for a topic, unless its user has heard of a refusal since. */
  readonly shown = new Map<string, number>();
  #history = new Map<number, string>();

  get history(): History {
    return new Map(this.#history);
  }

  /**
   * Call it with all topics of a site, before anything can remove one. A mutation that has run at two sites shows twice
   * at the spoke until the hub has dropped its second run. That copy must have another number than the first.
   */
  observe(topics: readonly Topic[]): void {
    const numbers = new Set<number>();
    for (const { title, number } of topics) {
      const name = String(title);
      if (number === null) {
        this.violations.add(`no number: ${name}`);
        continue;
      }
      const former = this.#history.get(number) ?? name;
      if (former !== name || numbers.has(number))
        this.violations.add(`used twice: ${number}, by ${former} and ${name}`);
      numbers.add(number);
      this.#history.set(number, former);
      const shown = this.shown.get(name) ?? number;
      const isKept = topics.some((other) => other.title === title && other.number === shown);
      if (!isKept) this.violations.add(`changed unheard: ${name}, from ${shown} to ${number}`);
    }
  }

  /** Like `observe`, for a site at rest, which has no such copy. */
  observeAtRest(topics: readonly Topic[]): void {
    this.observe(topics);
    if (new Set(topics.map(({ title }) => title)).size < topics.length) this.violations.add('a topic exists twice');
  }

  /** A restore takes topics away, and their numbers with them. */
  restore(history: History): void {
    this.#history = new Map(history);
  }
}
