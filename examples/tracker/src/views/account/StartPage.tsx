import { Redirect } from 'wouter';
import { lastWorkspace } from '../../api/session.ts';
import { useWorkspaces } from '../../api/workspaces.ts';
import { Loading } from '../common/Loading.tsx';
import { NewWorkspaceForm } from './NewWorkspaceForm.tsx';
import { SignOutLink } from './SignOutLink.tsx';
import { Welcome } from './Welcome.tsx';

/** Opens the workspace that the user had open last, or offers to create one. */
export function StartPage() {
  const workspaces = useWorkspaces();
  if (workspaces === undefined) return <Loading />;
  const workspace = workspaces.find(({ _id }) => _id === lastWorkspace()) ?? workspaces[0];
  if (workspace) return <Redirect to={`/w/${workspace._id}`} replace />;
  return (
    <Welcome title="Create a workspace" hint="To join your team's workspace, ask its owner for an invitation.">
      <NewWorkspaceForm />
      <SignOutLink />
    </Welcome>
  );
}
