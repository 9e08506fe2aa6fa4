/** Checked sinks. */
import type { Grantee } from './rules.ts';
import type { RunsAt } from './runs-at.ts';

/** Own code. */
export type Callback = (...values: readonly object[]) => unknown;

export interface Pushed {
  /** The most events in one attempt; undefined if the receiver takes single events. */
  readonly batch: number | undefined;
  /** The most bytes in a webhook's body with several events. */
  readonly batchBytes?: number | undefined;
  readonly deadLetterAfter: number | undefined;
  readonly timeoutMilliseconds: number;
}

export type HandlerTarget = Pushed & { readonly kind: 'sink'; readonly handle: Callback };
export type WebhookTarget = Pushed & {
  readonly kind: 'webhook';
  readonly urlFrom: string;
  readonly secretFrom: string;
};

export interface SinkDefinition {
  readonly name: string;
  readonly collections: readonly string[];
  readonly runsAt: RunsAt;
  readonly before: boolean;
  readonly filter: Callback | undefined;
  /** Undefined for the rights of the admin. */
  readonly role: string | undefined;
  /** Those who may pull the events, beside the admin. */
  readonly read: Grantee | undefined;
  readonly keptMilliseconds: number;
  readonly keptBytes: number;
  /** Undefined if the events are only pulled. */
  readonly target: HandlerTarget | WebhookTarget | undefined;
}
