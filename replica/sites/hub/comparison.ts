/** S10. The hub's half of a comparison: it tests the spoke's digests of ranges against its own documents. */
import { siteLimits } from '../../../common/limits/linked-sites.ts';
import { touchPosition } from '../../crdt/document.ts';
import type { Position } from '../../crdt/version.ts';
import type { Turns } from '../../environment/turns.ts';
import { selectionOf } from '../../query/filters/selection.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import { compareStrings } from '../../values/value.ts';
import { matchesIn } from '../connection/site.ts';
import type { Wire } from '../connection/wire.ts';
import { type Digested, digestOf, digestOfRange } from '../digests.ts';
import type { ComparedRange, ListedRange, Message } from '../messages.ts';
import type { Pages } from './pages.ts';
import type { Scope } from './scope.ts';

export interface Comparing {
  readonly prefix: Prefix;
  readonly scope: Scope;
  readonly pages: Pages;
  readonly wire: Wire;
  readonly turns: Turns;
  /** The position of the spoke's cursor, if that names this log. It is only a hint at which documents differ. */
  readonly since: Position | undefined;
}

interface Found extends Digested {
  /** Whether the hub has written to it since the spoke's cursor. */
  readonly isTouched: boolean;
}

export async function compare(parts: Comparing, { collection, ranges, listsAll }: Message<'compare'>): Promise<void> {
  const listing = new Listing(parts, collection);
  const comparing = listsAll ? { ...parts, since: undefined } : parts;
  let end: string | undefined = '';
  for (const range of ranges) {
    const { after, upTo } = range;
    if (end === undefined || compareStrings(after, end) < 0 || (upTo !== undefined && compareStrings(upTo, after) <= 0))
      return parts.wire.fail('the spoke sent ranges that are out of order');
    await compareRange(comparing, listing, range);
    end = upTo;
  }
  listing.send();
  parts.wire.send({ kind: 'compared' });
}

/** If the range differs, lists the digests of its documents; if the spoke has none there, sends them at once. */
async function compareRange({ prefix, scope, pages, turns, since }: Comparing, listing: Listing, range: ComparedRange) {
  const { collection } = listing;
  const shared = scope.get(collection);
  let { after } = range;
  let found: Found[] = [];
  const source = { ...range, collection: scope.sourceOf(collection) };
  for (const matches of shared ? matchesIn(prefix, source, selectionOf((shared.shadows ?? shared).filter, [])) : []) {
    for (const { id } of matches) {
      const name = { collection, id };
      const state = range.digest === '' && !shared?.shadows ? undefined : prefix.documents.peek(source.collection, id);
      const sent = shared?.shadows ? scope.sent(name, state) : state;
      if (state && !sent) continue;
      if (!state || !sent || range.digest === '') pages.add(name);
      else found.push({ id, digest: digestOf(sent), isTouched: touchPosition(state, prefix.head.log) > (since ?? -1) });
      if (found.length < siteLimits.pageDocuments) continue;
      listing.add(listed(after, id, found));
      [after, found] = [id, []];
      await pages.hasRoom();
    }
    await turns.pause('background');
    await pages.hasRoom();
  }
  if (after !== range.after || digestOfRange(found) !== range.digest) listing.add(listed(after, range.upTo, found));
  await pages.hasRoom();
}

/** The documents that nobody has touched are probably equal, so one digest stands for them. */
function listed(after: string, upTo: string | undefined, found: readonly Found[]): ListedRange {
  const touched = found.filter(({ isTouched }) => isTouched);
  if (touched.length === 0 || touched.length === found.length) return { after, upTo, digests: found, rest: undefined };
  return { after, upTo, digests: touched, rest: digestOfRange(found.filter(({ isTouched }) => !isTouched)) };
}

/** Ranges share a message, and so do the documents that the spoke then wants: a short message is not compressed. */
class Listing {
  readonly collection: string;
  readonly #parts: Comparing;
  #ranges: ListedRange[] = [];
  #items = 0;

  constructor(parts: Comparing, collection: string) {
    this.#parts = parts;
    this.collection = collection;
  }

  add(range: ListedRange): void {
    this.#ranges.push(range);
    this.#items += 1 + range.digests.length;
    if (this.#items >= siteLimits.pageDocuments) this.send();
  }

  send(): void {
    const { pages, wire } = this.#parts;
    if (this.#items > 0)
      pages.noteSent(wire.send({ kind: 'listing', collection: this.collection, ranges: this.#ranges }));
    [this.#ranges, this.#items] = [[], 0];
  }
}
