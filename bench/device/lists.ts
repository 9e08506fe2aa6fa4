/** The twenty lists that each page watches. The first issue of a workspace is at the top of them all. */

const facets = ['priority', 'project', 'assignee', 'label'] as const;
type Facet = (typeof facets)[number];

export type Issue = Record<'_id' | 'workspace' | 'title' | 'description' | 'status' | 'rank' | 'due' | Facet, string>;
export type Card = Readonly<Pick<Issue, '_id' | 'title'>>;
export type Edit = Partial<Pick<Issue, 'title' | 'status'>>;

export interface List {
  readonly equal: readonly (readonly [field: Facet | 'status', value: string])[];
  readonly order: 'rank' | 'due';
}

export const listLength = 50;

const singlesAndPairs = facets.flatMap((one, at) => [[one], ...facets.slice(at + 1).map((other) => [one, other])]);

export const lists: readonly List[] = singlesAndPairs.flatMap((fields) => {
  const equal: List['equal'] = [['status', 'TODO'], ...fields.map((field) => [field, `${field}0`] as const)];
  return [
    { equal, order: 'rank' },
    { equal, order: 'due' },
  ];
});

export const issueId = (workspace: string, number: number): string => `${workspace}-issue${number}`;
