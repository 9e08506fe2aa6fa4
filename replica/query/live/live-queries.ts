/** All live queries of a replica: sorted results, aggregates, and the watches of what their selections read. */
import type { Steps } from '../../environment/turns.ts';
import { compileFilter } from '../filters/filter.ts';
import { spellMasks } from '../filters/spelling.ts';
import { textOfKey } from '../indexes/attachment-index.ts';
import type { DocumentReader } from '../indexes/document-reader.ts';
import { changeBetween } from './change-between.ts';
import type { DocumentList } from './document-list.ts';
import {
  type Groups,
  type GroupsChange,
  groupsBetween,
  LiveAggregate,
  type LiveAggregateDefinition,
} from './live-aggregate.ts';
import { countChange, openLiveQuery } from './live-query.ts';
import type { RemovalReason } from './removal-reason.ts';
import type { DocumentChange, LiveQueryDefinition, ResultChange } from './result-change.ts';
import { SharedResults, type Spell } from './shared-results.ts';
import { Watches } from './watches.ts';

export class LiveQueries {
  readonly documents: SharedResults<LiveQueryDefinition, DocumentList, ResultChange>;
  readonly aggregates: SharedResults<LiveAggregateDefinition, Groups, GroupsChange>;
  readonly watches: Watches;
  readonly #reader: DocumentReader;

  /** @param reader the durable state @param slack see openLiveQuery */
  constructor(reader: DocumentReader, slack?: number) {
    this.#reader = reader;
    this.documents = new SharedResults(reader, {
      keyOf: keyOfQuery,
      read: (definition, first) => openLiveQuery(definition, reader, first, slack),
    });
    this.aggregates = new SharedResults(reader, { keyOf: keyOfAggregate, read: LiveAggregate.read });
    this.watches = new Watches(reader);
  }

  /**
   * Applies all changes of one turn at once, and then notifies the subscribers. `reader` must already show the changes.
   */
  apply(changes: readonly DocumentChange[]): void {
    const notifications = [this.documents.apply(changes), this.aggregates.apply(changes), this.watches.apply(changes)];
    for (const notify of notifications) notify();
  }

  /** Prepares `replace`. @see SharedResults.readSuccessors */
  *readSuccessors(next: DocumentReader, ownSteps?: number): Steps<void> {
    yield* this.documents.readSuccessors(next, ownSteps);
    yield* this.aggregates.readSuccessors(next, ownSteps);
  }

  /**
   * Like `apply`, after the state was replaced by the one of `readSuccessors`.
   * @param changes from that state to what `reader` shows
   */
  replace(changes: readonly DocumentChange[]): void {
    const evicted = new Set(changes.filter((change) => change.evicted).map(textOfKey));
    const between = (definition: LiveQueryDefinition, before: DocumentList, after: DocumentList) => {
      const { collection, visible } = definition;
      const isVisible = compileFilter(visible);
      const reasonOf = (id: string): RemovalReason => {
        const document = this.#reader.get(collection, id);
        if (document !== undefined) return isVisible(document) ? 'LEFT_RESULT' : 'ACCESS_LOST';
        return evicted.has(textOfKey({ collection, id })) ? 'EVICTED' : 'REMOVED';
      };
      return changeBetween(before, after, reasonOf) ?? countChange(definition, before, after);
    };
    const notifications = [
      this.documents.replace(changes, between),
      this.aggregates.replace(changes, (_, before, after) => groupsBetween(before, after)),
      this.watches.replace(),
    ];
    for (const notify of notifications) notify();
  }

  /** The number of distinct live queries, and of their readers. */
  get size(): { readonly queries: number; readonly readers: number } {
    return [this.documents.size, this.aggregates.size, ...this.watches.sizes].reduce((sum, { queries, readers }) => ({
      queries: sum.queries + queries,
      readers: sum.readers + readers,
    }));
  }
}

function keyOfQuery(definition: LiveQueryDefinition, spell: Spell): string {
  const { collection, filter, order, first, isCounted, visible, hidden = [], masks, most } = definition;
  const fields = order.map(({ path, direction, isMissingNull = false, isMissingZero = false }) => [
    path,
    direction,
    isMissingNull,
    isMissingZero,
  ]);
  const spelt = [spell(filter), spell(visible), spellMasks(masks, spell)];
  return JSON.stringify([collection, spelt, fields, first ?? null, isCounted ?? null, hidden, most ?? null]);
}

const keyOfAggregate = ({ collection, filter, grouping, masks, most }: LiveAggregateDefinition, spell: Spell): string =>
  JSON.stringify([collection, spell(filter), grouping, spellMasks(masks, spell), most ?? null]);
