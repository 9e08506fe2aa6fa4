/** Server components ask Tideline with the request's cookie, so the rules of collections.ts hold for them too. */
import { redirect } from 'next/navigation';
import { createServerClient } from 'tideline/next/server';
import { port } from '../server/addresses.ts';
import { viewerQuery } from './operations.ts';

export const { query, PreloadQuery, sealRequest } = createServerClient({ url: `http://127.0.0.1:${port()}/graphql` });

/** Sends a visitor to the sign-in. @returns the user's id */
export async function requireUser(): Promise<string> {
  const { data } = await query({ query: viewerQuery });
  return data?.viewer.subject ?? redirect('/sign-in');
}
