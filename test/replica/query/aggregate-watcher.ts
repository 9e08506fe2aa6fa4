/** A client of a live aggregate, compared with a fresh evaluation after every turn. */
import type { DocumentReader } from '../../../replica/query/indexes/document-reader.ts';
import {
  type GroupsChange,
  groupsIn,
  type LiveAggregateDefinition,
} from '../../../replica/query/live/live-aggregate.ts';
import type { LiveQueries } from '../../../replica/query/live/live-queries.ts';
import { asClientOfGroups, groupsOf, spelt } from './groups.ts';
import { freshly } from './queries.ts';

export class AggregateWatcher {
  readonly #reader: DocumentReader;
  readonly #definition: LiveAggregateDefinition;
  readonly #live: { close(): void };
  readonly #received: GroupsChange[] = [];
  #shown: readonly string[];

  /** @param reader the durable state that `live` follows */
  constructor(live: LiveQueries, reader: DocumentReader, definition: LiveAggregateDefinition) {
    this.#reader = reader;
    this.#definition = definition;
    const opened = live.aggregates.open(definition, (change) => this.#received.push(change));
    this.#live = opened;
    this.#shown = spelt(groupsIn(opened.result));
    this.check();
  }

  /** Call it after each turn. */
  check(): void {
    const [change, ...others] = this.#received.splice(0);
    if (others.length > 0) throw new Error('more than one event in one turn');
    if (change !== undefined) {
      this.#shown = spelt(groupsIn(change.after));
      const client = asClientOfGroups(spelt(groupsIn(change.before)), change);
      if ([...client].sort().join() !== [...this.#shown].sort().join()) throw new Error('a change lists other groups');
    }
    const { collection, filter, grouping } = this.#definition;
    const wanted = spelt(groupsOf(freshly([...this.#reader.all(collection)], filter, []), grouping));
    if (wanted.join() !== this.#shown.join()) throw new Error(`${this.#shown.join()} instead of ${wanted.join()}`);
  }

  close(): void {
    this.#live.close();
  }
}
