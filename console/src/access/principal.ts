/** The user as whom the admin looks: as the fields of a form, and as a parameter of the URL. */

import { isRecord } from '../../../common/is-record.ts';
import type { ViewedUser } from '../api/api.tsx';

export interface Draft {
  readonly isAnonymous: boolean;
  readonly sub: string;
  readonly roles: string[];
  /** JSON. */
  readonly claims: string;
}

export const viewAsParameter = 'viewAs';

/** An empty text counts as an empty object. Undefined if it is no JSON object. */
export function objectIn(text: string): Record<string, unknown> | undefined {
  try {
    const value: unknown = JSON.parse(text.trim() || '{}');
    return isRecord(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

export const parameterOf = (user: ViewedUser): string => (user === 'anonymous' ? user : JSON.stringify(user));

/** A text that is no JSON object is a subject, so that `?viewAs=ann` works. */
export function userIn(parameter: string | null): ViewedUser | undefined {
  if (!parameter) return undefined;
  if (parameter === 'anonymous') return parameter;
  const { sub, roles, claims } = objectIn(parameter) ?? { sub: parameter };
  return {
    ...(typeof sub === 'string' && { sub }),
    ...(Array.isArray(roles) && { roles: roles.map(String) }),
    ...(isRecord(claims) && { claims }),
  };
}

export function draftOf(user: ViewedUser | undefined): Draft {
  const { sub = '', roles = [], claims } = typeof user === 'object' ? user : {};
  return { isAnonymous: user === 'anonymous', sub, roles: [...roles], claims: claims ? JSON.stringify(claims) : '' };
}

/** Undefined if the claims are no JSON object. Without a subject, a role or a claim, the user is anonymous. */
export function userOf({ isAnonymous, sub, roles, claims: text }: Draft): ViewedUser | undefined {
  const claims = isAnonymous ? {} : objectIn(text);
  if (claims === undefined) return undefined;
  const user = {
    ...(sub.trim() !== '' && { sub: sub.trim() }),
    ...(roles.length > 0 && { roles }),
    ...(Object.keys(claims).length > 0 && { claims }),
  };
  return isAnonymous || Object.keys(user).length === 0 ? 'anonymous' : user;
}

export function nameOf(user: ViewedUser): string {
  if (user === 'anonymous') return 'anonymous';
  const roles = user.roles?.join(', ');
  const sub = user.sub ?? (typeof user.claims?.sub === 'string' ? user.claims.sub : undefined);
  if (sub === undefined) return roles ? `role ${roles}` : 'a token without a subject';
  return roles ? `${sub} (${roles})` : sub;
}
