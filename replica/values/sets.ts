/**
 * Sets as documents store them: a map from the key of each member to `true`.
 *
 * Such a map is an add-wins set. An addition assigns its key even if it is there, and a discard drops only the entries
 * that it has seen (M2). Source: OR-Set, Shapiro et al., A comprehensive study of Convergent and Commutative Replicated
 * Data Types (INRIA RR-7506, 2011).
 */
import { compareValues, emptyObject, isValueObject, type Value, type ValueObject } from './value.ts';

export type Member = string | number;

export const isMember = (value: unknown): value is Member => typeof value === 'string' || Number.isSafeInteger(value);

/** The prefix keeps 5 and "5" apart, and lets `__proto__` and `$int64` be members. */
export const keyOfMember = (member: Member): string => (typeof member === 'string' ? `:${member}` : `#${member}`);

/** Undefined if no member has this key. */
export function memberOfKey(key: string): Member | undefined {
  if (key.startsWith(':')) return key.slice(1);
  const number = Number(key.slice(1));
  return Number.isSafeInteger(number) && key === keyOfMember(number) ? number : undefined;
}

/** Leaves out what cannot be a member. */
export function storedSet(members: readonly Value[]): ValueObject {
  const set = emptyObject();
  for (const member of members) if (isMember(member)) set[keyOfMember(member)] = true;
  return set;
}

/** The members of a stored set, or of a list: distinct and ascending. Undefined for any other value. */
export function membersOf(value: Value): readonly Value[] | undefined {
  if (Array.isArray(value)) return distinct(value);
  if (!isValueObject(value)) return undefined;
  return Object.keys(value)
    .flatMap((key) => (value[key] === true ? (memberOfKey(key) ?? []) : []))
    .sort(compareValues);
}

/** Ascending, too. */
export function distinct(values: readonly Value[]): readonly Value[] {
  if (values.length < 2) return values;
  return [...values].sort(compareValues).filter((one, at, all) => at === 0 || compareValues(all[at - 1], one) !== 0);
}
