/**
 * If a query's filter gives the ids in a reference, the rule needs evaluating only for these ids. So the rule for
 * `issue.comments` is decided once, at the issue, and the query is then planned as if there were no rule.
 */
import type { Filter } from '../replica/query/filters/filter.ts';
import type { Path } from '../replica/values/keypath.ts';
import { allOf, anyOf, everything, negation, nothing } from './judgement.ts';
import { isJoin, type Join, pathOfJoin, type RuleFilter } from './rule-filter.ts';

/** Each match of the filter has one of these ids at the path; undefined if the filter names none. */
export function namedIds(filter: Filter | undefined, path: Path): readonly string[] | undefined {
  if (filter?.kind === 'and') {
    const lists = filter.filters.map((member) => namedIds(member, path)).filter((ids) => ids !== undefined);
    return lists.sort((one, other) => one.length - other.length)[0];
  }
  if (filter?.kind !== 'eq' && filter?.kind !== 'in') return undefined;
  if (filter.path.length !== path.length || filter.path.some((key, depth) => key !== path[depth])) return undefined;
  const values = filter.kind === 'in' ? filter.values : [filter.value];
  return values.every((value) => typeof value === 'string') ? values : undefined;
}

/**
 * The rule for settled documents that have one of the named ids.
 * @param decided for some joins, the verdict on each of these ids
 */
export function withNamedIds(rule: RuleFilter, decided: ReadonlyMap<Join, ReadonlyMap<string, boolean>>): RuleFilter {
  if (isJoin(rule)) {
    const verdicts = decided.get(rule);
    if (verdicts === undefined) return rule;
    const values = [...verdicts.keys()].filter((id) => verdicts.get(id));
    if (values.length === 0) return nothing;
    return values.length === verdicts.size ? everything : { kind: 'in', path: pathOfJoin(rule), values };
  }
  if ('filters' in rule)
    return (rule.kind === 'and' ? allOf : anyOf)(rule.filters.map((member) => withNamedIds(member, decided)));
  if (!('filter' in rule)) return rule;
  const filter = withNamedIds(rule.filter, decided);
  return rule.kind === 'not' ? negation(filter) : filter;
}
