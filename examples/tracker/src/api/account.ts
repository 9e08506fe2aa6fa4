import { useLiveQuery } from '@tanstack/react-db';
import { Connection, clearStored } from 'tideline/tanstack-db';
import { request } from './client.ts';
import { graphql, type VariablesOf } from './graphql.ts';
import { endSession, startSession, storageName, userId } from './session.ts';
import { store } from './store.ts';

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
  await Promise.all(Object.values(store).map((collection) => collection.cleanup()));
  await clearStored(storageName);
  endSession();
}

/** Undefined for a user who has left all of the reader's workspaces: the rules hide them. */
export function useUser(id: string | null | undefined) {
  const { state } = useLiveQuery(store.users);
  return state.get(id ?? '');
}

export const useMe = () => useUser(userId);
