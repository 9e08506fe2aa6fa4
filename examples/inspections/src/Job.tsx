import { useMutation, useQuery } from '@apollo/client/react';
import { MessageCircle } from 'lucide-react';
import { useDraft } from 'tideline/react';
import { Link } from 'wouter';
import { Checklist } from './Checklist.tsx';
import { client, graphql } from './client.ts';
import { Problem, useWrite } from './common.tsx';
import { Header } from './Header.tsx';
import { Parts } from './Parts.tsx';
import { Photos } from './Photos.tsx';

const jobQuery = graphql(`
  query Job($id: ID!) {
    job(id: $id) {
      title address contact notes status companyId
      open: checks(where: { isDone: { eq: false } }) { totalCount }
    }
  }
`);
const completeJob = graphql('mutation CompleteJob($id: ID!) { completeJob(id: $id) { status } }');
const edits = {
  Contact: graphql(
    'mutation ($id: ID!, $text: String!) { updateJob(id: $id, set: { contact: $text }) { __typename } }',
  ),
  Notes: graphql('mutation ($id: ID!, $text: String!) { updateJob(id: $id, set: { notes: $text }) { __typename } }'),
};

export function Job({ id }: { id: string }) {
  const { data, loading } = useQuery(jobQuery, { variables: { id } });
  const [complete, problem] = useWrite(completeJob);
  const job = data?.job;
  const open = job?.open.totalCount;
  return (
    <>
      <Header title={job?.title} back="/" />
      {!job && !loading && <p className="empty">This job is not on this phone.</p>}
      {job && (
        <>
          <main>
            <section className="card">
              <h2>{job.address}</h2>
              <Field id={id} label="Contact" value={job.contact} />
              <Field id={id} label="Notes" value={job.notes} />
            </section>
            <Checklist job={id} isCompleted={job.status === 'DONE'} />
            <Photos job={id} />
            <Parts job={id} company={job.companyId ?? ''} />
          </main>
          <footer>
            {problem}
            <div className="row">
              <Link href={`/jobs/${id}/chat`} className="button quiet">
                <MessageCircle /> Chat
              </Link>
              {job.status === 'DONE' ? (
                <p className="button grow good">Completed</p>
              ) : (
                <button
                  type="button"
                  className="grow"
                  disabled={open !== 0}
                  onClick={() => complete({ variables: { id } })}
                >
                  {open === 0 ? 'Complete job' : `${open} to check`}
                </button>
              )}
            </div>
          </footer>
        </>
      )}
    </>
  );
}

function Field({ id, label, value }: { id: string; label: keyof typeof edits; value: string | null }) {
  const [edit] = useMutation(edits[label]);
  const draft = useDraft(client, {
    collection: 'jobs',
    id,
    field: label,
    value: value ?? '',
    save: (text, context) => edit({ variables: { id, text }, context }),
  });
  return (
    <>
      <label className="field">
        <small>{label}</small>
        <textarea
          rows={1}
          value={draft.value}
          onChange={({ target }) => draft.set(target.value)}
          onBlur={draft.finish}
        />
      </label>
      <Problem error={draft.error} />
    </>
  );
}
