import { organizationClient } from 'better-auth/client/plugins';
import { createAuthClient } from 'better-auth/react';

export const authClient = createAuthClient({ plugins: [organizationClient()] });

type Answer<Data> = { data: Data; error: null } | { data: null; error: { message?: string } };

/** Turns a refusal of Better Auth into an error that a form can show. */
export async function dataOf<Data>(request: Promise<Answer<Data>>): Promise<Data> {
  const answer = await request.catch(() => undefined);
  if (answer?.error === null) return answer.data;
  throw new Error(answer?.error.message ?? 'The server cannot be reached. Try again when you are online.');
}

/** True only if the server has said so. The hook also renews the session, and hears of a sign-out in another tab. */
export function useIsSignedOut(): boolean {
  const session = authClient.useSession();
  return !session.isPending && !session.error && !session.data;
}
