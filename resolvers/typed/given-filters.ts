/** A filter that a resolver writes may have what GraphQL never gives: `undefined`, a `Date` or a `URL`. */
import { BadUserInputError } from '../../common/errors.ts';
import { isRecord } from '../../common/is-record.ts';
import type { FieldDefinition, FieldDefinitions } from '../../definitions/definitions.ts';
import { keyNamed } from '../../definitions/names.ts';
import { isSameJson } from '../../definitions/renames.ts';
import { fieldAt, hasItems, referenceIn } from '../../definitions/values.ts';
import { plainValue } from './plain-values.ts';

type Conditions = Readonly<Record<string, unknown>>;

/** These hold a filter of other documents, or no operand. */
const withoutOperand: readonly string[] = ['is', 'some', 'none', 'mode'];

/**
 * The conditions on fields without those that are undefined, and with plain operands.
 * @throws {BadUserInputError}
 */
export function plainConditions(fields: FieldDefinitions, given: Conditions, argument: string): Conditions {
  const plain: Record<string, unknown> = Object.create(null);
  for (const [name, member] of Object.entries(given)) {
    const key = keyNamed(fields, name);
    const field = fieldAt(fields, key);
    const condition = isRecord(member) ? plainCondition(field, member, `${argument}.${name}`) : member;
    if (condition === undefined) continue;
    const others = referenceIn(field) ? Object.keys(plain).filter((other) => keyNamed(fields, other) === key) : [];
    const rival = others.find((other) => disagree(plain[other], condition));
    if (rival !== undefined) throw twoValues(`${argument}.${name}`, rival);
    plain[name] = condition;
  }
  return plain;
}

export const twoValues = (argument: string, other: string) =>
  new BadUserInputError(argument, `is the same field as ${other}, but has another value: give one of the two`);

const disagree = (one: unknown, other: unknown): boolean =>
  isRecord(one) &&
  isRecord(other) &&
  ['eq', 'in', 'contains'].some((kind) => kind in one && kind in other && !isSameJson(one[kind], other[kind]));

/** Undefined for a map all of whose conditions are undefined. */
function plainCondition(field: FieldDefinition | undefined, given: Conditions, argument: string): unknown {
  if (field?.kind === 'map') {
    const plain = plainConditions(field.fields, given, argument);
    return Object.keys(plain).length === 0 && Object.keys(given).length > 0 ? undefined : plain;
  }
  const compared = hasItems(field) || field?.kind === 'mapOf' ? field.of : field;
  const operands = Object.entries(given).flatMap(([kind, operand]) => {
    if (withoutOperand.includes(kind)) return operand === undefined ? [] : [[kind, operand]];
    const place = `${argument}.${kind}`;
    if (operand === undefined) throw undefinedOperand(place, kind);
    const isList = Array.isArray(operand) && compared !== undefined;
    return [[kind, plainValue(isList ? { kind: 'list', of: compared } : compared, operand, place)]];
  });
  return Object.fromEntries(operands);
}

/** To skip it would widen the filter: `{ owner: { eq: subject } }` would find everybody's documents for a visitor. */
const undefinedOperand = (argument: string, kind: string) =>
  new BadUserInputError(
    argument,
    `is undefined: to leave the condition out, write value === undefined ? undefined : { ${kind}: value }`,
  );

/** Whether a member of `and` is undefined, or has nothing but undefined conditions. */
export const isLeftOut = (member: unknown): boolean =>
  member === undefined ||
  (isRecord(member) && Object.keys(member).length > 0 && Object.values(member).every((one) => one === undefined));
