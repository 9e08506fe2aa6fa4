'use client';
import { useSuspenseQuery } from '@apollo/client/react';
import { teamQuery } from '../lib/operations.ts';
import { Members } from './Members.tsx';
import { Tasks } from './Tasks.tsx';

/** The query stays up to date without cache updates or refetches. */
export function Team({ id }: { readonly id: string }) {
  const { data } = useSuspenseQuery(teamQuery, { variables: { team: id } });
  const team = data.organization;
  const me = team?.members.nodes.find(({ user }) => user?._id === data.viewer.subject);
  if (!team || !me) return <p>You are not in this team.</p>;
  return (
    <>
      <h1>{team.name}</h1>
      <Tasks team={team} />
      <Members team={team} mayManage={me.role !== 'member'} />
    </>
  );
}
