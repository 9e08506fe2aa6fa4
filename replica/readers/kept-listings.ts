/**
 * Caches the changed documents that did not fit on a page of `changes`, so that the next page need not search again.
 */
import { spellFilter, spellMasks } from '../query/filters/spelling.ts';
import type { Place } from '../state/indexes/touch-indexes.ts';
import type { Listing } from './change-listing.ts';
import type { Copy } from './reader-changes.ts';

/** In places, of which each takes some hundred bytes. */
const weightOf = (key: string, { places }: Listing): number => places.length + key.length / 100;

export class KeptListings {
  readonly #mostPlaces: number;
  /** Oldest first. */
  readonly #byKey = new Map<string, Listing>();
  #weight = 0;

  constructor(mostPlaces: number) {
    this.#mostPlaces = mostPlaces;
  }

  /** @param unlogged see LoggedTimeline @param after the place at which the page ended */
  keep(copy: Copy, unlogged: string | undefined, after: Place, listing: Listing): void {
    // A walk lists one change more than a page takes, and goes on at no cost.
    if (listing.places.length - listing.start <= 1) return;
    const key = keyOf(copy, unlogged, after);
    this.#delete(key);
    this.#byKey.set(key, listing);
    this.#weight += weightOf(key, listing);
    for (const oldest of this.#byKey.keys()) {
      if (this.#weight <= this.#mostPlaces || oldest === key) return;
      this.#delete(oldest);
    }
  }

  take(copy: Copy, unlogged: string | undefined, after: Place): Listing | undefined {
    return this.#byKey.size === 0 ? undefined : this.#delete(keyOf(copy, unlogged, after));
  }

  #delete(key: string): Listing | undefined {
    const listing = this.#byKey.get(key);
    if (listing !== undefined) this.#weight -= weightOf(key, listing);
    this.#byKey.delete(key);
    return listing;
  }
}

function keyOf({ request, since, begun }: Copy, unlogged: string | undefined, { position, id }: Place): string {
  const { collection, filter, visible, rule, hidden, masks } = request;
  const sight = [spellFilter(visible), rule?.key, unlogged, hidden, spellMasks(masks)];
  return JSON.stringify([collection, spellFilter(filter), sight, since, begun, position, id]);
}
