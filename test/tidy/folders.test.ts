import { expect, it } from 'vitest';
import { circlesIn, folderOf, folders, whyNot } from './folders.ts';

const folder = (path: string) => {
  const found = folderOf(path);
  if (found === undefined) throw new Error(`no folder holds ${path}`);
  return found;
};

it('assigns a file to the folder with the longest matching path', () => {
  expect(folder('replica/replica.ts').path).toBe('replica/');
  expect(folder('replica/query/live/live-query.ts').path).toBe('replica/query/live/');
  expect(folderOf('collections.ts')).toBeUndefined();
});

it('lets a folder import only from earlier folders, and the inner folders of the replica only from the replica', () => {
  expect(whyNot(folder('replica/state/state.ts'), folder('replica/crdt/map.ts'))).toBeUndefined();
  expect(whyNot(folder('replica/crdt/map.ts'), folder('replica/state/state.ts'))).toMatch(/stands after/);
  expect(whyNot(folder('resolvers/writes.ts'), folder('replica/state/state.ts'))).toMatch(/is only for replica\//);
  expect(whyNot(folder('resolvers/writes.ts'), folder('replica/replica.ts'))).toBeUndefined();
});

it('lists each folder once', () => {
  expect(new Set(folders.map(({ path }) => path)).size).toBe(folders.length);
});

it('finds circles of imports, each once', () => {
  const imports = { a: ['b'], b: ['c', 'd'], c: ['a'], d: ['e', 'f'], e: ['d'], f: [], g: ['a'] };
  expect(circlesIn(new Map(Object.entries(imports)))).toEqual([
    ['d', 'e'],
    ['a', 'b', 'c'],
  ]);
});
