/**
 * Lets syncs share the rows of a window (its head). A sync that has read a window keeps it up to date. Another sync
 * that needs the same window borrows it, if both users see the same among its matches at that moment. From then on the
 * borrower applies its own edits, so it never gets a row that only the lender may see.
 */
import type { LiveCopy } from '../../access/live/live-copy.ts';
import { memoized } from '../../common/memoized.ts';
import type { Head } from './window-heads.ts';
import type { ValueWindow } from './window-set.ts';

export interface Lender {
  /** Undefined unless the head is of the present version. */
  presentHead(window: ValueWindow): Head | undefined;
}

interface Offer {
  readonly lender: Lender;
  /** The lender's own. An equal window of another scope is another object. */
  readonly window: ValueWindow;
  /** Brings the lender's edits. */
  readonly copy: LiveCopy;
}

/** For one window. Each lender may see other rows, and a borrower asks them all. */
const mostOffers = 4;

class HeadLenders {
  /** By the name of a window, the latest first. */
  readonly #offers = new Map<string, readonly Offer[]>();

  /** The offer lasts until `withdraw`, or until later ones displace it. */
  offer(lender: Lender, window: ValueWindow, copy: LiveCopy): void {
    const { name } = window;
    if (name === undefined) return;
    const offers = [{ lender, window, copy }, ...this.#offersBesides(lender, name)];
    this.#offers.set(name, offers.slice(0, mostOffers));
  }

  withdraw(lender: Lender, { name }: ValueWindow): void {
    if (name === undefined) return;
    const others = this.#offersBesides(lender, name);
    if (others.length > 0) this.#offers.set(name, others);
    else this.#offers.delete(name);
  }

  /** The present head of a window, as the reader of a copy sees it. Undefined if nobody has it. */
  find({ name, filter }: ValueWindow, borrower: LiveCopy): Head | undefined {
    if (name === undefined) return undefined;
    for (const { lender, window, copy } of this.#offers.get(name) ?? []) {
      const head = lender.presentHead(window);
      if (head !== undefined && borrower.seesLike(copy, filter)) return head;
    }
    return undefined;
  }

  #offersBesides(lender: Lender, name: string): readonly Offer[] {
    return this.#offers.get(name)?.filter((offer) => offer.lender !== lender) ?? [];
  }
}

/** @param _keys stand for the replica */
export const lendersOf = memoized((_keys: object) => new HeadLenders());
