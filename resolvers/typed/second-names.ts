/**
 * A generated input takes the reference `owner` as `ownerId` too. A custom resolver that checks `input.owner`, or takes
 * it out, must not be bypassed by the other name. So it gets the value as `owner`, and `ownerId` is not enumerable.
 */
import { type GraphQLArgument, type GraphQLInputField, getNamedType, isInputObjectType } from 'graphql';
import { isRecord } from '../../common/is-record.ts';
import { twoValues } from './given-filters.ts';
import { areSameIds } from './inputs.ts';

type Member = GraphQLArgument | GraphQLInputField;

function membersOf({ type }: Member): readonly Member[] {
  const named = getNamedType(type);
  return isInputObjectType(named) ? Object.values(named.getFields()) : [];
}

export function firstNameOf({ extensions: { secondNameOf } }: Member): string | undefined {
  return typeof secondNameOf === 'string' ? secondNameOf : undefined;
}

/** @returns the function that converts the arguments of a field. It throws if two names have different values. */
export function firstNamesIn(args: readonly GraphQLArgument[]): (given: unknown) => unknown {
  const reached = new Set<Member>(args);
  for (const member of reached) for (const inner of membersOf(member)) reached.add(inner);
  return [...reached].some(firstNameOf) ? (given) => converted(args, given, []) : (given) => given;
}

function converted(members: readonly Member[], given: unknown, path: readonly (string | number)[]): unknown {
  if (members.length === 0) return given;
  if (Array.isArray(given)) return given.map((item, index) => converted(members, item, [...path, index]));
  if (!isRecord(given)) return given;
  const input: Record<string, unknown> = Object.assign(Object.create(Object.getPrototypeOf(given)), given);
  for (const member of members) {
    const { name } = member;
    const first = firstNameOf(member);
    if (first === undefined) {
      if (Object.hasOwn(given, name)) input[name] = converted(membersOf(member), given[name], [...path, name]);
      continue;
    }
    const [value, other = value] = [first, name].filter((one) => Object.hasOwn(given, one)).map((one) => given[one]);
    if (value === undefined) continue;
    if (!areSameIds(value, other)) throw twoValues([...path, name].join('.'), first);
    input[first] = value;
    Object.defineProperty(input, name, { value, enumerable: false, writable: true, configurable: true });
  }
  return input;
}
