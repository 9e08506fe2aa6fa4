import { useQuery } from '@apollo/client/react';
import { graphql } from './client.ts';
import { LineForm, now, useWrite } from './common.tsx';

const checksQuery = graphql(`
  query Checks($job: ID!) {
    checks(where: { jobId: { eq: $job } }, orderBy: [{ madeAt: ASC }]) { nodes { _id label isDone } }
  }
`);
const setCheck = graphql(`
  mutation SetCheck($id: ID!, $isDone: Boolean!) { updateCheck(id: $id, set: { isDone: $isDone }) { __typename } }
`);
const addCheck = graphql(`
  mutation AddCheck($job: ID!, $text: String!, $now: DateTime!) {
    upsertCheck(check: { job: $job, label: $text, madeAt: $now }) { __typename }
  }
`);

export function Checklist({ job, isCompleted }: { job: string; isCompleted: boolean }) {
  const { data } = useQuery(checksQuery, { variables: { job } });
  const [set, setProblem] = useWrite(setCheck);
  const [add, addProblem] = useWrite(addCheck);
  return (
    <section className="card">
      <h2>Checklist</h2>
      {data?.checks.nodes.map(({ _id, label, isDone }) => (
        <label key={_id} className="row check">
          <input
            type="checkbox"
            checked={isDone === true}
            onChange={() => set({ variables: { id: _id, isDone: !isDone } })}
          />
          {label}
        </label>
      ))}
      {!isCompleted && (
        <LineForm label="Another check" button="Add" submit={(text) => add({ variables: { job, text, now: now() } })} />
      )}
      {setProblem}
      {addProblem}
    </section>
  );
}
