/** Reads and changes the value that a row has in a field that is defined with `setOf`. */

type Member = string | number;

/** A key for each member. A row that was written while the field was a list still has that. */
export type StoredSet = Readonly<Record<string, boolean>>;

type Given = StoredSet | readonly Member[] | null | undefined;

const isList = (set: Given): set is readonly Member[] => Array.isArray(set);

/** Sorted, and without duplicates. */
export function membersOf(set: Given): Member[] {
  const members = isList(set)
    ? [...new Set(set)]
    : Object.entries(set ?? {}).flatMap(([key, has]) =>
        has ? [key.startsWith('#') ? Number(key.slice(1)) : key.slice(1)] : [],
      );
  return members.sort((one, other) => (one < other ? -1 : 1));
}

const stored = (members: readonly Member[]): StoredSet =>
  Object.fromEntries(members.map((member) => [`${typeof member === 'number' ? '#' : ':'}${member}`, true]));

export const withMembers = (set: Given, members: readonly Member[]): StoredSet =>
  stored([...membersOf(set), ...members]);

export const withoutMembers = (set: Given, members: readonly Member[]): StoredSet =>
  stored(membersOf(set).filter((member) => !members.includes(member)));
