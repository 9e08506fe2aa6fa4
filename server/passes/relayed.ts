/** How a spoke asks its hub for a user's pass. */
import { linkPath } from '../sites/hub-settings.ts';

export const relayedPassPath = `${linkPath}/pass`;

/** `Authorization` has the spoke's own token, so these have the credentials of its user. */
export const relayedHeaders = { authorization: 'tideline-user-authorization', cookie: 'tideline-user-cookie' } as const;
