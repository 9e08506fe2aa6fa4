import { useLive, useWrite } from './client.ts';
import { graphql, type VariablesOf } from './graphql.ts';
import { startSession, userId } from './session.ts';

const me = graphql(`
  subscription Me($id: ID!) {
    user(id: $id) { user { name email } }
  }
`);

const signUp = graphql(`
  mutation SignUp($name: String!, $email: String!, $password: String!) {
    token: signUp(name: $name, email: $email, password: $password)
  }
`);

const signIn = graphql(`
  mutation SignIn($email: String!, $password: String!) {
    token: signIn(email: $email, password: $password)
  }
`);

export const useMe = () => useLive(me, { id: userId ?? '' }, ({ user }) => user.user);

export function useAccountActions() {
  const [up, into] = [useWrite(signUp), useWrite(signIn)];
  return {
    signUp: async (account: VariablesOf<typeof signUp>) => startSession((await up(account)).token),
    signIn: async (account: VariablesOf<typeof signIn>) => startSession((await into(account)).token),
  };
}
