import { useQuery } from '@apollo/client/react';
import { useEffect } from 'react';
import { client, graphql } from './client.ts';
import { chatOf } from './offline.ts';

const firstJobs = graphql('{ jobs(orderBy: [{ status: DESC }, { title: ASC }], first: 20) { nodes { _id } } }');

/** Keeps the chats of the first jobs of the list on the phone, even if they were never opened. Shows nothing. */
export const KeptChats = () => useQuery(firstJobs).data?.jobs.nodes.map(({ _id }) => <Kept key={_id} job={_id} />);

function Kept({ job }: { job: string }) {
  useEffect(() => {
    const scope = client.sync(chatOf(job));
    return () => void scope.evict();
  }, [job]);
  return null;
}
