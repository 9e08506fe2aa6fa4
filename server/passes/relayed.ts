/** How a spoke asks its hub for a user's pass, and whether a pass still holds. */
import { linkPath } from '../sites/hub-settings.ts';

export const relayedPassPath = `${linkPath}/pass`;
export const passCheckPath = `${linkPath}/pass-check`;

export interface PassVerdict {
  /** Completes "the offline pass …". Null if the pass holds. */
  readonly problem: string | null;
}

/** `Authorization` has the spoke's own token, so these have the credentials of its user. */
export const relayedHeaders = { authorization: 'tideline-user-authorization', cookie: 'tideline-user-cookie' } as const;
