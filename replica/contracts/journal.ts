/** The contract suite for adapters of replica/log/journal.ts. */
import { describe, expect, it } from 'vitest';
import { markAtStart } from '../log/entry.ts';
import type { Journal, JournaledTransaction, KnownEntry, KnownHistory } from '../log/journal.ts';

export interface JournalUnderTest extends AsyncDisposable {
  readonly journal: Journal;
  /** Closes it, so that disposing of it does nothing. @returns the same journal, as the next process finds it */
  reopen(): Promise<JournalUnderTest>;
}

const context = { log: 'log', position: 7, mark: markAtStart('log') };
export const journaled = (
  origin: string,
  number: number,
  parts: Partial<Pick<JournaledTransaction, 'numberBefore' | 'bytes'>> = {},
): JournaledTransaction => ({
  origin,
  number,
  numberBefore: parts.numberBefore ?? number - 1,
  bytes: parts.bytes ?? Buffer.from(`delta ${number} of ${origin}`),
  context,
});
export const known = (last: number, log = 'log'): KnownEntry => ({
  first: last,
  last,
  before: markAtStart(`${log} ${last - 1}`),
  mark: markAtStart(`${log} ${last}`),
  origin: 'c.x',
  firstNumber: last,
  lastNumber: last,
});

export const history = (...entries: readonly KnownEntry[]): KnownHistory => ({ bases: [], entries });

/** @param open opens an adapter on a new, empty disk */
export function describeJournal(name: string, open: () => Promise<JournalUnderTest>): void {
  describe(`${name}`, () => {
    it('returns the added transactions in order, also after a restart', async () => {
      await using first = await open();
      const added = [
        journaled('b.x', 9, { numberBefore: 4 }),
        journaled('a.x', 1, { bytes: Buffer.from([0, 10, 255]) }),
        journaled('b.x', 10),
        journaled('a.x', 2, { bytes: Buffer.alloc(0) }),
      ];
      await first.journal.add(added.slice(0, 2), history(known(7)));

      await using again = await first.reopen();
      await again.journal.add(added.slice(2), history(known(6), known(8)));

      expect(await again.journal.load()).toEqual(added);
      expect(await again.journal.known()).toEqual(history(known(6), known(7), known(8)));
    });

    it('stores a transaction once if it is added twice', async () => {
      await using opened = await open();
      const { journal } = opened;

      await journal.add([journaled('a.x', 1)], history(known(7)));
      await journal.add([journaled('a.x', 1), journaled('a.x', 2)], history(known(7)));

      expect(await journal.load()).toEqual([journaled('a.x', 1), journaled('a.x', 2)]);
      expect(await journal.known()).toEqual(history(known(7)));
    });

    it('keeps known entries of two histories at one position', async () => {
      await using opened = await open();
      const { journal } = opened;

      await journal.add([journaled('a.x', 1)], history(known(7), known(7, 'other')));

      expect((await journal.known()).entries.map(({ mark }) => mark).toSorted()).toEqual(
        [known(7).mark, known(7, 'other').mark].toSorted(),
      );
    });

    it('keeps the beginning of the known part of each history', async () => {
      await using first = await open();
      const bases = ['one', 'other'].map((log) => ({
        mark: markAtStart(log),
        origins: new Map([
          ['a.x', 3],
          ['b.x', 0],
        ]),
      }));
      await first.journal.add([journaled('a.x', 1)], { bases: bases.slice(0, 1), entries: [known(7)] });
      await first.journal.add([], { bases: bases.slice(1), entries: [] });

      await using again = await first.reopen();
      const { bases: kept, entries } = await again.journal.known();

      expect(kept.toSorted((a, b) => a.mark.localeCompare(b.mark))).toEqual(
        bases.toSorted((a, b) => a.mark.localeCompare(b.mark)),
      );
      expect(entries).toEqual([known(7)]);
    });

    it("loses an origin's transactions up to a number, and known entries with the last", async () => {
      await using opened = await open();
      const { journal } = opened;
      const all = [journaled('a.x', 1), journaled('a.xy', 1), journaled('a.x', 2), journaled('a.x', 300)];
      await journal.add(all, history(known(7)));

      await journal.removeUpTo('a.x', 2);
      expect(await journal.load()).toEqual([journaled('a.xy', 1), journaled('a.x', 300)]);
      await journal.removeUpTo('a.x', 1_000);
      expect(await journal.known()).toEqual(history(known(7)));
      await journal.removeUpTo('a.xy', 1);

      expect(await journal.load()).toEqual([]);
      expect(await journal.known()).toEqual(history());
    });
  });

  describe('the clean mark', () => {
    it('is returned once, to the next process', async () => {
      const mark = { origin: 'a.x', number: 12, secret: 'abc' };
      await using first = await open();
      expect(await first.journal.takeCleanMark()).toBeUndefined();
      await first.journal.leaveCleanMark(mark);

      await using next = await first.reopen();
      expect(await next.journal.takeCleanMark()).toEqual(mark);

      await using last = await next.reopen();
      expect(await last.journal.takeCleanMark()).toBeUndefined();
    });
  });

  describe('evictions', () => {
    it('are kept until they are removed or replaced by later ones of the same documents', async () => {
      await using first = await open();
      const evictions = ['1', '2', '3'].map((id) => ({
        collection: 'cars',
        id,
        lastWriter: { origin: 'a.x', number: 5 },
      }));
      await first.journal.saveEvictions(evictions, []);
      const newer = { collection: 'cars', id: '2', lastWriter: { origin: 'b.x', number: 6 } };
      await first.journal.saveEvictions([newer], evictions.slice(0, 1));
      await first.journal.saveEvictions([], evictions.slice(1, 2));

      await using again = await first.reopen();
      expect(await again.journal.loadEvictions()).toEqual([newer, evictions[2]]);
    });
  });
}
