/**
 * Records at which token the user last saw each row that the device does not sync. Such a record is a sighting.
 * A form's mutation is based on what was on screen when the form opened. So sightings are numbered, and a later one
 * does not replace an earlier one if a form has opened in between.
 */
import { syncLimits } from '../../../common/limits/devices.ts';
import { isBehind } from './token-order.ts';

export type Sighting =
  /** An answer of the server showed the row as of the token. */
  | { readonly kind: 'served'; readonly token: string }
  /** The device had the row as of the token. The write that took it out of the scopes was never shown. */
  | { readonly kind: 'left'; readonly token: string }
  /** The row has entered the scopes since, so the token of the sync applies to it. */
  | { readonly kind: 'synced'; readonly token?: undefined };

interface Numbered {
  readonly number: number;
  readonly sighting: Sighting;
}

/** The limit for one row. A form whose sighting was dropped uses an older one, which at worst causes a conflict. */
const mostSightings = 8;

export class RowSightings {
  /** By collection and id. The row that was seen last comes last. */
  readonly #byRow = new Map<string, Numbered[]>();
  #number = 0;
  #keptNumber = 0;
  /** Caches the last result of `served`, as an app may make thousands of mutations between two answers. */
  #served: { readonly upTo: number; readonly rows: readonly string[] } | undefined;

  get isEmpty(): boolean {
    return this.#byRow.size === 0;
  }

  /** Protects the present sightings from replacement. @returns their number, for `upTo` in `of` and `served` */
  keepPresent(): number {
    this.#keptNumber = this.#number;
    return this.#number;
  }

  /** Skips a row whose last sighting has a later token, because the user has seen that state too. */
  add(rows: Iterable<string>, sighting: Sighting): void {
    const isOlderThan = new Map<string | undefined, boolean>();
    for (const row of rows) {
      const known = this.#byRow.get(row) ?? [];
      const last = known.at(-1);
      const lastToken = last?.sighting.token;
      if (!isOlderThan.has(lastToken)) isOlderThan.set(lastToken, isBehind(sighting.token, lastToken) === true);
      if (isOlderThan.get(lastToken)) continue;

      if (last && last.number > this.#keptNumber) known.pop();
      if (known.length === mostSightings) known.splice(1, 1);
      this.#number += 1;
      known.push({ number: this.#number, sighting });
      this.#byRow.delete(row);
      this.#byRow.set(row, known);
    }
    for (const row of this.#byRow.keys()) {
      if (this.#byRow.size <= syncLimits.seenRows) break;
      this.#byRow.delete(row);
    }
  }

  of(row: string, upTo = this.#number): Sighting | undefined {
    return this.#byRow.get(row)?.findLast(({ number }) => number <= upTo)?.sighting;
  }

  /** The rows that only the server has shown, the latest last. */
  served(upTo = this.#number): readonly string[] {
    if (this.#served?.upTo !== upTo) {
      const rows = [...this.#byRow.keys()].filter((row) => this.of(row, upTo)?.kind === 'served');
      this.#served = { upTo, rows };
    }
    return this.#served.rows;
  }
}
