/**
 * Turns the conditions of rules into filters, once the claims are known. A comparison with a claim that the token
 * lacks, or that is no value of the field's kind, is neither true nor false, but unknown. `and`, `or` and `not` follow
 * Kleene's strong logic of three values (Introduction to Metamathematics, 1952), so a document passes only if the
 * condition holds for every possible value of the missing claims.
 */

import { claimAs, claimAt } from '../definitions/claims.ts';
import { fieldComparison } from '../definitions/field-comparison.ts';
import {
  ClaimReference,
  type Comparison,
  type Condition,
  hasClaims,
  type Operand,
  type RulePath,
  testsMembers,
} from '../definitions/rules.ts';
import { isIdPath } from '../replica/query/filters/fields.ts';
import type { Filter } from '../replica/query/filters/filter.ts';
import { unsettledPath } from '../replica/query/filters/merge-paths.ts';
import type { Path } from '../replica/values/keypath.ts';
import { isMember, keyOfMember } from '../replica/values/sets.ts';
import type { Value, ValueObject } from '../replica/values/value.ts';
import { pathsOf, type RuleFilter } from './rule-filter.ts';

export const everything: RuleFilter = { kind: 'and', filters: [] };
export const nothing: RuleFilter = { kind: 'or', filters: [] };
export const unsettled: Filter = { kind: 'eq', path: unsettledPath, value: true };

const withClaims = new WeakSet<RuleFilter>();
const testsOfMembers = new WeakSet<RuleFilter>();

/** Whether a comparison looks for the principal in a list of members. */
export const isTestOfMembers = (rule: RuleFilter): boolean => testsOfMembers.has(rule);

/** Whether a rule may be another one for a principal with other claims. */
export function namesClaim(rule: RuleFilter): boolean {
  if ('filters' in rule) return rule.filters.some(namesClaim);
  return 'filter' in rule ? namesClaim(rule.filter) : withClaims.has(rule);
}

/** The documents for which a condition is certainly true or, if `truth` is false, certainly false. */
export function certainly(truth: boolean, condition: Condition, claims: ValueObject): RuleFilter {
  switch (condition.kind) {
    case 'and':
    case 'or': {
      const filters = condition.conditions.map((member) => certainly(truth, member, claims));
      return truth === (condition.kind === 'and') ? allOf(filters) : anyOf(filters);
    }
    case 'not':
      return certainly(!truth, condition.condition, claims);
    case 'is': {
      const { path, collection } = condition;
      const holds: RuleFilter = truth
        ? despiteMerges(certainly(true, condition.condition, claims))
        : { kind: 'not', filter: despiteMerges(certainly(false, condition.condition, claims)) };
      const filter: RuleFilter = { kind: 'is', path, collection, filter: holds };
      return truth ? filter : { kind: 'not', filter };
    }
    case 'some': {
      const { collection, reference } = condition;
      const filter = truth
        ? despiteMerges(certainly(true, condition.condition, claims))
        : possibly(certainly(false, condition.condition, claims));
      const some: RuleFilter = { kind: 'some', collection, reference, filter, countsDoubtful: !truth };
      // Neither `some` nor `none` allows anything for an unsettled document: a remnant was removed, and with two
      // creators nothing shows whose memberships the referring documents are.
      return allOf([negation(unsettled), truth ? some : negation(some)]);
    }
    default: {
      const filter = filterOf(truth, condition, claims);
      if (filter === undefined) return nothing;
      const comparisons = 'filters' in filter ? filter.filters : [filter];
      if (testsMembers(condition)) for (const comparison of comparisons) testsOfMembers.add(comparison);
      if (hasClaims(condition.operand) || condition.path.some((key) => key instanceof ClaimReference))
        for (const comparison of comparisons) withClaims.add(comparison);
      return truth ? filter : { kind: 'not', filter };
    }
  }
}

