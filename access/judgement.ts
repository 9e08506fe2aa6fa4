/**
 * Turns the conditions of rules into filters, once the claims are known. A comparison with a claim that the token lacks
 * is neither true nor false, but unknown. `and`, `or` and `not` follow Kleene's strong logic of three values
 * (Introduction to Metamathematics, 1952), so a document passes only if the condition holds for every possible value of
 * the missing claims.
 */
import { claimAt } from '../definitions/claims.ts';
import { fieldComparison } from '../definitions/field-comparison.ts';
import { ClaimReference, type Comparison, type Condition, type Operand, type RulePath } from '../definitions/rules.ts';
import type { Path } from '../replica/values/keypath.ts';
import type { Value, ValueObject } from '../replica/values/value.ts';
import type { RuleFilter } from './rule-filter.ts';

export const everything: RuleFilter = { kind: 'and', filters: [] };
export const nothing: RuleFilter = { kind: 'or', filters: [] };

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
      const path = pathOf(condition.path, claims);
      if (path === undefined) return nothing;
      const holds: RuleFilter = truth
        ? certainly(true, condition.condition, claims)
        : { kind: 'not', filter: certainly(false, condition.condition, claims) };
      const filter: RuleFilter = { kind: 'is', path, collection: condition.collection, filter: holds };
      return truth ? filter : { kind: 'not', filter };
    }
    default: {
      const filter = filterOf(condition, claims);
      if (filter === undefined) return nothing;
      return truth ? filter : { kind: 'not', filter };
    }
  }
}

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
  return others.length === 0 ? only : { kind, filters };
}

/** Undefined if a claim is missing, or has a type that the comparison does not accept. */
function filterOf({ kind, path: keys, operand, fieldKind }: Comparison, claims: ValueObject): RuleFilter | undefined {
  const path = pathOf(keys, claims);
  const value = boundValue(operand, claims);
  if (path === undefined || value === undefined) return undefined;
  switch (kind) {
    case 'exists':
      return typeof value === 'boolean' ? { kind, path, value } : undefined;
    case 'startsWith':
      return typeof value === 'string' ? { kind, path, value } : undefined;
    case 'in':
      return isList(value) ? fieldComparison({ kind, path, values: value }, fieldKind) : undefined;
    default:
      return fieldComparison({ kind, path, value }, fieldKind);
  }
}

const isList = <Item>(value: Item | readonly Item[]): value is readonly Item[] => Array.isArray(value);

/** The keypath with the values of its claims as keys; undefined if a claim is missing or cannot be a key. */
export function pathOf(keys: RulePath, claims: ValueObject): Path | undefined {
  const path: string[] = [];
  for (const key of keys) {
    const value = key instanceof ClaimReference ? claimAt(claims, key.path) : key;
    // Some issuers use numbers as ids, but the keys of a document are strings.
    if (typeof value !== 'string' && !Number.isSafeInteger(value)) return undefined;
    path.push(String(value));
  }
  return path;
}

/** Undefined if a claim is missing. */
function boundValue(operand: Operand, claims: ValueObject): Value | undefined {
  const itemOf = (item: Value | ClaimReference) => (item instanceof ClaimReference ? claimAt(claims, item.path) : item);
  if (!isList(operand)) return itemOf(operand);
  const items = operand.map(itemOf);
  return items.every((item) => item !== undefined) ? items : undefined;
}
