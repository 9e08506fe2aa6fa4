/** What `tideline dev` and its server processes tell each other over their IPC channel. */
import type { Environment } from '../../server/config/kinds.ts';
import type { Saved } from '../../server/http/proposed-collections.ts';

export interface Start {
  readonly environment: Environment;
  /** Opens the console signed in. */
  readonly consoleTicket: string;
}

export type ToServer =
  | { readonly kind: 'load' }
  | ({ readonly kind: 'start' } & Start)
  | { readonly kind: 'close' }
  | { readonly kind: 'saved'; readonly saved: Saved };

export interface OutlinedCollection {
  readonly name: string;
  readonly type: string;
  /** Each by the keypath at which documents store it. */
  readonly fields: readonly { readonly path: readonly string[]; readonly kind: string; readonly hasWas: boolean }[];
}

export interface Loaded {
  readonly kind: 'loaded';
  readonly sdl: string;
  /** The texts of the app's own SDL. */
  readonly typeDefs: readonly string[];
  readonly collections: readonly OutlinedCollection[];
  /** Whether tideline.config.ts has `authenticate`. */
  readonly takesCookies: boolean;
}

export interface Started {
  readonly kind: 'started';
  readonly url: string;
  readonly firstWords: readonly string[];
}

export interface Failed {
  readonly kind: 'failed';
  readonly problem: string;
  /** The stacks of the error and of its causes. */
  readonly stacks: string;
}

export type Answer = Loaded | Started | Failed | { readonly kind: 'closed' };

export type FromServer = Answer | { readonly kind: 'proposal'; readonly proposal: unknown };

/** The app's own code may use the channel too, so our messages travel under this key. */
export interface Envelope<Message> {
  readonly tidelineDev: Message;
}

export const isEnvelope = <Message>(value: unknown): value is Envelope<Message> =>
  typeof value === 'object' && value !== null && 'tidelineDev' in value;
