/** The windows of a scope with `$each` and `first`, as far as they are the same for all users. */
import type { GuardedReplica } from '../../access/live/guarded-replica.ts';
import type { ReadFrom } from '../../access/rule-filter.ts';
import { both } from '../../access/sight.ts';
import { shortHash, textOf } from '../../access/text.ts';
import type { CollectionDefinition, Definitions } from '../../definitions/definitions.ts';
import type { Steps } from '../../replica/environment/turns.ts';
import { compileFilter, type Filter, type Predicate } from '../../replica/query/filters/filter.ts';
import { compilePrecedes, type OrderField, type Precedes } from '../../replica/query/filters/order.ts';
import { QueryIndex } from '../../replica/query/live/query-index.ts';
import type { Hold, StoredDocument } from '../../replica/query/stored-document.ts';
import type { TypedInput } from '../typed/filters.ts';
import { followedFilter } from '../typed/followed-filter.ts';
import type { RowEdit } from './unsent-rows.ts';
import type { Window } from './window-edits.ts';

/** What all windows of a scope have in common. */
interface WindowQuery {
  readonly definitions: Definitions;
  readonly definition: CollectionDefinition;
  /** The scope's filter without `$each`. */
  readonly where: TypedInput | undefined;
  /** What `where` asks for; undefined if that depends on other documents. */
  readonly rest: ReadFrom | undefined;
  readonly shape: Window;
}

export class WindowSet implements Window {
  readonly order: readonly OrderField[];
  readonly first: number;
  readonly precedes: Precedes;
  readonly query: WindowQuery;
  /** By the place of their value. */
  readonly windows: readonly ValueWindow[];
  #index: QueryIndex<ValueWindow> | undefined;

  /** @param conditions the filter of each value */
  constructor(query: WindowQuery, conditions: readonly Filter[]) {
    this.order = query.shape.order;
    this.first = query.shape.first;
    this.precedes = compilePrecedes(this.order);
    this.query = query;
    this.windows = conditions.map((condition, place) => new ValueWindow(this, place, condition));
  }

  /** The windows that either side of an edit may match. @param edit of a match of the scope */
  windowsOf({ id, was, is }: RowEdit): readonly ValueWindow[] {
    if (this.windows.length === 1) return this.windows;
    const collection = this.query.definition.name;
    if (this.#index === undefined) {
      this.#index = new QueryIndex();
      for (const window of this.windows) this.#index.add(window, collection, window.condition);
    }
    return [...this.#index.concerned([{ collection, id, before: was, after: is, evicted: false }]).keys()];
  }
}

/** The window of one value. */
export class ValueWindow {
  readonly set: WindowSet;
  readonly place: number;
  readonly condition: Filter;
  #isMatch: Predicate | undefined;
  #name: string | undefined;

  constructor(set: WindowSet, place: number, condition: Filter) {
    this.set = set;
    this.place = place;
    this.condition = condition;
  }

  /** The whole filter of the window, unless the scope's filter depends on other documents. */
  get filter(): Filter | undefined {
    const { rest } = this.set.query;
    return rest && both(this.condition, rest.filter);
  }

  /** Equal for windows that ask the same, also in different scopes. Undefined without a `filter`. */
  get name(): string | undefined {
    const { definition, rest, shape } = this.set.query;
    if (rest !== undefined) this.#name ??= shortHash(textOf([definition.name, this.filter, shape]));
    return this.#name;
  }

  /** @param document a match of the scope */
  isMatch(document: StoredDocument): boolean {
    this.#isMatch ??= compileFilter(this.condition);
    return this.#isMatch(document);
  }

  /** The first matches, as a user sees them now. */
  read(replica: GuardedReplica, count: number, hold: Hold): Steps<readonly StoredDocument[]> {
    const { condition } = this;
    const { definitions, definition, where, rest, shape } = this.set.query;
    return replica.read(function* (reader) {
      const { filter } = rest ?? (yield* followedFilter(definition, where, { definitions, reader }));
      const request = { collection: definition.name, filter: both(condition, filter), order: shape.order };
      const page = yield* reader.page({ ...request, first: count, hold });
      return page.documents;
    });
  }
}
