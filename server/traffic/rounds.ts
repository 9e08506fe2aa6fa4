/** Looks at each open connection at intervals, a few at a time: a look at thousands would hold up all events. */

const slices = 30;

export class Rounds<Member> implements Disposable {
  /** A member stays in its slice, so the time between its looks is always the same. */
  readonly #slices = Array.from({ length: slices }, () => new Set<Member>());
  readonly #timer: NodeJS.Timeout;
  #added = 0;

  constructor(milliseconds: number, look: (member: Member) => void) {
    let ticks = 0;
    this.#timer = setInterval(() => {
      for (const member of this.#slices[ticks++ % slices] ?? []) look(member);
    }, milliseconds / slices);
    this.#timer.unref();
  }

  add(member: Member): void {
    this.#slices[this.#added++ % slices]?.add(member);
  }

  delete(member: Member): void {
    for (const slice of this.#slices) if (slice.delete(member)) return;
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }
}
