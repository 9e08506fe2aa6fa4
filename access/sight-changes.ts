/**
 * L73. A rule that follows references shows and hides documents and fields that do not change themselves. These are
 *      found from the changed documents behind the references, or by the filters of the reads, whichever reads fewer.
 */
import { limits } from '../common/limits.ts';
import { isUnsettled } from '../replica/crdt/unsettled.ts';
import { atOnce } from '../replica/environment/turns.ts';
import { type FieldsRead, type Past, upToJudged } from '../replica/past.ts';
import type { Filter } from '../replica/query/filters/filter.ts';
import type { DocumentReader } from '../replica/query/indexes/document-reader.ts';
import { mayDifferAt } from '../replica/query/indexes/index-fields.ts';
import type { DocumentChange, Watched } from '../replica/query/live/result-change.ts';
import { concerning, type Touched, type Watch, type Watcher } from '../replica/query/live/watches.ts';
import { costOfMatching, matching } from '../replica/query/plans/matching.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { Replica } from '../replica/replica.ts';
import { conditionsOf, isPlain, type Join, joinsOf, type SightRules } from './rule-filter.ts';
import { RulePlans } from './rule-plans.ts';
import { fieldsReadBy, RuleTimeline } from './rule-timeline.ts';
import { both } from './sight.ts';

/** Watches the documents behind a join for which its condition may hold. */
interface Link extends Watch {
  /** Whether the filters of other links were read from its documents. */
  readonly isBehind: boolean;
}

/** A few times so many documents are read for a link's filter. With more, it hears of all writes to its collection. */
const listedForLink = 1_000;

/** Watches what the rules of a collection and of its fields say to one reader. */
export class WatchedSight implements Disposable {
  readonly #replica: Pick<Replica, 'read' | 'watches'>;
  readonly #collection: string;
  readonly #rules: SightRules;
  readonly #watcher: Watcher;
  readonly #fields: FieldsRead;
  #links: readonly Link[] = [];

  constructor(replica: Pick<Replica, 'read' | 'watches'>, collection: string, rules: SightRules, watcher: Watcher) {
    this.#replica = replica;
    this.#collection = collection;
    this.#rules = rules;
    this.#watcher = watcher;
    this.#fields = fieldsReadBy(collection, conditionsOf(rules));
    this.follow(undefined);
  }

  /** Those behind the rule's references. */
  get collections(): readonly string[] {
    return this.#links.map(({ collection }) => collection);
  }

  /** The changes that concern the documents behind the rule's references. */
  changesIn({ changes }: Touched): readonly DocumentChange[] {
    return this.#links.flatMap((link) => changes.get(link)?.filter((change) => this.#mayTurn(change)) ?? []);
  }

  /** Most writes leave the fields that the rule reads as they are. */
  #mayTurn({ collection, before, after }: DocumentChange): boolean {
    if (before === undefined || after === undefined || isUnsettled(before.state) || isUnsettled(after.state))
      return true;
    return this.#fields.get(collection)?.some((field) => mayDifferAt([field])(before.state, after.state)) ?? true;
  }

  /**
   * Q47. Brings the filters of the links to the present version. They have the lists of ids of the joins behind them,
   * so no write of another tenant concerns them.
   * @param touched undefined if anything may have changed
   */
  follow(touched: Touched | undefined): void {
    const isOutdated = (link: Link) => link.isBehind && touched?.changes.get(link)?.some((one) => this.#mayTurn(one));
    if (touched !== undefined && !this.#links.some(isOutdated)) return;
    this[Symbol.dispose]();
    using view = this.#replica.read();
    const plans = new RulePlans(view);
    const linksOf = ({ collection, filter: rule }: Join, isBehind: boolean): readonly Link[] => {
      const listing = () => upToJudged(() => listedForLink, plans.filterFor({ collection, filter: undefined }, rule));
      const link = { collection, filter: isPlain(rule) ? rule : atOnce(listing()), watcher: this.#watcher, isBehind };
      return [link, ...joinsOf(rule).flatMap((join) => linksOf(join, true))];
    };
    this.#links = joinsOf(conditionsOf(this.#rules)).flatMap((join) => linksOf(join, false));
    for (const link of this.#links) this.#replica.watches.add(link);
  }

  /**
   * The reads that changes behind the references outdate. A read that takes too long to judge counts as outdated.
   * @param changes at least those of `changesIn`
   * @param isChanged whether a document that came into sight or left it outdates a read
   */
  *outdated<Read extends Watched>(
    reads: ReadonlySet<Read>,
    changes: readonly DocumentChange[],
    { before, after }: Pick<Touched, 'before' | 'after'>,
    isChanged: (read: Read, change: DocumentChange) => boolean,
  ): Generator<Read> {
    if (reads.size === 0 || changes.length === 0) return;
    const collection = this.#collection;
    const costOf = (filter: Filter | undefined) => costOfMatching(after, collection, filter).documents;
    const costOfReads = () => [...reads].reduce((sum, { filter }) => sum + costOf(filter), 0);
    const turns = RuleTimeline.over(pastOf(changes, before, after), this.#rules);
    const timeline = atOnce(upToJudged(() => Math.min(costOfReads(), limits.liveDocuments), turns));
    const turned = timeline?.turnedFrom(1);
    if (timeline !== undefined && turned === undefined) return;
    const asChange = (document: StoredDocument): DocumentChange => {
      const { id } = document;
      return { collection, id, before: before.get(collection, id), after: document, evicted: false };
    };
    if (turned !== undefined && costOf(turned) <= reads.size) {
      for (const [read, ofRead] of concerning(reads, [...matching(after, collection, turned)].flat().map(asChange)))
        if (ofRead.some((change) => isChanged(read, change))) yield read;
      return;
    }
    let left: number = limits.liveDocuments;
    for (const read of reads) {
      const filter = both(turned, read.filter);
      const cost = costOf(filter);
      const isTooLarge = cost > left;
      if (!isTooLarge) left -= cost;
      if (isTooLarge || hasMatch(after, collection, filter, (one) => isChanged(read, asChange(one)))) yield read;
    }
  }

  [Symbol.dispose](): void {
    for (const link of this.#links) this.#replica.watches.delete(link);
  }
}

function hasMatch(
  reader: DocumentReader,
  collection: string,
  filter: Filter | undefined,
  test: (document: StoredDocument) => boolean,
): boolean {
  for (const documents of matching(reader, collection, filter)) if (documents.some(test)) return true;
  return false;
}

/** Changes between two versions, as one transaction at position 1. */
function pastOf(changes: readonly DocumentChange[], before: DocumentReader, shown: DocumentReader): Past {
  const changed = new Map<string, Set<string>>();
  for (const { collection, id } of changes) changed.set(collection, (changed.get(collection) ?? new Set()).add(id));
  return {
    since: 0,
    head: 1,
    shown,
    changedIds: (collection) => changed.get(collection) ?? [],
    formersOf: (collection, id) =>
      changed.get(collection)?.has(id) ? [{ position: 1, document: before.get(collection, id) }] : [],
  };
}
