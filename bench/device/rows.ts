/** The documents of the benchmark: one workspace for each size. */
import { createHash } from 'node:crypto';
import { type Issue, issueId, listLength, lists } from './lists.ts';

export const workspaceOf = (size: number): string => `team${size}`;
export const memberOf = (size: number, number: number): string => `${workspaceOf(size)}-user${number}`;

/** 10 kB that compression cannot hide. */
const longText = createHash('shake256', { outputLength: 7_500 }).digest('base64');

/** The divisors have no common factor, so the fields are independent. Neither order is that of `_id`. */
const issuesOf = (size: number): Issue[] =>
  Array.from({ length: size }, (_, n) => ({
    _id: issueId(workspaceOf(size), n),
    workspace: workspaceOf(size),
    title: `The tide table of harbour ${n} is late`,
    description: n === 0 ? longText : `Pilot ${n} has asked for it twice.`,
    status: n % 2 === 0 ? 'TODO' : 'DONE',
    priority: `priority${n % 3}`,
    project: `project${n % 5}`,
    assignee: `assignee${n % 7}`,
    label: `label${n % 11}`,
    rank: `${1e6 + ((n * 618_041) % 1_000_003)}`,
    due: new Date(Date.UTC(2030, 0, 1, 0, (n * 414_217) % 1_000_003)).toISOString(),
  }));

export const rowsOf = (sizes: readonly number[], members: number) => ({
  workspaces: () => sizes.map(workspaceOf).map((_id) => ({ _id, name: _id })),
  memberships: () =>
    sizes.flatMap((size) =>
      Array.from({ length: members }, (_, n) => ({
        _id: memberOf(size, n),
        workspace: workspaceOf(size),
        user: memberOf(size, n),
      })),
    ),
  issues: () => sizes.flatMap(issuesOf),
});

/** The ids that each list must show. */
export function expectedLists(size: number): string[][] {
  const issues = issuesOf(size);
  return lists.map(({ equal, order }) =>
    issues
      .filter((issue) => equal.every(([field, value]) => issue[field] === value))
      .sort((a, b) => (a[order] < b[order] ? -1 : 1))
      .slice(0, listLength)
      .map(({ _id }) => _id),
  );
}
