import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { decodeIndexRecord, encodeIndexRecord, type IndexPage, isPage } from '../../../../replica/codec/index-codec.ts';
import { atOnce } from '../../../../replica/environment/turns.ts';
import { emptyPage } from '../../../../replica/query/indexes/index-pages.ts';
import { PagedIndex, type Pages, rootPage } from '../../../../replica/query/indexes/paged-index.ts';
import { compareEntries, type IndexEntry } from '../../../../replica/query/indexes/sorted-index.ts';
import { scaled } from '../../../seed.ts';
import { values } from '../store.ts';
import { expectEntries } from './entries.ts';

/** Pages as bytes: what is changed in a page is lost unless the index owns it. */
class EncodedPages implements Pages {
  readonly bytes = new Map<number, Uint8Array>();
  #owned: readonly [number, IndexPage][] = [];

  constructor(isById: boolean) {
    this.set(rootPage, emptyPage(isById));
  }

  get(page: number): IndexPage {
    this.settle();
    const record = decodeIndexRecord(this.bytes.get(page) ?? expect.unreachable(`page ${page} is gone`));
    return isPage(record) ? record : expect.unreachable();
  }

  own(page: number): IndexPage {
    const known = this.#owned.find(([number]) => number === page);
    if (known) return known[1];
    const content = this.get(page);
    this.#owned = [...this.#owned, [page, content]];
    return content;
  }

  set(page: number, content: IndexPage | undefined): void {
    this.#owned = this.#owned.filter(([number]) => number !== page);
    if (content) this.#owned = [...this.#owned, [page, content]];
    else this.bytes.delete(page);
  }

