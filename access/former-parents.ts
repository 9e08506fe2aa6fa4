/**
 * A past value must pass a rule twice: with today's parents, and with the parents as they were at the time. Otherwise
 * moving a parent to another team would show that team what its dependents contained before (H7).
 *
 * A parent is a document that a rule reads with `is`. Memberships are today's both times, so whoever joins a team can
 * read its past. If a parent's past values are unknown, the check decides against the reader.
 */
import { memoized } from '../common/memoized.ts';
import type { DocumentName } from '../replica/crdt/delta.ts';
import { isIdPath } from '../replica/query/filters/fields.ts';
import { compileFilter, type Filter } from '../replica/query/filters/filter.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { everything, isTestOfMembers, nothing, unsettled } from './judgement.ts';
import type { PastVerdicts } from './past-verdicts.ts';
import { isJoin, type Join, joinsOf, pathOfJoin, plainFilter, type RuleFilter, withoutJoins } from './rule-filter.ts';
import type { ChangeSide, PastJudge } from './seen-change.ts';
import { predicateOf } from './sight.ts';

/**
 * A document as it was on one side of a change.
 * @returns `unknown` if the tested fields may have changed since, and the site has not kept how
 */
export type FormerParents = (
  parent: DocumentName,
  side: ChangeSide,
  testedKeys: readonly string[],
) => StoredDocument | undefined | 'unknown';

export const judgeByParents =
  (today: PastVerdicts, parents: FormerParents): PastJudge =>
  (rule, document, side) => {
    if (!predicateOf(rule)(document, today)) return false;
    return !joinsOf(rule).some(canMove) || allowedThen(rule, document, today, parents, side);
  };

function allowedThen(
  rule: RuleFilter,
  judged: StoredDocument,
  today: PastVerdicts,
  parents: FormerParents,
  side: ChangeSide,
): boolean {
  const holds = (join: Join, id: string, isNegated: boolean): boolean => {
    if (!canMove(join)) return today.holds(join, id);
    const parent = parents({ collection: join.collection, id }, side, testedKeys(join.filter));
    if (parent === undefined) return false;
    // An unknown parent counts against the reader.
    if (parent === 'unknown') return isNegated;
    return allows(withMembersOf(today.target(join.collection, id) ?? parent, join.filter), parent, isNegated);
  };
  const testOf = (join: Join, isNegated: boolean): Filter => ({
    kind: 'passes',
    path: pathOfJoin(join),
    test: (id) => typeof id === 'string' && holds(join, id, isNegated),
  });
  const allows = (part: RuleFilter, document: StoredDocument, isNegated: boolean): boolean =>
    compileFilter(withoutJoins(today.ruleFor(document, part), testOf, isNegated))(document);
  return allows(rule, judged, false);
}

const canMove = (join: Join): boolean => join.kind === 'is' && testedKeys(join.filter).length > 0;

/** The fields that a rule tests in a document, except its id and its members. */
const testedKeys = memoized((rule: RuleFilter): readonly string[] => {
  if (isJoin(rule)) return rule.kind === 'is' ? [String(rule.path[0])] : [];
  if ('filters' in rule) return rule.filters.flatMap((part) => testedKeys(part));
  if (rule === unsettled || isTestOfMembers(rule)) return [];
  if ('filter' in rule) return testedKeys(rule.filter);
  return isIdPath(rule.path) ? [] : [String(rule.path[0])];
});

/** The rule with its tests of members decided by a document. */
function withMembersOf(document: StoredDocument, rule: RuleFilter): RuleFilter {
  if (isTestOfMembers(rule)) return compileFilter(plainFilter(rule))(document) ? everything : nothing;
  if ('filters' in rule) return { ...rule, filters: rule.filters.map((part) => withMembersOf(document, part)) };
  if (rule.kind === 'not' || rule.kind === 'certain') return { ...rule, filter: withMembersOf(document, rule.filter) };
  return rule;
}
