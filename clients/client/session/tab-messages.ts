/** What the sessions of one user tell each other. A tab of an earlier release ignores the kinds that it lacks. */
import type { GraphQLAnswerError } from '../../connection/request-error.ts';
import type { SyncStatus } from '../../connection/status.ts';
import type { CatchUpMessage } from '../rows/catch-ups.ts';
import type { ScopeName, WindowSizes } from '../rows/scopes.ts';

export type TabMessage =
  | { readonly kind: 'stored'; readonly keys: readonly string[] }
  | { readonly kind: 'scopes'; readonly declared: readonly ScopeName[]; readonly changed?: ScopeName | undefined }
  | { readonly kind: 'grow'; readonly sizes: WindowSizes }
  | { readonly kind: 'refused'; readonly name: ScopeName; readonly errors: readonly GraphQLAnswerError[] }
  /** V94. Another tab may dismiss a refused operation before the tab that waits for it has read it. */
  | { readonly kind: 'verdict'; readonly key: string; readonly errors: readonly GraphQLAnswerError[] | undefined }
  | CatchUpMessage
  | { readonly kind: 'loading'; readonly loading: SyncStatus['loading'] }
  | { readonly kind: 'cleared' };
