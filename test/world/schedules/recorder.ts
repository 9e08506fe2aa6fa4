/** Writes the journal that the model judges. */
import { type Fault, Journal, type Screen, type Write } from '../model/journal.ts';
import type { World } from '../world.ts';
import type { Witness } from './clinic.ts';
import { shelvesIn } from './library.ts';
import { contentOf } from './queries.ts';

export class Recorder implements Witness {
  readonly journal = new Journal();
  /** Those that need no model, such as an error in a watch. */
  readonly faults: Fault[] = [];
  readonly contentsByFileId = new Map<string, string>();
  /** By the number of a write, what happens when a server first takes it. */
  readonly atFirstArrival = new Map<number, () => void>();
  /** Where the schedule is. */
  when = 'at the start';
  readonly #world: World;

  constructor(world: World) {
    this.#world = world;
  }

  write(number: number): Write | undefined {
    return this.journal.writes.find((write) => write.number === number);
  }

  arrives(number: number, has: (other: number) => boolean, isRepeated: boolean): void {
    const write = this.write(number);
    // A redo creates the receipt again.
    if (!write || write.undos.filter(({ outcome }) => outcome !== 'failed').length > 1) return;
    const others = this.journal.writes.map((other) => other.number).filter((other) => other !== number && has(other));
    write.arrivals.push({ askedAt: write.at, at: this.#world.now, receipts: new Set(others), isRepeated });
    this.note('a server', () => `takes write ${number} after ${others}`);
    if (write.arrivals.length === 1) this.atFirstArrival.get(number)?.();
  }

  delivered(number: number): void {
    this.journal.delivered.add(number);
  }

  screen(data: unknown, about: Pick<Screen, 'reader' | 'user'> & Partial<Screen>): Screen {
    const screen = {
      device: undefined,
      at: this.#world.now,
      isSettled: false,
      known: new Set<number>(),
      ...contentOf(data, this.contentsByFileId),
      ...about,
      reader: `${this.when}, ${about.reader}`,
    };
    this.journal.screens.push(screen);
    this.trace(about.reader, data);
    return screen;
  }

  trace(reader: string, data: unknown): void {
    this.#world.trace.add(reader, () => `shows ${JSON.stringify(data)}`);
  }

  shelves(data: unknown, reader: string, count: number): void {
    this.journal.shelves.push({ ...shelvesIn(data), count, reader: `${this.when}, ${reader}`, at: this.#world.now });
  }

  fault(kind: string, text: string): void {
    this.faults.push({ kind, text: `${this.when}, ${text}` });
  }

  /** Adds a line to the trace, marked as a part of the story. */
  note(who: string, what: () => string): void {
    this.#world.trace.add(`* ${who}`, what);
  }
}
