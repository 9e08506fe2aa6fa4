/** What the sessions of one user tell each other. A tab of an earlier release ignores the kinds that it lacks. */
import type { GraphQLAnswerError } from '../../connection/request-error.ts';
import type { SyncStatus } from '../../connection/status.ts';
import type { CatchUpMessage } from '../rows/catch-ups.ts';
import type { ScopeName, WindowSizes } from '../rows/scopes.ts';

export type SyncMessage =
  | { readonly kind: 'scopes'; readonly declared: readonly ScopeName[]; readonly changed?: ScopeName | undefined }
  | { readonly kind: 'grow'; readonly sizes: WindowSizes }
  | { readonly kind: 'refused'; readonly name: ScopeName; readonly errors: readonly GraphQLAnswerError[] }
  | { readonly kind: 'loading'; readonly loading: SyncStatus['loading'] };

/** Why the leading tab cannot store rows. Without `errors`, it can again. */
export interface StorageMessage {
  readonly kind: 'storage';
  readonly errors: readonly GraphQLAnswerError[] | undefined;
}

export type TabMessage =
  | { readonly kind: 'stored'; readonly keys: readonly string[] }
  /** The refusal travels with the message, as another tab may dismiss it before the waiting tab has read it. */
  | { readonly kind: 'verdict'; readonly key: string; readonly errors: readonly GraphQLAnswerError[] | undefined }
  | { readonly kind: 'cleared' }
  | SyncMessage
  | StorageMessage
  | CatchUpMessage;
