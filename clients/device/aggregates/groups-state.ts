/** The events of a subscription to an aggregate. */
import type { Group } from '../../../replica/query/aggregates/grouping.ts';
import { canonicalJson } from '../../../replica/values/canonical-json.ts';
import { jsonFromValue } from '../../../replica/values/json.ts';
import { equalValues } from '../../../replica/values/value.ts';
import type { AggregateQuery } from '../../../resolvers/groups.ts';
import { typedGroups } from '../../../resolvers/typed/aggregates.ts';
import { type LiveEvent, LiveState } from '../events.ts';

export class GroupsState extends LiveState {
  /** By the text of their keys. */
  readonly #groups: ReadonlyMap<string, Group>;
  readonly #query: AggregateQuery;

  constructor(groups: readonly Group[], query: AggregateQuery) {
    super();
    this.#groups = new Map(groups.map((group) => [canonicalJson(jsonFromValue(group.key)), group]));
    this.#query = query;
  }

  everything(): LiveEvent {
    return this.#event(true, [...this.#groups.values()], []);
  }

  since(former: LiveState | undefined, showsOther: () => boolean): LiveEvent | undefined {
    if (!(former instanceof GroupsState)) return this.everything();
    // As at the server, a change of a document in a key counts for all groups.
    const hasOtherKeys = showsOther();
    const changed = [...this.#groups].flatMap(([name, group]) => {
      const was = former.#groups.get(name);
      return !hasOtherKeys && was?.count === group.count && equalValues(was.values, group.values) ? [] : group;
    });
    const removed = [...former.#groups].flatMap(([name, group]) => (this.#groups.has(name) ? [] : group));
    return changed.length + removed.length === 0 ? undefined : this.#event(false, changed, removed);
  }

  #event(initial: boolean, changed: readonly Group[], removed: readonly Group[]): LiveEvent {
    const typed = (groups: readonly Group[]) => typedGroups(groups, this.#query.definition);
    const groups = [...this.#groups.values()].slice(0, this.#query.first);
    return { initial, groups: typed(groups), changed: typed(changed), removed: typed(removed) };
  }
}
