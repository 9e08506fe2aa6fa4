/** Makes the functions of a scalar of an app's resolver map. The server and the device both use this file. */
import type { GraphQLScalarTypeConfig } from 'graphql';
import { asError } from '../../common/as-error.ts';
import { refusal } from '../scalars.ts';
import { type Conversion, functionOf, inputNames, literalNames, outputNames } from './map-members.ts';

const asItIs: Conversion = (value) => value;

/** The functions under the names of both versions of graphql-js. Only 17 puts variables into a literal beforehand. */
export function scalarFunctions(given: unknown): Omit<GraphQLScalarTypeConfig<unknown, unknown>, 'name'> {
  const parseValue = parserOf(given, inputNames) ?? asItIs;
  const parseLiteral = parserOf(given, literalNames);
  const coerceInputLiteral = parserOf(given, ['coerceInputLiteral']);
  return {
    serialize: takingTimes(functionOf(given, outputNames) ?? asItIs),
    parseValue,
    ...(parseLiteral && { parseLiteral }),
    ...(coerceInputLiteral && { coerceInputLiteral, coerceInputValue: parseValue }),
  };
}

/** A scalar refuses a client's value by any error. The server would take a plain one for its own fault, and hide it. */
function parserOf(given: unknown, names: readonly string[]): Conversion | undefined {
  const parse = functionOf(given, names);
  if (parse === undefined) return undefined;
  return (...values) => {
    try {
      return parse(...values);
    } catch (error) {
      throw Object(error)[Symbol.toStringTag] === 'GraphQLError' ? error : refusal(asError(error).message);
    }
  };
}

const storedTime = /^\d{4}-\d\d-\d\d(?:T[\d:.]+Z)?$/;

/** Documents store times as texts, while database drivers give a `Date`. A scalar that fails at the text gets that. */
const takingTimes =
  (serialize: Conversion): Conversion =>
  (value) => {
    if (typeof value !== 'string' || !storedTime.test(value)) return serialize(value);
    return attempted(serialize, value) ?? serialize(new Date(value));
  };

function attempted(serialize: Conversion, text: string): unknown {
  try {
    const json = serialize(text);
    return Number.isNaN(json) ? undefined : json;
  } catch {
    return undefined;
  }
}
