/** Adds the scalars of the API to the schema, with their parsing and serialisation. */
import { GraphQLError, Kind, type ValueNode } from 'graphql';
import { withoutStack } from '../../common/errors.ts';
import { limits } from '../../common/limits.ts';
import { noZone } from '../../definitions/kinds.ts';
import { decimalFrom } from '../../replica/values/decimal.ts';
import { inForm } from '../../replica/values/forms.ts';
import { keepsDigits, lostDigits } from '../../replica/values/json-text.ts';
import { type LongNumber, numberFrom } from '../../replica/values/long-number.ts';
import { dayFrom, instantFrom, lacksZone } from '../../replica/values/times.ts';
import { UploadedFile } from '../../uploads/records/attachments.ts';
import type { Builder } from '../builder/builder.ts';

const refusal = (problem: string, nodes?: ValueNode): GraphQLError =>
  withoutStack(() => new GraphQLError(problem, { extensions: { code: 'BAD_USER_INPUT' }, ...(nodes && { nodes }) }));

/** @throws {GraphQLError} */
function refuse(problem: string, node?: ValueNode): never {
  throw refusal(problem, node);
}

type Variables = Readonly<Record<string, unknown>> | null | undefined;

/** The value of a literal, as it would be in a variable. Undefined for an absent variable. @throws {GraphQLError} */
export function jsonFromLiteral(node: ValueNode, variables: Variables, depth = 0): unknown {
  // One level past the limit passes here, so that the resolver can refuse it under the name of its argument.
  if (depth > limits.documentDepth + 1) throw refusal(`JSON may be nested ${limits.documentDepth} levels deep`, node);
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

/**
 * The functions of a scalar whose values are read as those of fields are. Numbers are read by their digits.
 * @param read returns undefined for a text that is no such value
 */
function readBy<Value>(read: (text: string) => Value | undefined, problemOf: (text: string) => string) {
  const readOrRefuse = (text: string, node?: ValueNode): Value => read(text) ?? refuse(problemOf(text), node);
  return {
    parseValue: (value: unknown) =>
      readOrRefuse(typeof value === 'string' || typeof value === 'number' ? String(value) : ''),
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

export function addScalars(builder: Builder): void {
  builder.scalarType('JSON', {
    description:
      'Any JSON value. An integer outside +-(2^53-1) is written {"$int64": "…"} or {"$uint64": "…"}, an attachment {"$attachment": "its id"}, in and out; other objects whose only key begins with $ are refused.',
    extensions: { longNumbers: 'marked' },
    // Resolvers check the values of variables, as they know the names of the arguments.
    parseValue: notNull,
    parseLiteral: (node, variables) => notNull(jsonFromLiteral(node, variables)),
    serialize: (value) => value,
  });

  builder.scalarType('DateTime', {
    description: 'An instant, RFC 3339, UTC, milliseconds.',
    ...readBy(instantFrom, (text) => (lacksZone(text) ? noZone : 'must be a string such as "2026-02-28T12:00:00Z"')),
    serialize: (time) => (typeof time === 'string' ? time : new Date(time).toISOString()),
  });

  builder.scalarType('Date', {
    description: 'A day of the calendar, without a time: `2026-02-28`.',
    ...readBy(dayFrom, () => 'must be a string such as "2026-02-28"'),
    serialize: (text) => text,
  });

  builder.scalarType('Decimal', {
    description: 'A decimal number of any precision, as a string: `12.50`. Arguments may also be numbers.',
    extensions: { longNumbers: 'digits' },
    ...readBy(decimalFrom, () => 'must be a decimal number, such as "12.50"'),
    serialize: (text) => text,
  });

  builder.scalarType('Int64', {
    description: 'An integer of 64 bits. It is a string in answers; arguments may be strings or numbers.',
    extensions: { longNumbers: 'digits' },
    ...integerAs(($int64) => ({ $int64 })),
    serialize: String,
  });

  builder.scalarType('UInt64', {
    description: 'An integer from 0 to 2^64 - 1. It is a string in answers; arguments may be strings or numbers.',
    extensions: { longNumbers: 'digits' },
    ...integerAs(($uint64) => ({ $uint64 })),
    serialize: String,
  });

  builder.scalarType('File', {
    description: 'A file of a GraphQL multipart request (multipart/form-data with operations and map).',
    parseValue: (value) => {
      if (value instanceof UploadedFile) return value;
      throw refusal('a file must be sent as a part of a multipart/form-data request, with operations and map');
    },
    parseLiteral: (node) => {
      throw refusal('a file must be sent as a part of a multipart/form-data request, and passed by a variable', node);
    },
    serialize: () => {
      throw refusal('a file can only be sent, not returned');
    },
  });

  builder.scalarType('CausalToken', {
    description:
      "Opaque: what an answer shows (log, position, mark, and what is journaled). Whoever reads after a token sees all that the token's holder saw.",
    parseValue: (value) => {
      if (typeof value === 'string') return value;
      throw refusal('a causality token must be a string from a response');
    },
    parseLiteral: (node) => {
      if (node.kind === Kind.STRING) return node.value;
      throw refusal('a causality token must be a string from a response', node);
    },
    serialize: (token) => token,
  });
}
