/** Judges the numbers of a simulated forum from outside: by what sites have stored, and what users were shown. */

type ByTitle = Readonly<Record<string, number | null>>;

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

  /** Call it with all topics of a site, before anything can remove one. */
  observe(topics: ByTitle): void {
    for (const [title, number] of Object.entries(topics)) {
      if (number === null) this.violations.add(`no number: ${title}`);
      else this.#note(title, number);
    }
  }

  /** A restore takes topics away, and their numbers with them. */
  restore(history: History): void {
    this.#history = new Map(history);
  }

  #note(title: string, number: number): void {
    const former = this.#history.get(number) ?? title;
    const shown = this.shown.get(title) ?? number;
    if (former !== title) this.violations.add(`used twice: ${number}, by ${former} and ${title}`);
    if (shown !== number) this.violations.add(`changed unheard: ${title}, from ${shown} to ${number}`);
    this.#history.set(number, former);
  }
}
