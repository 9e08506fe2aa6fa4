/** How the scalars of the API are parsed and serialised. */
import { GraphQLError, Kind, type ValueNode } from 'graphql';
import { withoutStack } from '../common/errors.ts';
import { documentLimits } from '../common/limits/documents.ts';
import { noZone } from '../definitions/kinds.ts';
import { decimalFrom } from '../replica/values/decimal.ts';
import { inForm } from '../replica/values/forms.ts';
import { keepsDigits, lostDigits } from '../replica/values/integer-digits.ts';
import { type LongNumber, numberFrom } from '../replica/values/long-number.ts';
import { dayFrom, instantFrom, lacksZone } from '../replica/values/times.ts';

export const refusal = (problem: string, nodes?: ValueNode): GraphQLError =>
  withoutStack(() => new GraphQLError(problem, { extensions: { code: 'BAD_USER_INPUT' }, ...(nodes && { nodes }) }));

/** @throws {GraphQLError} */
function refuse(problem: string, node?: ValueNode): never {
  throw refusal(problem, node);
}

type Variables = Readonly<Record<string, unknown>> | null | undefined;

/** The value of a literal, as it would be in a variable. Undefined for an absent variable. @throws {GraphQLError} */
export function jsonFromLiteral(node: ValueNode, variables: Variables, depth = 0): unknown {
  // One level past the limit passes here, so that the resolver can refuse it under the name of its argument.
  if (depth > documentLimits.documentDepth + 1)
    throw refusal(`JSON may be nested ${documentLimits.documentDepth} levels deep`, node);
  switch (node.kind) {
    case Kind.NULL:
      return null;
    case Kind.STRING:
    case Kind.BOOLEAN:
      return node.value;
    case Kind.INT:
      return integerOf(node.value, node);
    case Kind.FLOAT:
      return numberOf(node.value, node);
    case Kind.LIST:
      return node.values.map((item) => jsonFromLiteral(item, variables, depth + 1) ?? null);
    case Kind.OBJECT: {
      const object: Record<string, unknown> = Object.create(null);
      for (const { name, value } of node.fields) {
        const member = jsonFromLiteral(value, variables, depth + 1);
        if (member !== undefined) object[name.value] = member;
      }
      return object;
    }
    case Kind.VARIABLE:
      return variables?.[node.name.value];
    case Kind.ENUM:
      throw refusal(`${node.value} is not a JSON value: write it in quotes`, node);
  }
}

function integerOf(digits: string, node: ValueNode): number | LongNumber {
  if (!keepsDigits(digits)) throw refusal(`${lostDigits(digits)}, in a variable`, node);
  return numberOf(digits, node);
}

function numberOf(digits: string, node: ValueNode): number | LongNumber {
  if (!Number.isFinite(Number(digits))) throw refusal('a number must be within the range of a double', node);
  return numberFrom(digits);
}

/** GraphQL handles a null before it calls a scalar. */
function notNull(value: unknown): NonNullable<unknown> {
  if (value === null || value === undefined) throw refusal('a value is missing');
  return value;
}

/** A variable as text; empty if it has none. Clients send a large bigint in the tagged form of the scalar JSON. */
function textOf(value: unknown): string {
  if (typeof value === 'string' || typeof value === 'number') return String(value);
  if (typeof value !== 'object' || value === null || Object.keys(value).length !== 1) return '';
  const digits: unknown = Reflect.get(value, '$int64') ?? Reflect.get(value, '$uint64');
  return typeof digits === 'string' && /^-?[0-9]+$/.test(digits) ? digits : '';
}

/**
 * The functions of a scalar whose values are read as those of fields are. Numbers are read by their digits.
 * @param read returns undefined for a text that is no such value
 */
function readBy<Value>(read: (text: string) => Value | undefined, problemOf: (text: string) => string) {
  const readOrRefuse = (text: string, node?: ValueNode): Value => read(text) ?? refuse(problemOf(text), node);
  return {
    parseValue: (value: unknown) => readOrRefuse(textOf(value)),
    parseLiteral: (node: ValueNode) =>
      readOrRefuse(
        node.kind === Kind.STRING || node.kind === Kind.INT || node.kind === Kind.FLOAT ? node.value : '',
        node,
      ),
  };
}

/** The digits of an integer. Resolvers refuse one that is too large, as they know the names of the arguments. */
function digitsOf(text: string): string | undefined {
  const integer = inForm('integer', text);
  return integer === undefined ? /^-?[0-9]+$/.exec(text)?.[0] : String(integer);
}

const integerAs = <Json>(jsonOf: (digits: string) => Json) =>
  readBy(
    (text) => {
      const digits = digitsOf(text);
      return digits === undefined ? undefined : jsonOf(digits);
    },
    () => 'must be an integer',
  );

export const scalars = {
  JSON: {
    // Resolvers check the values of variables, as they know the names of the arguments.
    parseValue: notNull,
    parseLiteral: (node: ValueNode, variables?: Variables) => notNull(jsonFromLiteral(node, variables)),
    serialize: (value: unknown) => value,
  },
  DateTime: {
    ...readBy(instantFrom, (text) => (lacksZone(text) ? noZone : 'must be a string such as "2026-02-28T12:00:00Z"')),
    serialize: (time: unknown) => (typeof time === 'string' ? time : new Date(Number(time)).toISOString()),
  },
  Date: {
    ...readBy(dayFrom, () => 'must be a string such as "2026-02-28"'),
    serialize: (day: unknown) => (day instanceof Date ? day.toISOString().slice(0, 10) : day),
  },
  Decimal: {
    ...readBy(decimalFrom, () => 'must be a decimal number, such as "12.50"'),
    serialize: (decimal: unknown) => (typeof decimal === 'number' ? (decimalFrom(String(decimal)) ?? null) : decimal),
  },
  Int64: {
    ...integerAs(($int64) => ({ $int64 })),
    serialize: String,
  },
  UInt64: {
    ...integerAs(($uint64) => ({ $uint64 })),
    serialize: String,
  },
  CausalToken: {
    parseValue: (value: unknown) => {
      if (typeof value === 'string') return value;
      throw refusal('a causality token must be a string from a response');
    },
    parseLiteral: (node: ValueNode) => {
      if (node.kind === Kind.STRING) return node.value;
      throw refusal('a causality token must be a string from a response', node);
    },
    serialize: (token: unknown) => token,
  },
};
