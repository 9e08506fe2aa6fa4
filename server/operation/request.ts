/** A GraphQL operation as requested, and as prepared for execution. */

import type { FormerClaims } from '../../access/former-claims.ts';
import type { Principal } from '../../access/principal.ts';
import type { Rights } from '../../access/rights.ts';
import { syncLimits } from '../../common/limits/devices.ts';
import type { Visitor } from '../../replica/presence/visitor.ts';
import type { Profile } from '../../resolvers/profile.ts';
import type { Operation } from './operation-cache.ts';
import type { TouchedDocuments } from './touched-documents.ts';
import type { OperationTrace, TraceCarrier } from './trace.ts';

export interface OperationRequest {
  readonly principal: Principal;
  /** Empty if the request names a persisted document instead. */
  readonly query: string;
  /** The id of a trusted document, as the client sent it. */
  readonly documentId?: unknown;
  /** The collection, if the server has made the query from a request to its replication endpoint. */
  readonly replicated?: string | undefined;
  /** Whether the server has made the query from a request without GraphQL. */
  readonly isTranslated?: boolean | undefined;
  readonly operationName?: string | null | undefined;
  readonly variables?: Readonly<Record<string, unknown>> | null | undefined;
  /** If `variables` were rearranged: as an earlier attempt has sent them to a replica without `migrate`. */
  readonly sentVariables?: OperationRequest['variables'];
  readonly extensions?: Readonly<Record<string, unknown>> | null | undefined;
  /** The token from the HTTP header, in addition to `extensions.causality.token`. */
  readonly token?: string | undefined;
  /** The `Idempotency-Key` header. @see idempotencyKeyOf */
  readonly idempotencyKey?: KeyInHeader | undefined;
  /** The `Idempotency-Since` header. */
  readonly idempotencySince?: string | undefined;
  /** The HTTP headers, for `traceparent`; undefined on a WebSocket. */
  readonly traceHeaders?: TraceCarrier | undefined;
  /** The client's IP address. */
  readonly address?: string | undefined;
  /** The client's name for limits, from `clientOf`; undefined for a client without limits. */
  readonly client: string | undefined;
  /** False if the transport does not allow mutations: HTTP GET. */
  readonly mayWrite: boolean;
  /** The connection as a member of rooms; undefined if it does not outlast the request. */
  readonly visitor?: (() => Visitor) | undefined;
  /** Set by the execution of a queued write. @see withFormerClaims */
  formerClaims?: FormerClaims | undefined;
  /** @see Context.mustRemove */
  readonly mustRemove?: boolean | undefined;
  /** The text to run in the place of `query`, if a plugin has changed the document. */
  readonly rewritten?: string | undefined;
  /** @see Context.ofPlugins */
  readonly ofPlugins?: object | undefined;
  /** Set in the batch of a device. */
  readonly chain?: MutationChain | undefined;
  /** Set while a mutation runs. */
  readonly touched?: TouchedDocuments | undefined;
  /** Set while the operation runs. */
  readonly profile?: Profile | undefined;
  /** Set while the operation runs, if it is traced. */
  readonly trace?: OperationTrace | undefined;
}

/**
 * An open server knows no admin, yet its commands must import the fields that the server sets, and reach collections
 * with `api: false`. They ask for that with `extensions.asAdmin`, which gives nothing to those whom rules limit.
 */
export const actsAsAdmin = ({ extensions }: Pick<OperationRequest, 'extensions'>, rights: Rights): boolean =>
  rights.isUnlimited && extensions?.asAdmin === true;

/** Whether a device asks for the id of each document in the result, to match the result with its rows. */
export const asksForIdentities = ({ extensions }: Pick<OperationRequest, 'extensions'>): boolean =>
  extensions?.identify === true;

/** Whether a query is to show all writes that the site has committed, at whichever replica. */
export const asksToCatchUp = ({ extensions }: Pick<OperationRequest, 'extensions'>): boolean =>
  extensions?.catchUp === true;

/** Whether the client can go on at a site that lacks writes of another linked site. */
export const isRoaming = ({ extensions }: Pick<OperationRequest, 'extensions'>): boolean =>
  extensions?.roaming === true;

/**
 * The collections that the client has found to be local to its spoke.
 * @returns undefined unless the client has a list of addresses, and so can take the operation to another site
 */
export function localCollectionsOf({
  extensions,
}: Pick<OperationRequest, 'extensions'>): readonly unknown[] | undefined {
  const local = extensions?.localCollections;
  return Array.isArray(local) ? local.slice(0, syncLimits.scopes) : undefined;
}

/** Whether a mutation is only tried. Only the admin's requests get here with this extension. */
export const isDryRun = ({ extensions }: Pick<OperationRequest, 'extensions'>): boolean => extensions?.dryRun === true;

/**
 * The mutations of one batch. Each begins once the previous one is staged, so that they share appends to the log (V5).
 */
export interface MutationChain {
  /** The replica's `withdrawnCount` when the first was staged. */
  withdrawn: number | undefined;
  /** The present mutation counts unless the replica takes it back. */
  staged(): void;
}

/** An idempotency key that may be for several operations: those of a batch. */
export interface KeyInHeader {
  readonly text: string;
  /** The place of the operation in its batch, from 0 on. */
  readonly place: number;
}

/** A valid operation with the request that asked for it. */
export class Prepared {
  readonly operation: Operation;
  readonly request: OperationRequest;
  constructor(operation: Operation, request: OperationRequest) {
    this.operation = operation;
    this.request = request;
  }
}

export type OperationKind = 'query' | 'mutation' | 'subscription';
