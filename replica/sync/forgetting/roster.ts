/** Names the replicas that have belonged to the site, and do not run now. */

import type { Origin } from '../../crdt/version.ts';
import { restorerName } from '../../forgetting.ts';
import { spokeOf } from '../../names/spoke-names.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import { recordIn } from '../forgetting-records.ts';
import type { Heartbeat } from '../heartbeat.ts';
import { nameOf } from '../peers.ts';

interface Heard {
  /** Counts of all heartbeats that were heard. */
  readonly first: number;
  readonly last: number;
  readonly forgotten: number;
}

const mostHeard = 200;

export class Roster {
  /** The longest silent first. */
  readonly #heard = new Map<Origin, Heard>();
  #count = 0;

  heard({ origin, head, forgotten = 0 }: Heartbeat): void {
    // A process that starts may still change its origin.
    if (head === undefined) return;
    const last = this.#count++;
    const { first = last } = this.#heard.get(origin) ?? {};
    this.#heard.delete(origin);
    this.#heard.set(origin, { first, last, forgotten });
    const [oldest] = this.#heard.keys();
    if (oldest !== undefined && this.#heard.size > mostHeard) this.#heard.delete(oldest);
  }

  /** @returns by name, the newest request that each has done; those that are least done come first */
  away(prefix: Prefix, own: Origin, peers: readonly Origin[]): readonly (readonly [name: string, request: number])[] {
    const running = new Set([own, ...peers].map(nameOf));
    const noted = (name: string) => (running.has(name) ? 0 : recordIn(prefix, `replica ${name}`).request);
    const away = new Map<string, number>();
    const heard = [...this.#heard];
    for (const [origin, { last, forgotten }] of heard) {
      const name = nameOf(origin);
      // Replicas on one machine have the same name by default, so only a later process takes the place of an earlier.
      if (peers.includes(origin) || heard.some(([other, { first }]) => first > last && nameOf(other) === name))
        continue;
      away.set(name, Math.min(Math.max(forgotten, noted(name)), away.get(name) ?? Number.POSITIVE_INFINITY));
    }
    for (const origin of [...prefix.origins.keys()].reverse()) {
      const name = nameOf(origin);
      if (spokeOf(origin) === spokeOf(own) && !running.has(name) && !away.has(name)) away.set(name, noted(name));
    }
    away.delete(restorerName);
    return [...away].sort(([, one], [, other]) => one - other);
  }
}
