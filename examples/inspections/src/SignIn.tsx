import { sampleUsers } from '../dev/sample-users.ts';
import { graphql } from './client.ts';
import { LineForm, useWrite } from './common.tsx';
import { setToken } from './session.ts';

const signInMutation = graphql('mutation SignIn($code: String!) { signIn(code: $code) }');

export function SignIn() {
  const [mutate, problem] = useWrite(signInMutation);
  async function signIn(code: string) {
    const result = await mutate({ variables: { code } });
    if (result.data) setToken(result.data.signIn);
    return result;
  }
  return (
    <main className="sign-in">
      <img src="/icon-192.png" alt="" />
      <h1>Inspections</h1>
      <p className="muted">Your jobs, also where there is no signal.</p>
      <LineForm label="Access code" button="Sign in" submit={signIn} />
      {problem}
      {import.meta.env.MODE !== 'production' &&
        sampleUsers.map(({ name, code }) => (
          <button key={code} type="button" className="quiet" onClick={() => signIn(code)}>
            Try it as {name}
          </button>
        ))}
    </main>
  );
}
