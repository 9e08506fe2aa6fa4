import { eq, useLiveQuery } from '@tanstack/react-db';
import { membersOf, newId, withMembers } from 'tideline/tanstack-db';
import { userId } from './session.ts';
import { type Row, store } from './store.ts';

export type Issue = Row<'issues'>;
export type Status = Issue['status'];

export const useIssues = (workspace: string) =>
  useLiveQuery({
    query: (q) => q.from({ issue: store.issues }).where(({ issue }) => eq(issue.workspace, workspace)),
  });

/** Names an issue in an address. A new issue has no number until the server gives it one. */
export const keyOf = ({ _id, number }: Issue) => String(number ?? _id);

export const labelsOf = (issue: Issue) => membersOf(issue.labels).map(String);

/** All labels that these issues have. */
export const labelsAmong = (issues: readonly Issue[]) => [...new Set(issues.flatMap(labelsOf))].sort();

/** What the page shows until the server has set these fields. */
export const byMeNow = () => ({ author: userId, createdAt: new Date().toISOString() });

export const createIssue = (fields: Pick<Issue, 'workspace' | 'title' | 'description' | 'status' | 'rank'>) =>
  store.issues.insert({ _id: newId(), ...fields, ...byMeNow() });

/** Only what changed is sent, so edits of different fields merge. */
export const updateIssue = (id: string, fields: Partial<Pick<Issue, 'status' | 'rank' | 'assignee'>>) =>
  store.issues.update(id, (issue) => Object.assign(issue, fields));

/**
 * Call it when the user begins to type, and call its result to save. A title that somebody else saves meanwhile then
 * makes a conflict, and is not overwritten unseen.
 */
export function beginTitle(id: string) {
  const basedOn = store.issues.utils.basedOn(id);
  return (title: string) =>
    store.issues.update(id, { metadata: { basedOn } }, (issue) => Object.assign(issue, { title }));
}

/** Labels are a set, so those that somebody else adds meanwhile stay. */
export function setLabels(id: string, labels: readonly string[]): void {
  store.issues.update(id, (issue) => {
    issue.labels = withMembers({}, labels);
  });
}

export const removeIssue = (id: string) => store.issues.delete(id);
