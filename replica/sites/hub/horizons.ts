/**
 * X16. What a spoke that gets no tombstones cannot have known when it wrote. Its edit of an erased document and its
 * edit of a new one may have the same operations. It answers a probe with its clock before it reads the next page.
 */
import { siteLimits } from '../../../common/limits/linked-sites.ts';
import { millisecondsOf } from '../../crdt/clock.ts';
import type { Delta } from '../../crdt/delta.ts';
import { covers, type Dot, type Placed } from '../../crdt/version.ts';
import { contextAfter } from '../../names/spoke-names.ts';
import type { Horizon, HorizonStore } from '../../sites.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import type { Probes } from './probes.ts';

export class Horizons {
  /** The spoke's cursor, until the hub lets it follow. */
  cursor: Placed | undefined;
  readonly #prefix: Prefix;
  readonly #probes: Probes;
  readonly #store: HorizonStore;
  /** The places of the probes without an answer. */
  readonly #asked: Placed[] = [];
  #known: readonly Horizon[] = [];

  constructor(prefix: Prefix, probes: Probes, store: HorizonStore) {
    this.#prefix = prefix;
    this.#probes = probes;
    this.#store = store;
  }

  /** Call it once the replica has caught up, as the last connection may have been with another one. */
  load(): void {
    this.#known = this.#store.read();
  }

  /** Whether the spoke made a write before it could get the state that a tombstone has left. */
  hides(tombstone: Dot, delta: Delta): boolean {
    const later = this.#known.filter(({ untilMilliseconds }) => millisecondsOf(delta.time) < untilMilliseconds);
    return [this.cursor, this.#asked[0], ...later].some(
      (place) => place && !covers({ ...contextAfter(0), ...place }, delta, this.#prefix.ancestry, tombstone),
    );
  }

  /** @param place no page that was sent so far leads beyond it @throws {StoreUnavailableError} */
  async mark({ log, position }: Placed): Promise<void> {
    if (this.#asked.length >= siteLimits.horizons) return;
    this.#asked.push({ log, position });
    const { now, backlog, backlogAge } = await this.#probes.next();
    this.#asked.shift();
    const needed = this.#known.filter(({ untilMilliseconds }) => untilMilliseconds >= now - backlogAge);
    this.#known = [...needed.slice(0, siteLimits.horizons), { log, position, untilMilliseconds: now }];
    if (backlog > 0) await this.#store.write(this.#known);
  }
}
