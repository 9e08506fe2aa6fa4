/**
 * A page of the documents that refer to one other needs only that id of a rule's list. With the whole list, each
 * project in `projects { nodes { tasks { totalCount } } }` would cost as much as all that the reader sees.
 */
import { memoized } from '../common/memoized.ts';
import type { Steps } from '../replica/environment/turns.ts';
import type { Filter } from '../replica/query/filters/filter.ts';
import { unsettledPath } from '../replica/query/filters/merge-paths.ts';
import type { DocumentReader } from '../replica/query/indexes/document-reader.ts';
import { costOfMatching, matching } from '../replica/query/indexes/query-plan.ts';
import type { Value } from '../replica/values/value.ts';
import type { ReadFrom } from './joined-live.ts';

/** Shorter lists cost less than the look for unsettled documents. */
const longList = 8;
const unsettled: Filter = { kind: 'eq', path: unsettledPath, value: true };
/** All pages of an operation have the same lists. */
const setOf = memoized((values: readonly Value[]) => new Set(values));

/** A filter that holds for the same matches of the query as the rule does. @param rule with its lists of ids */
export function* narrowedRule(reader: DocumentReader, { collection, filter }: ReadFrom, rule: Filter): Steps<Filter> {
  const equalities = equalitiesOf(filter);
  const narrowed = withOnly(new Map(equalities.map(({ path, value }) => [JSON.stringify(path), value])), rule);
  if (narrowed === rule) return rule;
  // R2. The rule also judges the reference of a second creator, which may be another one.
  const doubtful: Filter = { kind: 'and', filters: [unsettled, ...equalities] };
  if (costOfMatching(reader, collection, doubtful).documents === 0) return narrowed;
  for (const documents of matching(reader, collection, doubtful)) {
    if (documents.length > 0) return rule;
    yield;
  }
  return narrowed;
}

function equalitiesOf(filter: Filter | undefined): readonly Extract<Filter, { readonly value: unknown }>[] {
  if (filter?.kind === 'and') return filter.filters.flatMap(equalitiesOf);
  return filter?.kind === 'eq' && typeof filter.value === 'string' ? [filter] : [];
}

/** The same object if no list gets shorter. @param ids by keypath as JSON */
function withOnly(ids: ReadonlyMap<string, Value>, rule: Filter): Filter {
  if ('filter' in rule) {
    const filter = withOnly(ids, rule.filter);
    return filter === rule.filter ? rule : { ...rule, filter };
  }
  if ('filters' in rule) {
    const filters = rule.filters.map((member) => withOnly(ids, member));
    return filters.every((member, place) => member === rule.filters[place]) ? rule : { ...rule, filters };
  }
  const id = ids.get(JSON.stringify(rule.path));
  if (rule.kind !== 'in' || id === undefined || rule.values.length <= longList) return rule;
  return { ...rule, values: setOf(rule.values).has(id) ? [id] : [] };
}
