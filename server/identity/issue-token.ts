/** The tool with which own code signs users in. */
import type { IssueToken } from '../../definitions/tool-types.ts';
import { objectFromJson } from '../../replica/values/json.ts';
import type { IdentitySettings } from './settings.ts';
import { signToken } from './sign-token.ts';

/** Its errors are faults of the definitions or the settings, so they go to the log, and not to the client. */
export const tokenIssuer =
  (settings: IdentitySettings, now: () => number): IssueToken =>
  async (claims, { expiresInSeconds } = {}) => {
    const { keys } = settings;
    if (keys?.kind !== 'SECRET') throw new Error('issueToken signs with JWT_SECRET: start the server with it');
    const subject: unknown = claims?.sub;
    if (typeof subject !== 'string' || subject === '')
      throw new Error("issueToken needs the user's id as the claim sub: issueToken({ sub: user._id })");
    if (expiresInSeconds !== undefined && !(Number.isSafeInteger(expiresInSeconds) && expiresInSeconds > 0))
      throw new Error('the expiresInSeconds of issueToken must be a whole number, 1 or more');
    const request = { subject, roles: [], claims: objectFromJson(claims, 'claims'), expiresInSeconds };
    return signToken({ ...request, secret: keys.secret }, settings, now());
  };
