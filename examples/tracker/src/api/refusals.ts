/** The server judges a change when it arrives, which can be days after it was made. */
import type { RefusedWrite } from 'tideline/react';
import { useQuery } from 'urql';
import { graphql } from './graphql.ts';
import { labelsIn } from './issues.ts';

interface Written {
  readonly issue: unknown;
  readonly about?: unknown;
  readonly values: Readonly<Record<string, unknown>>;
}

const titleOfIssue = graphql(`
  query Title($id: ID!) {
    issue(id: $id) { title }
  }
`);

/** What the user wrote, by field, and the title of its issue if the browser still knows that. */
export function useRefusal(refusal: RefusedWrite) {
  const { issue, about, values } = writtenIn(refusal);
  const [{ data }] = useQuery({ query: titleOfIssue, variables: { id: String(issue) } });
  const title = about ?? data?.issue?.title ?? values.title;
  return { about: String(title ?? ''), values };
}

function writtenIn(refusal: RefusedWrite): Written {
  if ('variables' in refusal) {
    // All mutations of this page name their variables so.
    const { id, about, fields = {} } = Object(refusal.variables);
    return { issue: fields.issue ?? id, about, values: fields };
  }
  const [row] = refusal.rows;
  const [before, after] = [Object(row?.before), Object(row?.after)];
  if (refusal.collection === 'textUpdates') return { issue: after.text, values: { description: after.typed } };
  // An older version of the page may have left a write of a whole row in the browser.
  const changed = Object.entries(after).filter(
    ([field, value]) => JSON.stringify(value) !== JSON.stringify(before[field]),
  );
  const values = Object.fromEntries(changed);
  if (values.labels) values.labels = labelsIn(values.labels);
  return { issue: after.issue ?? row?._id, about: before.title, values };
}
