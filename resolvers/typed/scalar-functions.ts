/** Makes the functions of a scalar of an app's resolver map. The server and the device both use this file. */
import type { GraphQLScalarTypeConfig } from 'graphql';
import { type Conversion, functionOf, inputNames, literalNames, outputNames } from './map-members.ts';

const asItIs: Conversion = (value) => value;

/** The functions under the names of both versions of graphql-js. Only 17 puts variables into a literal beforehand. */
export function scalarFunctions(given: unknown): Omit<GraphQLScalarTypeConfig<unknown, unknown>, 'name'> {
  const parseValue = functionOf(given, inputNames) ?? asItIs;
  const parseLiteral = functionOf(given, literalNames);
  const coerceInputLiteral = functionOf(given, ['coerceInputLiteral']);
  return {
    serialize: takingTimes(functionOf(given, outputNames) ?? asItIs),
    parseValue,
    ...(parseLiteral && { parseLiteral }),
    ...(coerceInputLiteral && { coerceInputLiteral, coerceInputValue: parseValue }),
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
