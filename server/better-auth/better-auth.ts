/** The exports of `tideline/better-auth`: docs/guide/better-auth.md. */
export { tidelineAdapter } from './adapter.ts';
export { type AuthenticateOptions, authenticateWith } from './authenticate.ts';
export type { AuthCollections, AuthFields, AuthRules } from './collection-types.ts';
export { authCollections } from './collections.ts';
