/**
 * Rules as logical formulas in JSON, so that `tideline check` can prove that a new rule allows no more than the
 * deployed one. The proof does not order values: "less than 3" is not proved to imply "less than 5".
 */
import { nameOf } from '../definitions/check-conditions.ts';
import {
  type Comparison,
  type Condition,
  type Grantee,
  hasClaims,
  type Rule,
  type UpdateRule,
} from '../definitions/rules.ts';
import { inWords, testsInWords } from './rule-words.ts';
import { textOf } from './text.ts';

export type Formula = { readonly words?: string } & (
  | { readonly kind: 'and' | 'or'; readonly parts: readonly Formula[] }
  | { readonly kind: 'not'; readonly part: Formula }
  /** The part holds for another document, or for one side of an update. */
  | { readonly kind: 'at'; readonly place: string; readonly part: Formula }
  | { readonly kind: 'oneOf'; readonly field: string; readonly values: readonly string[] }
  /** Only a formula with the same words implies a fact. */
  | { readonly kind: 'fact'; readonly words: string }
);

export const and = (parts: readonly Formula[]): Formula => ({ kind: 'and', parts });
export const or = (parts: readonly Formula[]): Formula => ({ kind: 'or', parts });
const fact = (words: string): Formula => ({ kind: 'fact', words });

export const everybody = and([]);
export const nobody = or([]);
export const isSignedIn = fact('signed in');

/** Each role becomes an alternative of its own, so that a rule for two roles equals two rules. */
export function grantedTo(grantee: Grantee, conditions: readonly Formula[] = []): Formula {
  if (grantee.to === 'roles')
    return or(grantee.roles.map((role) => and([isSignedIn, fact(`role ${role}`), ...conditions])));
  return and(grantee.to === 'anyone' ? conditions : [isSignedIn, ...conditions]);
}

export const formulaOfRules = (rules: readonly (Rule | UpdateRule)[]): Formula =>
  or(rules.map((rule) => grantedTo(rule.grantee, [...mutationsOf(rule), ...conditionsOf(rule)])));

/** `through` compares the running mutation as if it were a field. No keypath is spelt like this. */
const runningMutation = '(mutation)';

const mutationsOf = ({ through }: Rule | UpdateRule): readonly Formula[] =>
  through ? [{ kind: 'oneOf', field: runningMutation, values: through }] : [];

/** Lists the mutations that the formula's `through` rules name, anywhere among its parts. */
export function mutationsIn(formula: Formula): readonly string[] {
  if ('parts' in formula) return [...new Set(formula.parts.flatMap(mutationsIn))];
  return formula.kind === 'oneOf' && formula.field === runningMutation ? formula.values : [];
}

/** What a formula allows to generated mutations, for which no `through` holds. */
export function withoutThrough(formula: Formula): Formula {
  if ('parts' in formula) return { ...formula, parts: formula.parts.map(withoutThrough) };
  return mutationsIn(formula).length > 0 ? nobody : formula;
}

function conditionsOf(rule: Rule | UpdateRule): readonly Formula[] {
  if ('where' in rule) return rule.where ? [formulaOf(rule.where)] : [];
  const sides = (['before', 'after'] as const).flatMap((place): readonly Formula[] => {
    const condition = rule[place];
    if (condition === undefined) return [];
    const words = rule.before === rule.after ? inWords(condition) : `${place}: ${inWords(condition)}`;
    return [{ kind: 'at', place, part: formulaOf(condition), words }];
  });
  const only = testsInWords({ ...rule, before: undefined, after: undefined });
  return [...sides, ...only.map(fact)];
}

export function formulaOf(condition: Condition): Formula {
  const words = inWords(condition);
  switch (condition.kind) {
    case 'and':
    case 'or':
      return { kind: condition.kind, parts: condition.conditions.map(formulaOf), words };
    case 'not':
      return { kind: 'not', part: formulaOf(condition.condition), words };
    case 'is':
    case 'some': {
      const reference = condition.kind === 'is' ? condition.path : condition.reference;
      const place = JSON.stringify([condition.kind, condition.collection, reference]);
      return { kind: 'at', place, part: formulaOf(condition.condition), words };
    }
    default: {
      const values = allowedValues(condition);
      return values ? { kind: 'oneOf', field: nameOf(condition.path), values, words } : fact(words);
    }
  }
}

function allowedValues({ kind, operand }: Comparison): readonly string[] | undefined {
  if (hasClaims(operand)) return undefined;
  if (kind === 'eq') return [textOf(operand)];
  return kind === 'in' && Array.isArray(operand) ? operand.map((value) => textOf(value)) : undefined;
}

/** True only if `wide` holds wherever `narrow` does. False may also mean that these steps find no proof. */
export function implies(narrow: Formula, wide: Formula): boolean {
  if (wide.kind === 'fact' && narrow.words === wide.words) return true;
  if (wide.kind === 'and') return wide.parts.every((part) => implies(narrow, part));
  if (wide.kind === 'or' && wide.parts.some((part) => implies(narrow, part))) return true;
  switch (narrow.kind) {
    case 'or':
      return narrow.parts.every((part) => implies(part, wide));
    case 'and':
      return narrow.parts.some((part) => implies(part, wide));
    case 'not':
      return wide.kind === 'not' && implies(wide.part, narrow.part);
    case 'at':
      return wide.kind === 'at' && wide.place === narrow.place && implies(narrow.part, wide.part);
    case 'oneOf': {
      if (wide.kind !== 'oneOf' || wide.field !== narrow.field) return false;
      const allowed = new Set(wide.values);
      return narrow.values.every((value) => allowed.has(value));
    }
    case 'fact':
      return false;
  }
}
