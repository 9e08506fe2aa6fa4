/**
 * A refresh must list every document of each write that it confirms, so that a refused write is reverted (S12). Asks
 * the hub for those that no page has brought.
 */
import { siteLimits } from '../../../common/limits/linked-sites.ts';
import { type DocumentName, keyOf, type Numbers } from '../../crdt/delta.ts';
import type { Origin } from '../../crdt/version.ts';
import type { Steps } from '../../environment/turns.ts';
import type { Wire } from '../connection/wire.ts';
import type { HubRecords } from '../records.ts';

/** The hub ends a connection that asks for far more at once. */
const pagesAtOnce = 10;

export class Owed {
  readonly #hub: HubRecords;
  readonly #wire: Wire;
  /** Those that are missing, by key: before and after the hub was asked. */
  readonly #unasked = new Map<string, DocumentName>();
  readonly #asked = new Set<string>();
  /** Also those that have come. */
  readonly everMissing = new Set<string>();

  constructor(hub: HubRecords, wire: Wire) {
    this.#hub = hub;
    this.#wire = wire;
  }

  get isMissing(): boolean {
    return this.#unasked.size + this.#asked.size > 0;
  }

  came(key: string): void {
    this.#unasked.delete(key);
    this.#asked.delete(key);
  }

  /** Finds the documents of the transactions whose confirmation changes. @param has whether a page had one */
  *find(confirmed: Numbers, has: (document: DocumentName) => boolean): Steps<void> {
    const hub = this.#hub;
    // By origin, the highest number whose confirmation changes, until the walk has passed it.
    const ahead = new Map<Origin, number>();
    for (const [origin, number] of confirmed) {
      const former = hub.number('confirmed', origin);
      const last = Math.min(Math.max(former, number), hub.number('previous', origin));
      if (last > Math.min(former, number)) ahead.set(origin, last);
    }
    for (
      let count = hub.goesBack(confirmed) ? hub.settings.dropped : hub.settled;
      ahead.size > 0 && count < hub.newest;
    ) {
      yield;
      const delta = hub.record(++count)?.delta;
      const last = delta && ahead.get(delta.origin);
      if (delta === undefined || last === undefined) continue;
      const { origin, number } = delta;
      if (number >= last) ahead.delete(origin);
      if (number <= hub.number('confirmed', origin) === number <= (confirmed.get(origin) ?? 0)) continue;
      for (const { collection, id } of delta.operations) {
        if (has({ collection, id })) continue;
        const key = keyOf({ collection, id });
        this.#unasked.set(key, { collection, id });
        this.everMissing.add(key);
      }
    }
  }

  /** Asks for some more. Call it after each page. */
  ask(): void {
    const documents: DocumentName[] = [];
    for (const [key, document] of this.#unasked) {
      if (this.#asked.size >= pagesAtOnce * siteLimits.pageDocuments) break;
      this.#unasked.delete(key);
      this.#asked.add(key);
      documents.push(document);
    }
    want(this.#wire, documents);
  }
}

export function want(wire: Wire, documents: readonly DocumentName[]): void {
  const { pageDocuments } = siteLimits;
  for (let from = 0; from < documents.length; from += pageDocuments)
    wire.send({ kind: 'want', documents: documents.slice(from, from + pageDocuments) });
}
