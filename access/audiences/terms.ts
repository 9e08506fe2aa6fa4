/**
 * Splits a rule into a form that many users share, and the parts that contain each user's claims. The form is evaluated
 * once for a document, and only the parts are evaluated for each user.
 */
import { compileFilter, type Predicate } from '../../replica/query/filters/filter.ts';
import { namesClaim } from '../judgement.ts';
import { isJoin, isPlain, type Join, type RuleFilter, type Some } from '../rule-filter.ts';

/** A `place` is an index into the parts of each principal. */
export type Term =
  | { readonly kind: 'and' | 'or'; readonly terms: readonly Term[] }
  | { readonly kind: 'not'; readonly term: Term }
  | { readonly kind: 'certain'; readonly term: Term; readonly place: number }
  | { readonly kind: 'common'; readonly holds: Predicate; readonly filter: RuleFilter }
  | { readonly kind: 'claim'; readonly place: number }
  | JoinTerm;

export interface JoinTerm {
  readonly kind: 'join';
  readonly place: number;
  /** Has its filter only if that names no claim. */
  readonly join: Join;
  readonly isPersonal: boolean;
  /** Undefined for a grant. */
  readonly behind: Term | undefined;
}

/** Whether a join finds the principal's own documents, such as memberships, without a further join. */
export const isGrant = (rule: RuleFilter): rule is Some =>
  rule.kind === 'some' && isPlain(rule.filter) && namesClaim(rule.filter);

const leftOut: RuleFilter = { kind: 'or', filters: [] };

/** Terms with equal JSON are interchangeable. @param parts receives the principal's parts */
export function termOf(rule: RuleFilter, parts: RuleFilter[]): Term {
  const own = () => parts.push(rule) - 1;
  if (isJoin(rule)) {
    const isPersonal = namesClaim(rule);
    const join = isPersonal ? { ...rule, filter: leftOut } : rule;
    const behind = isGrant(rule) ? undefined : termOf((rule as Join).filter, parts);
    return { kind: 'join', place: own(), join, isPersonal, behind };
  }
  if (isPlain(rule))
    return namesClaim(rule)
      ? { kind: 'claim', place: own() }
      : { kind: 'common', holds: compileFilter(rule), filter: rule };
  if ('filters' in rule) return { kind: rule.kind, terms: rule.filters.map((member) => termOf(member, parts)) };
  const term = termOf(rule.filter, parts);
  return rule.kind === 'not' ? { kind: 'not', term } : { kind: 'certain', term, place: own() };
}

/** The joins of a term, without those behind them. */
export function joinsIn(term: Term): readonly JoinTerm[] {
  if (term.kind === 'join') return [term];
  if ('terms' in term) return term.terms.flatMap(joinsIn);
  return 'term' in term ? joinsIn(term.term) : [];
}
