import { createContext, use } from 'react';
import type { Member } from '../../api/members.ts';
import { nameOf } from '../common/Person.tsx';

/** The open workspace, as all its pages need it. */
export interface Workspace {
  readonly id: string;
  readonly members: readonly Member[];
  /** The user's own membership. */
  readonly me: Member;
}

export const WorkspaceContext = createContext<Workspace | undefined>(undefined);

export function useWorkspace(): Workspace {
  const workspace = use(WorkspaceContext);
  if (workspace === undefined) throw new Error('useWorkspace needs a WorkspacePage around it');
  return workspace;
}

/** The members, as the options of a `Select`. */
export const memberOptions = (members: readonly Member[]) =>
  members.map(({ _id, user }) => ({ value: _id, label: nameOf(user) }));