  add(content: IndexPage): number {
    const number = Math.max(...this.bytes.keys(), ...this.#owned.map(([page]) => page)) + 1;
    this.set(number, content);
    return number;
  }

  malformed(problem: string): Error {
    return new Error(problem);
  }

  lose(): void {}

  catchUp(): void {}

  /** Writes what the index owns. */
  settle(): void {
    for (const [number, content] of this.#owned) this.bytes.set(number, encodeIndexRecord(content));
  }
}

/** Pages as objects. It counts how many a disk would have to write. */
class CountedPages implements Pages {
  readonly contents = new Map([[rootPage, emptyPage(false)]]);
  readonly changed = new Set<number>();
  #last = rootPage;

  get(page: number): IndexPage {
    return this.contents.get(page) ?? expect.unreachable(`page ${page} is gone`);
  }

  own(page: number): IndexPage {
    this.changed.add(page);
    return this.get(page);
  }

  set(page: number, content: IndexPage | undefined): void {
    this.changed.add(page);
    if (content) this.contents.set(page, content);
    else this.contents.delete(page);
  }

  add(content: IndexPage): number {
    this.#last += 1;
    this.set(this.#last, content);
    return this.#last;
  }

  malformed(problem: string): Error {
    return new Error(problem);
  }

  lose(): void {}

  catchUp(): void {}
}

const scattered = (at: number): IndexEntry => ({ id: `${at}`, key: (at * 7_919) % 100_003 });

function* pagesBelow(pages: Pages, page: number): Generator<number> {
  yield page;
  for (const child of pages.get(page).below?.pages ?? []) yield* pagesBelow(pages, child);
}

const ids = fc.constantFrom(...'abcdefghijklmnopqrstuvwxyz', '\uffee', '\u{1f600}');
const keys = fc.option(values, { nil: undefined });
/** The last part: whether the index is settled after the change. */
const toggles = fc.array(fc.tuple(ids, keys, fc.boolean()), { maxLength: 120, size: 'max' });

describe('an index in pages', () => {
  it('keeps no deleted key after a purge, whatever changes between its steps', async () => {
    const numbers = fc.array(fc.nat(299), { maxLength: 400, size: 'max' });
    const property = fc.property(fc.integer({ min: 4, max: 12 }), numbers, numbers, (width, deleted, later) => {
      const pages = new CountedPages();
      const index = new PagedIndex(pages, width);
      const present = new Set<number>();
      const toggle = (at: number) => {
        if (present.delete(at)) index.delete(scattered(at));
        else if (present.add(at)) index.add(scattered(at));
        atOnce(index.settle());
      };
      const gone = new Set(deleted);
      for (const at of [...Array(300).keys(), ...gone]) toggle(at);

      const rest = later.map((at) => (gone.has(at) ? at + 300 : at));
      for (const _ of index.purge()) for (const at of rest.splice(0, 3)) toggle(at);

      const stored = [...pages.contents.values()].flatMap(({ ids, below }) => [
        ...ids,
        ...(below?.buffers.flat().map(({ id }) => id) ?? []),
      ]);
      expect(stored.filter((id) => gone.has(Number(id)))).toEqual([]);
      for (const at of rest) toggle(at);
      const sorted = [...present].map(scattered).sort(compareEntries);
      expect([...index.ids(0, index.length)]).toEqual(sorted.map(({ id }) => id));
      const places = sorted.map((entry) => index.countWhile((key, id) => compareEntries({ key, id }, entry) < 0));
      expect(places).toEqual([...sorted.keys()]);
    });
    await fc.assert(property, { numRuns: scaled(100) });
  });

  it('equals a sorted array after every change, whatever the size of its pages', async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: 2, max: 6 }),
        fc.boolean(),
        toggles,
        values,
        ids,
        (widest, isById, changes, key, id) => {
          const pages = new EncodedPages(isById);
          const index = new PagedIndex(pages, widest);
          const expected = new Map<string, IndexEntry>();
          for (const [changed, value, isSettled] of changes) {
            const there = expected.get(changed);
            if (there) {
              index.delete(there);
              expected.delete(changed);
            } else {
              const entry = { id: changed, key: isById ? changed : value };
              index.add(entry);
              expected.set(changed, entry);
            }
            if (isSettled) atOnce(index.settle());
          }
          expectEntries(index, [...expected.values()].sort(compareEntries), key, id);
          pages.settle();
          expect([...pages.bytes.keys()].sort()).toEqual([...pagesBelow(pages, rootPage)].sort());
        },
      ),
      { numRuns: scaled(500) },
    );
  });

  it('has the changes that wait in its branches, while it grows deep and shrinks to nothing', async () => {
    const runs = fc.array(fc.tuple(fc.nat(400), fc.nat(150), fc.constantFrom(1, 7), fc.boolean()), { maxLength: 20 });
    await fc.assert(
      fc.property(fc.integer({ min: 2, max: 9 }), runs, (width, all) => {
        const pages = new CountedPages();
        const index = new PagedIndex(pages, width);
        const present = new Set<number>();
        const entryOf = (key: number) => ({ key, id: `${key}` });
        for (const [from, length, stride, isAdded] of all) {
          for (let step = 0; step < length; step += 1) {
            const key = (from + step * stride) % 401;
            if (present.has(key) === isAdded) continue;
            index[isAdded ? 'add' : 'delete'](entryOf(key));
            present[isAdded ? 'add' : 'delete'](key);
            const place = index.countWhile((other) => Number(other) < key);
            expect(index.keyAt(place) === key).toBe(isAdded);
          }
          expect([...index.ids(0, index.length)].map(Number)).toEqual([...present].sort((a, b) => a - b));
        }
        for (const key of present) index.delete(entryOf(key));
        atOnce(index.settle());
        expect([...pages.contents.values()]).toEqual([emptyPage(false)]);
      }),
      { numRuns: scaled(200) },
    );
  });

  it('writes far fewer pages than it gets changes, although these are all over it', () => {
    const pages = new CountedPages();
    const index = new PagedIndex(pages);
    for (let at = 0; at < 200_000; at += 1) index.add(scattered(at));
    atOnce(index.settle());
    pages.changed.clear();
    for (let at = 200_000; at < 201_000; at += 1) {
      index.add(scattered(at));
      atOnce(index.settle());
    }
    expect(pages.changed.size).toBeLessThan(200);
  });

  it('has all changes whenever it is read, however far it has come with settling them', async () => {
    const keyOf = (at: number) => [at, `${at % 7}`, [`${at % 7}`, at], undefined, `${at}`][at % 5];
    const run = fc.tuple(fc.nat(5_000), fc.nat(4_000), fc.nat(4), fc.boolean());
    await fc.assert(
      fc.property(fc.constantFrom(4, 160), fc.array(run, { maxLength: 5 }), (width, runs) => {
        const index = new PagedIndex(new CountedPages(), width);
        const present = new Map<number, IndexEntry>();
        const check = () => {
          const expected = [...present.values()].sort(compareEntries).map(({ id }) => id);
          expect([...index.ids(0, index.length)].join()).toBe(expected.join());
        };
        for (const [from, length, steps, isRead] of runs) {
          for (let at = from; at < from + length; at += 1) {
            const entry = { id: `${at}`, key: keyOf(at) };
            if (present.delete(at)) index.delete(entry);
            else {
              present.set(at, entry);
              index.add(entry);
            }
          }
          const settling = index.settle();
          for (let step = 0; step < steps; step += 1) settling.next();
          if (isRead) check();
        }
        check();
      }),
      { numRuns: scaled(20) },
    );
  });

  it('builds full leaves from entries that come at once, in any order', () => {
    const pages = new CountedPages();
    const index = new PagedIndex(pages);
    for (let at = 0; at < 32_000; at += 1) index.add(scattered(at));
    expect([pages.contents.size, index.length]).toEqual([1, 32_000]);
    const leaves = [...pages.contents.values()].filter(({ below }) => below === undefined);
    expect(leaves.length).toBeLessThan((1.1 * 32_000) / 160);
  });

  it.each([
    ['deleted that it lacks', (index: PagedIndex) => index.delete(scattered(5_000))],
    ['added that it has', (index: PagedIndex) => index.add(scattered(5))],
  ])('fails where it is read after an entry was %s', (_, change) => {
    const index = new PagedIndex(new CountedPages());
    for (let at = 0; at < 1_000; at += 1) index.add(scattered(at));
    atOnce(index.settle());
    change(index);
    expect(() => [...index.ids(0, index.length)]).toThrow('other entries than the documents');
  });

  it('splits pages that large keys make too large', () => {
    const pages = new EncodedPages(false);
    const index = new PagedIndex(pages);
    const entries = Array.from({ length: 40 }, (_, at) => ({ id: `${at}`, key: `${at % 7}`.padEnd(20_000, 'x') }));
    for (const entry of entries) index.add(entry);
    expectEntries(index, entries.toSorted(compareEntries), '3', '');
    pages.settle();
    for (const bytes of pages.bytes.values()) expect(bytes.length).toBeLessThan(150_000);

    for (const entry of entries) index.delete(entry);
    expect([index.length, pages.bytes.size]).toEqual([0, 1]);
  });
});
