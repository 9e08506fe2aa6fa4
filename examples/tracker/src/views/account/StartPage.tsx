import { Redirect } from 'wouter';
import { useWorkspaces } from '../../api/workspaces.ts';
import { Loaded } from '../common/Loaded.tsx';
import { NewWorkspaceForm } from './NewWorkspaceForm.tsx';
import { SignOutLink } from './SignOutLink.tsx';
import { Welcome } from './Welcome.tsx';

/** Opens the user's first workspace, or offers to create one. */
export function StartPage() {
  return (
    <Loaded live={useWorkspaces()}>
      {([first]) =>
        first ? (
          <Redirect to={`/w/${first._id}`} replace />
        ) : (
          <Welcome title="Create a workspace" hint="To join your team's workspace, ask its owner for an invitation.">
            <NewWorkspaceForm />
            <SignOutLink />
          </Welcome>
        )
      }
    </Loaded>
  );
}
