/** Tells those who store a user's data whose sessions have ended. An expired token or an absent server ends none. */
import { memoized } from '../../common/memoized.ts';
import { WritableStore } from './store.ts';
import type { User } from './users.ts';

export type HasEnded = (user: User) => boolean;

/** Is undefined until the page learns of an end, and changes with each. A connection's public type lacks it. */
export const endedSessionsOf = /* @__PURE__ */ memoized(
  (_connection: object) => new WritableStore<HasEnded | undefined>(undefined),
);
