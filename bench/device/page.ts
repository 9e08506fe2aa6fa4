/** The part of a page that is the same for all clients. It runs in the browser, and takes the times there. */
import { type Card, type Edit, issueId, type List, lists } from './lists.ts';

export interface Visit {
  readonly url: string;
  readonly user: string;
  readonly token: string;
  readonly workspace: string;
  /** The ids that each list must show. */
  readonly expected: readonly (readonly string[])[];
}

export interface Subject {
  /** Resolves when all issues have come from the server. */
  loaded(): Promise<unknown>;
  count(): Promise<number | undefined>;
  watch(list: List, show: (cards: readonly Card[]) => void): void;
  /** Resolves when the client has taken the write. */
  update(id: string, edit: Edit): Promise<unknown>;
  /** Resolves when the client knows that the server has all its writes. */
  confirmed(): Promise<unknown>;
}

/** All times are in milliseconds. */
export class Board {
  readonly #begun = performance.now();
  readonly subject: Subject;
  readonly #visit: Visit;
  readonly #shown = lists.map((): readonly Card[] => []);
  #onShown = () => {};

  constructor(visit: Visit, open: (visit: Visit) => Subject) {
    this.#visit = visit;
    this.subject = open(visit);
  }

  /** @returns the time from the creation of the client until all lists are right */
  async show(isOnline: boolean): Promise<number> {
    if (isOnline) await this.subject.loaded();
    const expected = this.#visit.expected.map((ids) => ids.join());
    const shown = this.#until((cards, at) => cards.map(({ _id }) => _id).join() === expected[at]);
    for (const [at, list] of lists.entries())
      this.subject.watch(list, (cards) => {
        this.#shown[at] = cards;
        this.#onShown();
      });
    return (await shown) - this.#begun;
  }

  /** Edits the top issue, and waits for the server. @returns the time until all lists showed the edit */
  async edit(edit: Edit): Promise<number> {
    const shown = this.untilShown(edit);
    const begun = performance.now();
    await this.subject.update(issueId(this.#visit.workspace, 0), edit);
    const time = (await shown) - begun;
    await this.subject.confirmed();
    return time;
  }

  /** A list that the top issue leaves must also have filled the gap. */
  untilShown({ title, status }: Edit): Promise<number> {
    return this.#until((cards, at) => {
      if (title !== undefined) return cards[0]?.title === title;
      const ids = this.#visit.expected[at] ?? [];
      return cards.length === ids.length && cards[0]?._id === ids[status === 'TODO' ? 0 : 1];
    });
  }

  /** One operation for each issue. */
  async queue(ids: readonly string[], title: string): Promise<void> {
    for (const id of ids) await this.subject.update(id, { title });
  }

  #until(isRight: (cards: readonly Card[], at: number) => boolean): Promise<number> {
    return new Promise((resolve) => {
      this.#onShown = () => {
        if (!this.#shown.every(isRight)) return;
        resolve(performance.now());
        this.#onShown = () => {};
      };
      this.#onShown();
    });
  }
}

/** Lets the benchmark open this client. */
export function offer(open: (visit: Visit) => Subject): void {
  Object.assign(globalThis, { openBoard: (visit: Visit) => new Board(visit, open) });
}
