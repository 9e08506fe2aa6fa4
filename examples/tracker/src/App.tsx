import { Route, Switch } from 'wouter';
import { userId } from './api/session.ts';
import { JoinPage } from './views/account/JoinPage.tsx';
import { SignInPage } from './views/account/SignInPage.tsx';
import { StartPage } from './views/account/StartPage.tsx';
import { Refusals } from './views/shell/Refusals.tsx';
import { SessionNotice } from './views/shell/SessionNotice.tsx';
import classes from './views/shell/shell.module.css';
import { WorkspacePage } from './views/shell/WorkspacePage.tsx';

export function App() {
  // The address stays as it is, so a link to an issue or an invitation opens after the sign-in.
  if (userId === undefined) return <SignInPage />;
  return (
    <div className={classes.page}>
      <SessionNotice />
      <Switch>
        <Route path="/join" component={JoinPage} />
        <Route path="/w/:id" nest>
          {({ id }) => <WorkspacePage key={id} workspaceId={id} />}
        </Route>
        <Route>
          {/* A user who was removed from their last workspace ends up here. */}
          <Refusals members={[]} />
          <StartPage />
        </Route>
      </Switch>
    </div>
  );
}
