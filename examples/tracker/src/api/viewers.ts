import { usePresence } from 'tideline/react';
import { connection } from './client.ts';
import type { Issue } from './issues.ts';
import { userId } from './session.ts';

/** The ids of the other users who have the issue open. The server adds the subject, so nobody can forge it. */
export function useViewers({ _id: id, number }: Issue): string[] {
  // Everybody who may read an issue may join its room, once the server has the issue.
  const { members } = usePresence(connection, number ? { collection: 'issues', id } : undefined, true);
  return members.flatMap(({ subject }) => (subject && subject !== userId ? [subject] : []));
}
