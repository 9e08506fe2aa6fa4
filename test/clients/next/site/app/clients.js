import { cookies } from 'next/headers';
import { createServerClient } from '../../../../../clients/next/server.ts';

export const url = process.env.TIDELINE_URL;

export const clients = {
  cookie: createServerClient({ url }),
  token: createServerClient({ url, accessToken: async () => (await cookies()).get('token')?.value }),
};
