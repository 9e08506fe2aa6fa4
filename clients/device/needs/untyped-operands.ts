/** Encodes a resolver's filter as JSON for a scope. Only the planning of `autoSync` uses this file. */
import { coerceInputValue, type GraphQLInputType, getNamedType, isInputObjectType } from 'graphql';
import { plainJson } from '../../../replica/values/canonical-json.ts';
import { jsonFromValue, valueFromJson } from '../../../replica/values/json.ts';
import { untypedKey } from '../../../resolvers/sync/find-filters.ts';
import { isTypedInput } from '../../../resolvers/typed/filters.ts';

function fits(json: unknown, type: GraphQLInputType): boolean {
  try {
    return coerceInputValue(json, type) !== undefined;
  } catch {
    return false;
  }
}

/** JSON has no bigint, and no GraphQL type will read this operand's digits back into one. */
const exactJson = (operand: unknown): unknown => jsonFromValue(valueFromJson(operand, 'where'));

/** Wraps only an operand that its type refuses, so that the names of stored scopes stay the same. */
function spelledOperand(operand: unknown, type: GraphQLInputType): unknown {
  const json = plainJson(operand);
  return fits(json, type) ? json : { [untypedKey]: exactJson(operand) };
}

/** @param type undefined for a member that the GraphQL type lacks */
export function spelledFilter(given: unknown, type: GraphQLInputType | undefined): unknown {
  const named = getNamedType(type);
  if (type !== undefined && !isInputObjectType(named)) return spelledOperand(given, type);
  if (Array.isArray(given)) return given.map((item) => spelledFilter(item, type));
  if (!isTypedInput(given)) return exactJson(given);
  const inputs = isInputObjectType(named) ? named.getFields() : {};
  const members = Object.entries(given).filter(([, member]) => member !== undefined);
  return Object.fromEntries(members.map(([name, member]) => [name, spelledFilter(member, inputs[name]?.type)]));
}
