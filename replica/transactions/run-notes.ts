/** What the requests of one run leave for its commit, besides their writes. */
import { each, type Steps } from '../environment/turns.ts';
import type { Errand } from '../transaction.ts';

export class RunNotes {
  #commitChecks: (() => void)[] | undefined;
  #ends: (() => Steps<void>)[] | undefined;
  errand: Errand | undefined;
  /** @see Delta.undoes */
  undoes: string | undefined;
  /** @see Delta.asAdmin */
  asAdmin: true | undefined;

  atEnd(work: () => Steps<void>): void {
    this.#ends ??= [];
    this.#ends.push(work);
  }

  get hasEnds(): boolean {
    return this.#ends !== undefined;
  }

  /** Does the work that its requests have left. Call it once. */
  *end(): Steps<void> {
    for (const work of this.#ends ?? []) yield* work();
  }

  postpone(errand: Errand): void {
    this.errand = errand;
  }

  atCommit(check: () => void): void {
    this.#commitChecks ??= [];
    this.#commitChecks.push(check);
  }

  noteAdmin(): void {
    this.asAdmin = true;
  }

  protected commitChecks(): Steps<void> | undefined {
    return this.#commitChecks && each(this.#commitChecks, (left) => left());
  }
}
