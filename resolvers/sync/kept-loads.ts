/** The rows that recent first loads have read, in bounded memory. */
import { LRUCache } from 'lru-cache';
import type { Outlook } from '../../access/returns/outlook.ts';
import { shortHash } from '../../access/text.ts';
import { loadLimits } from '../../common/limits/loads.ts';
import type { SharedSteps } from '../../replica/environment/turns.ts';
import type { PlacedRow, Run } from './row-runs.ts';

export interface KeptLoad {
  /** The runs are what this outlook shows. */
  outlook: Outlook;
  readonly runs: readonly Run[];
}

/** The rows as objects, as JSON, and as the compressor has left them. */
export const memoryOf = (rows: readonly PlacedRow[]): number =>
  rows.reduce((sum, { bytes, documentBytes }) => sum + Math.max(bytes, documentBytes) + 2 * bytes + 400, 0);

/** A user with more grants is found by so many of them. */
const mostNamedIds = 8;

const exactName = ({ kind, grants }: Outlook) => shortHash(JSON.stringify([kind, grants]));
const idsOf = ({ grants }: Outlook) => [...new Set(grants.flat())];

/** The exact name comes first. */
const namesOf = (outlook: Outlook) => [
  exactName(outlook),
  ...idsOf(outlook)
    .slice(0, mostNamedIds)
    .map((id) => `${outlook.kind} ${id}`),
];

export class KeptLoads {
  /** The memory of the rows that are being read. */
  readingBytes = 0;
  /** By exact name. */
  readonly #readings = new Map<string, SharedSteps<number | undefined>>();
  readonly #byNumber = new LRUCache<number, KeptLoad>({
    maxSize: loadLimits.keptLoadBytes,
    sizeCalculation: ({ runs }) => runs.reduce((sum, run) => sum + memoryOf(run.rows), 4_000),
  });
  readonly #numbers = new LRUCache<string, number>({ max: loadLimits.keptLoadNames });
  readonly #tooLarge = new LRUCache<string, true>({ max: loadLimits.keptLoadNames });
  #count = 0;

  /** A slow device holds only the number, so the bound holds however many load. */
  get(number: number): KeptLoad | undefined {
    return this.#byNumber.get(number);
  }

  /** The load of equal grants, or else of a grant in common. */
  nearest(outlook: Outlook): number | undefined {
    const numbers = namesOf(outlook).map((name) => this.#numbers.get(name));
    return numbers.find((number) => number !== undefined && this.#byNumber.has(number));
  }

  keep(load: KeptLoad): number {
    const number = ++this.#count;
    const { length } = idsOf(load.outlook);
    this.#byNumber.set(number, load);
    for (const name of namesOf(load.outlook)) {
      // Fewer grants have fewer rows that a colleague lacks.
      const other = this.#byNumber.peek(this.#numbers.peek(name) ?? 0);
      if (other === undefined || idsOf(other.outlook).length >= length) this.#numbers.set(name, number);
    }
    return number;
  }

  isTooLarge(outlook: Outlook): boolean {
    return this.#tooLarge.has(exactName(outlook));
  }

  noteTooLarge(outlook: Outlook): void {
    this.#tooLarge.set(exactName(outlook), true);
  }

  readingFor(outlook: Outlook): SharedSteps<number | undefined> | undefined {
    return this.#readings.get(exactName(outlook));
  }

  /** @param reading undefined once it has ended */
  setReading(outlook: Outlook, reading: SharedSteps<number | undefined> | undefined): void {
    if (reading === undefined) this.#readings.delete(exactName(outlook));
    else this.#readings.set(exactName(outlook), reading);
  }
}
