/** Rules in words, for the operator: `one of workspace.memberships with user = claim('sub')`. */
import { nameOf } from '../definitions/check-conditions.ts';
import {
  type AllowedOperations,
  ClaimReference,
  type Comparison,
  type Condition,
  type Grantee,
  type Operand,
  type Rule,
  type UpdateRule,
} from '../definitions/rules.ts';
import { jsonFromValue } from '../replica/values/json.ts';
import type { Value } from '../replica/values/value.ts';

export function usersInWords(grantee: Grantee): string {
  if (grantee.to === 'roles') return `role ${grantee.roles.join(' or ')}`;
  return grantee.to === 'anyone' ? 'anyone' : 'signed in';
}

/** What a rule asks beyond its users. All of it must hold. */
export const conditionsInWords = (rule: Rule | UpdateRule): readonly string[] => [
  ...(rule.through ? [`through ${rule.through.join(' or ')}`] : []),
  ...testsInWords(rule),
];

/** What a rule asks of the document and of the operations. */
export function testsInWords(rule: Rule | UpdateRule): readonly string[] {
  if ('where' in rule) return rule.where ? [inWords(rule.where)] : [];
  const { before, after, only } = rule;
  const sides =
    before === after
      ? [before && inWords(before)]
      : [before && `before: ${inWords(before)}`, after && `after: ${inWords(after)}`];
  return [...sides, only && onlyInWords(only)].filter((words) => words !== undefined);
}

function onlyInWords({ set, remove, increment, setAttachment }: AllowedOperations): string {
  const allowed = Object.entries({ set, remove, increment, setAttachment }).flatMap(([operation, paths]) =>
    paths.length === 0 ? [] : `${operation} ${paths.map(nameOf).join(', ')}`,
  );
  return `only ${allowed.join(' and ') || 'nothing'}`;
}

/** @param above the references that lead to the tested document, each with a dot */
export function inWords(condition: Condition, above = ''): string {
  switch (condition.kind) {
    case 'and':
    case 'or': {
      const { conditions, kind } = condition;
      const enclosed = (member: Condition) =>
        conditions.length > 1 && isCompound(member) ? `(${inWords(member, above)})` : inWords(member, above);
      return conditions.map(enclosed).join(` ${kind} `);
    }
    case 'not': {
      const negated = condition.condition;
      if (negated.kind === 'some') return `none of ${above}${negated.name}${withWords(negated.condition)}`;
      return `not (${inWords(negated, above)})`;
    }
    case 'is': {
      const name = `${above}${nameOf(condition.path)}`;
      return inWords(condition.condition, `${name}.`) || `an existing ${name}`;
    }
    case 'some':
      return `one of ${above}${condition.name}${withWords(condition.condition)}`;
    default:
      return comparisonInWords(condition, above);
  }
}

function withWords(condition: Condition): string {
  const words = inWords(condition);
  return words === '' ? '' : ` with ${words}`;
}

/** Whether its words would run into those of its neighbours. */
function isCompound(condition: Condition): boolean {
  if ('conditions' in condition) return condition.conditions.length > 1 || condition.conditions.some(isCompound);
  if (condition.kind === 'some') return inWords(condition.condition) !== '';
  if (condition.kind === 'not') return condition.condition.kind === 'some' && isCompound(condition.condition);
  return condition.kind === 'is' && isCompound(condition.condition);
}

const signs = {
  eq: '=',
  ne: '!=',
  gt: '>',
  gte: '>=',
  lt: '<',
  lte: '<=',
  in: 'in',
  contains: 'containing',
  startsWith: 'starting with',
};

function comparisonInWords({ kind, path, operand }: Comparison, above: string): string {
  const name = `${above}${nameOf(path)}`;
  if (kind === 'exists') return `${operand === true ? 'a' : 'no'} value in ${name}`;
  return `${name} ${signs[kind]} ${operandInWords(operand)}`;
}

const isList = (operand: Operand): operand is readonly (Value | ClaimReference)[] => Array.isArray(operand);

function operandInWords(operand: Operand): string {
  if (operand instanceof ClaimReference) return nameOf([operand]);
  if (isList(operand)) return `[${operand.map(operandInWords).join(', ')}]`;
  if (typeof operand === 'string') return `'${operand}'`;
  return typeof operand === 'bigint' ? String(operand) : JSON.stringify(jsonFromValue(operand));
}
