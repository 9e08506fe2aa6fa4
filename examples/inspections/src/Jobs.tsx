import { useQuery } from '@apollo/client/react';
import { Link } from 'wouter';
import { client, graphql } from './client.ts';
import { Header } from './Header.tsx';
import { setToken, userId } from './session.ts';
import { Unsent } from './Unsent.tsx';

const jobsQuery = graphql(`
  query Jobs($me: ID!) {
    user(id: $me) { name }
    companies { nodes { name } }
    jobs(orderBy: [{ status: DESC }, { title: ASC }]) {
      nodes {
        _id title address status
        checks { totalCount }
        done: checks(where: { isDone: { eq: true } }) { totalCount }
      }
    }
  }
`);

export function Jobs() {
  const { data } = useQuery(jobsQuery, { variables: { me: userId } });
  return (
    <>
      <Header title="Jobs" />
      <main>
        {data?.jobs.nodes.length === 0 && <p className="empty">You have no jobs.</p>}
        {!data && <p className="empty">Your jobs have not reached this phone yet.</p>}
        {data?.jobs.nodes.map(({ _id, title, address, status, checks, done }) => (
          <Link key={_id} href={`/jobs/${_id}`} className="card">
            <div className="row">
              <h2>{title}</h2>
              <span className={status === 'DONE' ? 'badge good' : 'badge'}>
                {status === 'DONE' ? 'Completed' : `${done.totalCount} of ${checks.totalCount}`}
              </span>
            </div>
            <p className="muted">{address}</p>
          </Link>
        ))}
        <Unsent />
      </main>
      <footer className="row">
        <p className="grow">
          {data?.user?.name}
          <small>{data?.companies.nodes.map(({ name }) => name).join(', ')}</small>
        </p>
        <button type="button" className="quiet" onClick={signOut}>
          Sign out
        </button>
      </footer>
    </>
  );
}

async function signOut() {
  const { waiting, refused } = client.status.get();
  if (waiting + refused.length > 0 && !confirm('Changes that the server does not have will be lost. Sign out?')) return;
  await client.clear();
  setToken(undefined);
}
