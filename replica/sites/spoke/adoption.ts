/**
 * Adoption: writes again the documents that a site had before their collection was shared, so that they reach the hub.
 * If both sites have an `_id`, the later value wins in each field, also in counters.
 */

import type { DotName } from '../../crdt/delta.ts';
import { documentValue, stampsInNode } from '../../crdt/document.ts';
import { nodeAt, shownType } from '../../crdt/node.ts';
import type { Turns } from '../../environment/turns.ts';
import { sha1 } from '../../log/sealed.ts';
import { everything } from '../../query/filters/selection.ts';
import type { StoredDocument } from '../../query/stored-document.ts';
import type { Replica } from '../../replica.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import type { Path } from '../../values/keypath.ts';
import { matchesIn } from '../connection/site.ts';
import { filterOf, filtersIn, filtersText } from '../filters.ts';
import type { Message } from '../messages.ts';

export type Writer = Pick<Replica, 'begin' | 'commit'>;

const documentsOf = (prefix: Prefix, collection: string) =>
  matchesIn(prefix, { collection, after: '', upTo: undefined }, everything);

/** Why a collection cannot be shared from now on; undefined if it can. */
export function* obstacleIn(prefix: Prefix, collection: string, welcome: Message<'welcome'>, adopts: boolean) {
  const filter = filterOf(welcome, collection);
  const problem = `the hub shares ${collection}, of which this site has documents of its own`;
  for (const documents of documentsOf(prefix, collection)) {
    yield;
    if (documents.length === 0) continue;
    if (!welcome.writable.includes(collection)) return `${problem}: export and remove them`;
    if (!adopts) return `${problem}: start with --adopt to send them there`;
    const outsider = filter && documents.find((document) => !filter.isMatch(document));
    if (outsider) return `${problem}: change or remove those outside its part, such as ${JSON.stringify(outsider.id)}`;
  }
  return undefined;
}

/** The scope without some collections. */
export function scopeWithout(welcome: Message<'welcome'>, heldBack: ReadonlySet<string>): Message<'welcome'> {
  if (heldBack.size === 0) return welcome;
  const isKept = (collection: string) => !heldBack.has(collection);
  const [shared, byName] = [welcome.shared.filter(isKept), filtersIn(welcome.filters)];
  const filters = filtersText(
    shared.map((collection) => byName.get(collection) ?? { collection, filter: undefined, implied: [] }),
  );
  return { ...welcome, shared, writable: welcome.writable.filter(isKept), filters, scope: sha1(filters) };
}

/** One transaction for each, as the hub refuses a transaction as a whole. */
export async function adopt(replica: Writer, turns: Turns, prefix: Prefix, collection: string): Promise<void> {
  for (const documents of documentsOf(prefix, collection)) {
    const former = await turns.inBackground(beyondBacklog(prefix, documents));
    await Promise.all(former.map(({ id }) => writeAnew(replica, collection, id)));
  }
}

/** Leaves out what was adopted before, or written since: its counters would become bases, which do not add up. */
function* beyondBacklog({ hub, unsettled }: Prefix, documents: readonly StoredDocument[]) {
  yield* unsettled.reach(hub, hub.settled);
  const { touches } = unsettled;
  const nameOf = (dot: DotName | undefined) => `${dot?.origin} ${dot?.number}`;
  const former: StoredDocument[] = [];
  for (const document of documents) {
    const sent = new Set(touches(document).map(([count]) => nameOf(hub.record(count)?.delta)));
    if ([...stampsInNode(document.state.root)].some((stamp) => !sent.has(nameOf(stamp)))) former.push(document);
    yield;
  }
  return former;
}

async function writeAnew(replica: Writer, collection: string, id: string): Promise<void> {
  const transaction = replica.begin();
  try {
    transaction.request((writer) => {
      const state = writer.stored(collection, id)?.state;
      if (state === undefined) return [];
      const isCounter = (path: Path) => {
        const node = nodeAt(state.root, path);
        return node !== undefined && shownType(node) === 'COUNTER';
      };
      const fields = documentValue(state);
      // The hub has none of the former entries and increments, nor the one that says that the document was created.
      const removals = Object.keys(fields).map((key) => ({ kind: 'remove', path: [key] }) as const);
      // First, as it also brings back an evicted document.
      writer.upsert(collection, id, {}, 'MERGE', isCounter);
      writer.update(collection, id, removals, isCounter);
      return writer.upsert(collection, id, fields, 'MERGE', isCounter);
    });
    await replica.commit(transaction);
  } finally {
    transaction.close();
  }
}
