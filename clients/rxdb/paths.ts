/** The places in which two states of a document differ. */
import { deepEqual } from 'rxdb';
import { isMap } from '../connection/keypath.ts';
import { type Fields, ownMember } from './merge.ts';

/** The empty one names the whole document. */
export type Path = readonly string[];

export function differing(before: Fields, after: Fields, path: Path = []): Path[] {
  return [...new Set([...Object.keys(before), ...Object.keys(after)])].flatMap((key) => {
    const former = ownMember(before, key);
    const present = ownMember(after, key);
    if (isMap(former) && isMap(present)) return differing(former, present, [...path, key]);
    return deepEqual(former, present) ? [] : [[...path, key]];
  });
}

const nameOf = (path: Path): string => JSON.stringify(path);

const namesDownTo = (path: Path): string[] => [...path.map((_, length) => path.slice(0, length)), path].map(nameOf);

/** @returns a test of whether a path is one of these, or above or below one */
export function touching(paths: readonly Path[]): (path: Path) => boolean {
  const [named, above] = [new Set(paths.map(nameOf)), new Set(paths.flatMap(namesDownTo))];
  return (path) => above.has(nameOf(path)) || namesDownTo(path).some((name) => named.has(name));
}

export const distinct = (paths: readonly Path[]): Path[] => [
  ...new Map(paths.map((path) => [nameOf(path), path])).values(),
];

/** The state before, with the changes in some places only. */
export function changedIn(before: Fields, after: Fields, isChosen: (path: Path) => boolean, path: Path = []): Fields {
  const entries = [...new Set([...Object.keys(before), ...Object.keys(after)])].map((key) => {
    const former = ownMember(before, key);
    const present = ownMember(after, key);
    const at = [...path, key];
    if (!isChosen(at)) return [key, former] as const;
    return [key, isMap(former) && isMap(present) ? changedIn(former, present, isChosen, at) : present] as const;
  });
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
}
