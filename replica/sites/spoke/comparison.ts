/** S10. The spoke's half of a comparison: digests of its ranges, and the documents in which a listing differs. */
import { siteLimits } from '../../../common/limits/linked-sites.ts';
import type { DocumentName } from '../../crdt/delta.ts';
import type { Steps } from '../../environment/turns.ts';
import { everything } from '../../query/filters/selection.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import type { IdRange } from '../../state/prefix/states.ts';
import { partitionPoint } from '../../values/binary-search.ts';
import { compareStrings } from '../../values/value.ts';
import { matchesIn } from '../connection/site.ts';
import { type Digested, digestOf, digestOfRange } from '../digests.ts';
import type { ComparedRange, Message } from '../messages.ts';
import { storedPage } from './refreshes.ts';

/** The digest of a document that is not there. */
const absent = '';

const placeAfter = (list: readonly Digested[], id: string): number =>
  partitionPoint(0, list.length, (at) => compareStrings(list[at]?.id ?? '', id) <= 0);

export class Comparison {
  readonly #prefix: Prefix;
  /** By collection and in the order of their ids, the documents in `__incoming`. */
  readonly #stored = new Map<string, readonly Digested[]>();
  readonly #unexplained: ComparedRange[] = [];

  constructor(prefix: Prefix) {
    this.#prefix = prefix;
  }

  /**
   * Reads the pages that earlier connections stored. The comparison treats them as installed, so they need not travel
   * again.
   */
  *takeStored(): Steps<void> {
    const all = new Map<string, Map<string, string>>();
    for (let page = 0, pages = this.#prefix.hub.settings.stored; page < pages; page += 1)
      for (const { collection, id, listed } of storedPage(this.#prefix, page).documents) {
        all
          .getOrInsertComputed(collection, () => new Map())
          .set(id, typeof listed === 'string' ? absent : digestOf(listed));
        yield;
      }
    for (const [collection, digests] of all) {
      const list = Array.from(digests, ([id, digest]) => ({ id, digest }));
      list.sort((a, b) => compareStrings(a.id, b.id));
      this.#stored.set(collection, list);
    }
  }

  isStored({ collection, id }: DocumentName): boolean {
    const stored = this.#stored.get(collection) ?? [];
    return stored[placeAfter(stored, id) - 1]?.id === id;
  }

  /** The ranges of one request. The last has no end if the collection ends there. */
  *rangesAfter(collection: string, first: string): Steps<readonly ComparedRange[]> {
    const ranges: ComparedRange[] = [];
    let after = first;
    let range: Digested[] = [];
    for (const document of this.#digestsIn({ collection, after, upTo: undefined })) {
      yield;
      if (document.digest === absent || range.push(document) < siteLimits.rangeDocuments) continue;
      if (ranges.push({ after, upTo: document.id, digest: digestOfRange(range) }) >= siteLimits.ranges) return ranges;
      [after, range] = [document.id, []];
    }
    ranges.push({ after, upTo: undefined, digest: digestOfRange(range) });
    return ranges;
  }

  /** Those that only one site has, or that differ. */
  *differing({ collection, ranges }: Message<'listing'>): Steps<readonly DocumentName[]> {
    const differing: DocumentName[] = [];
    for (const { after, upTo, digests, rest } of ranges) {
      const own = new Map<string, Digested>();
      for (const document of this.#digestsIn({ collection, after, upTo })) {
        yield;
        if (document.digest !== absent) own.set(document.id, document);
      }
      const listed = new Set(digests.map(({ id }) => id));
      const unlisted = [...own.values()].filter(({ id }) => !listed.has(id));
      const changed = digests.filter(({ id, digest }) => own.get(id)?.digest !== digest);
      if (rest === undefined || rest === digestOfRange(unlisted))
        for (const { id } of rest === undefined ? [...changed, ...unlisted] : changed)
          differing.push({ collection, id });
      else this.#unexplained.push({ after, upTo, digest: digestOfRange([...own.values()]) });
    }
    return differing;
  }

  /** Some of the ranges that differ in more than the hub has listed of them. */
  takeUnexplained(): readonly ComparedRange[] {
    return this.#unexplained.splice(0, siteLimits.ranges);
  }

  *#digestsIn(range: IdRange): Generator<Digested> {
    const stored = this.#stored.get(range.collection) ?? [];
    let next = placeAfter(stored, range.after);
    function* storedUpTo(id: string | undefined) {
      for (const end = id === undefined ? stored.length : placeAfter(stored, id); next < end; next += 1)
        yield* stored.slice(next, next + 1);
    }
    for (const documents of matchesIn(this.#prefix, range, everything))
      for (const { id, state } of documents) {
        if (next < stored.length) yield* storedUpTo(id);
        if (stored[next - 1]?.id !== id) yield { id, digest: digestOf(state) };
      }
    yield* storedUpTo(range.upTo);
  }
}
