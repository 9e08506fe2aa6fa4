import { eq, useLiveQuery } from '@tanstack/react-db';
import { userId } from './session.ts';
import { type Row, store } from './store.ts';

export type Role = Row<'memberships'>['role'];
export type Member = ReturnType<typeof useMembers>['data'][number];

/** Only the user's own row has an `email`: the field has a read rule of its own. */
export const useMembers = (workspace: string) =>
  useLiveQuery({
    query: (q) =>
      q
        .from({ member: store.memberships })
        .leftJoin({ user: store.users }, ({ member, user }) => eq(member.user, user._id))
        .where(({ member }) => eq(member.workspace, workspace))
        .orderBy(({ member }) => member.createdAt)
        .select(({ member, user }) => ({ _id: member._id, role: member.role, userId: member.user, user })),
  });

export const isMe = (member: Member) => member.userId === userId;

export function setRole(id: string, role: Role): void {
  store.memberships.update(id, (member) => {
    member.role = role;
  });
}

export const removeMember = (id: string) => store.memberships.delete(id);
