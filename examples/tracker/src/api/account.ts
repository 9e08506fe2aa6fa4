import { Connection, clearStored } from 'tideline/client/early';
import { useQuery } from 'urql';
import { client } from './client.ts';
import { graphql, type VariablesOf } from './graphql.ts';
import { request } from './request.ts';
import { endSession, startSession, storageName } from './session.ts';

const me = graphql(`
  query Me {
    me { name email }
  }
`);

const signUpMutation = graphql(`
  mutation SignUp($name: String!, $email: String!, $password: String!) {
    token: signUp(name: $name, email: $email, password: $password)
  }
`);

const signInMutation = graphql(`
  mutation SignIn($email: String!, $password: String!) {
    token: signIn(email: $email, password: $password)
  }
`);

/** Sends no token, because the server refuses any request with one that has expired. */
const anonymous = new Connection({ url: '/graphql' });

export const signUp = async (account: VariablesOf<typeof signUpMutation>) =>
  startSession((await request(signUpMutation, account, anonymous)).token);

export const signIn = async (account: VariablesOf<typeof signInMutation>) =>
  startSession((await request(signInMutation, account, anonymous)).token);

/** Removes all that the browser has stored for the user, unsent changes too. */
export async function signOut(): Promise<void> {
  await client.clear();
  // Descriptions have stores of their own.
  await clearStored(storageName);
  endSession();
}

export const useMe = () => useQuery({ query: me })[0].data?.me;