/** The documents that may match, in a form that indexes serve. @param fails holds for those that certainly do not */
function possibly(fails: RuleFilter): RuleFilter {
  return allOf([anyOf([unsettled, negation(fails)]), negation(despiteMerges(fails))]);
}

/** Without a `not` above `and`, `or` or `not`: no index would serve it. */
export function negation(filter: RuleFilter): RuleFilter {
  if ('filters' in filter) return (filter.kind === 'and' ? anyOf : allOf)(filter.filters.map(negation));
  return filter.kind === 'not' ? filter.filter : { kind: 'not', filter };
}

/**
 * Wraps a filter so that it must also hold for a remnant and for each concurrent creator's version (R1, R2). A filter
 * on `_id` alone needs no wrapper, because no merge changes an `_id`.
 */
export const despiteMerges = (filter: RuleFilter): RuleFilter =>
  [...pathsOf(filter)].every(isIdPath) ? filter : { kind: 'certain', filter };

export function allOf(filters: readonly RuleFilter[]): RuleFilter {
  const others = filters.filter((filter) => filter !== everything);
  return others.includes(nothing) ? nothing : joined('and', others, everything);
}

export function anyOf(filters: readonly RuleFilter[]): RuleFilter {
  const others = filters.filter((filter) => filter !== nothing);
  return others.includes(everything) ? everything : joined('or', others, nothing);
}

function joined(kind: 'and' | 'or', filters: readonly RuleFilter[], none: RuleFilter): RuleFilter {
  const [only, ...others] = filters;
  if (only === undefined) return none;
  // Each principal keeps their rules, and a copy has no spare capacity.
  return others.length === 0 ? only : { kind, filters: [...filters] };
}

/** Undefined if the comparison is never certain to have that truth: a claim is missing or not of the field's kind. */
function filterOf(truth: boolean, comparison: Comparison, claims: ValueObject): RuleFilter | undefined {
  const { kind, operand, fieldKind, readClaim } = comparison;
  const path = pathOf(comparison.path, claims);
  const given = boundValue(operand, claims);
  if (path === undefined || given === undefined) return undefined;
  if (kind === 'exists') return { kind, path, value: given === true };
  const read = (value: Value) => (hasClaims(operand) ? readClaim(value) : value);
  if (kind === 'in') {
    if (!isList(given)) return undefined;
    // In a claim, null is a missing item. The other items still allow, but nothing is certain to be none of them.
    const items = given.map((item) => (item === null && !isList(operand) ? undefined : read(item)));
    const values = items.filter((item) => item !== undefined);
    return truth || values.length === items.length ? fieldComparison({ kind, path, values }, fieldKind) : undefined;
  }
  const value = read(given);
  if (kind === 'startsWith') return typeof value === 'string' ? { kind, path, value } : undefined;
  return value === undefined ? undefined : fieldComparison({ kind, path, value }, fieldKind);
}

const isList = <Item>(value: Item | readonly Item[]): value is readonly Item[] => Array.isArray(value);

/** The keypath with the values of its claims as keys; undefined if a claim is missing or cannot be a key. */
export function pathOf(keys: RulePath, claims: ValueObject): Path | undefined {
  const path: string[] = [];
  for (const key of keys) {
    const value = key instanceof ClaimReference ? keyOf(key, claims) : key;
    if (typeof value !== 'string') return undefined;
    path.push(value);
  }
  return path;
}

function keyOf({ path, memberKind }: ClaimReference, claims: ValueObject): Value | undefined {
  const value = claimAs({ kind: memberKind ?? 'id' }, claimAt(claims, path) ?? null);
  return memberKind !== undefined && isMember(value) ? keyOfMember(value) : value;
}

/** Undefined if a claim is missing. */
function boundValue(operand: Operand, claims: ValueObject): Value | undefined {
  const itemOf = (item: Value | ClaimReference) => (item instanceof ClaimReference ? claimAt(claims, item.path) : item);
  if (!isList(operand)) return itemOf(operand);
  const items = operand.map(itemOf);
  return items.every((item) => item !== undefined) ? items : undefined;
}
