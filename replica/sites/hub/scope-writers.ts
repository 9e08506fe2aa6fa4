/** S37. The origins that have written to a spoke's scope since the last cursor that the spoke was sent. */
import type { Numbers } from '../../crdt/delta.ts';
import { stampsInNode } from '../../crdt/document.ts';
import type { DocumentState } from '../../crdt/document-node.ts';
import type { Origin } from '../../crdt/version.ts';
import { spokeOf } from '../../names/spoke-names.ts';
import { isMissedIfLost } from '../../values/collections.ts';
import { aliasOf, type CursorNumbers } from '../cursor-numbers.ts';

export class ScopeWriters {
  readonly #spoke: string;
  readonly #highest = new Map<Origin, number>();

  constructor(spoke: string) {
    this.#spoke = spoke;
  }

  /** @param state is in the scope @param hasEntered whether the state before it was not */
  note(collection: string, state: DocumentState, hasEntered: boolean): void {
    if (!isMissedIfLost(collection)) return;
    const dots = [state.lastStamp, ...(hasEntered ? stampsInNode(state.root) : [])];
    for (const { origin, number } of dots)
      if (number > (this.#highest.get(origin) ?? 0)) this.#highest.set(origin, number);
  }

  /** @param all the hub's numbers, if it cannot tell who has written since the spoke's cursor */
  take(all: Numbers | undefined): CursorNumbers | undefined {
    const numbers = new Map<string, number>();
    // `confirmed` has the spoke's own.
    for (const [origin, number] of all ?? this.#highest)
      if (spokeOf(origin) !== this.#spoke) numbers.set(aliasOf(origin), number);
    this.#highest.clear();
    return all || numbers.size > 0 ? { isWhole: all !== undefined, numbers } : undefined;
  }
}
