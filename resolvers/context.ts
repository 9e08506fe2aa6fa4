/** The context of all resolvers, one per operation or subscription event. It shows only what the principal may see. */

import type { GraphQLResolveInfo } from 'graphql';
import type { GuardedReader } from '../access/guarded-reader.ts';
import type { GuardedTransaction } from '../access/guarded-transaction.ts';
import type { GuardedReplica } from '../access/live/guarded-replica.ts';
import type { Principal } from '../access/principal.ts';
import type { Definitions } from '../definitions/definitions.ts';
import type { Attachments } from '../uploads/records/attachments.ts';
import type { CountReport } from './count-report.ts';
import type { DeviceOperation } from './device-operation.ts';
import type { Inspection } from './inspection.ts';
import type { OperationTurns } from './operation-turns.ts';
import type { RequestMemory } from './request-memory.ts';
import type { Warnings } from './warnings.ts';

/** The memory that is left for subscriptions. */
export interface SubscriptionRoom {
  /** Undefined while there is room for more. */
  readonly refusal: Error | undefined;
}

/** Makes a text readable only for a request with the same idempotency key. Equal texts stay equal. */
export interface ResultSeal {
  seal(text: string): string;
  /** Undefined if this key has not sealed the text. */
  open(sealed: string): string | undefined;
}

export interface Context {
  readonly principal: Principal;
  readonly replica: GuardedReplica;
  readonly definitions: Definitions;
  readonly attachments: Attachments;
  /**
   * Shows one version for the whole operation: a view, the transaction's private view, or the durable state at the
   * event.
   */
  readonly reader: GuardedReader;
  readonly turns: OperationTurns;
  readonly memory: RequestMemory;
  /** Set in mutations only. */
  readonly transaction: GuardedTransaction | undefined;
  /**
   * Whether `remove` fails if its document stays, or if it would hide somebody's edit. An adapter then reports the
   * removal as refused, because the answer to a push has no ids that would show the outcome.
   */
  readonly mustRemove?: boolean | undefined;
  /** Set for an adapter, whose library compares the texts that it gets by code point again. */
  readonly ignoresCollations?: boolean | undefined;
  /** Set in a mutation that a device has queued. */
  readonly device?: DeviceOperation | undefined;
  /** Set in a mutation with an idempotency key. */
  readonly resultSeal?: ResultSeal | undefined;
  /** Whether the mutation is only tried, and will not be committed. */
  readonly isDryRun: boolean;
  /** Whether the client can go on at a site that lacks writes of another linked site. */
  readonly isRoaming?: boolean | undefined;
  /** Not guarded: use `inspectionFor`. Undefined in jobs. */
  readonly inspection?: (() => Inspection) | undefined;
  /** Checks which collections the scopes of a device may read, if the server runs only trusted documents. */
  readonly documents?: { checkScope(principal: Principal, collection: string, key: string): void } | undefined;
  /** For `Manifest.sealedClaims`. Undefined in jobs. */
  readonly sealClaims?: ((principal: Principal) => Promise<string> | undefined) | undefined;
  readonly heap?: SubscriptionRoom | undefined;
  /** The context of Yoga and Envelop plugins, for custom resolvers. Undefined on a server without plugins. */
  readonly ofPlugins?: object | undefined;
  /** Undefined if warnings are off. */
  readonly warnings: Warnings | undefined;
  /**
   * Collects the counts of shared resolvers for the device. The context of `asAdmin` has its own, which no device gets.
   */
  readonly countReport?: CountReport | undefined;
  /** Set in events that record their reads (L64): the context for the field at a place of the response. */
  at?(path: GraphQLResolveInfo['path']): Context;
  /** The same operation without the limits of its principal, for custom resolvers. */
  asAdmin(): Context;
}
