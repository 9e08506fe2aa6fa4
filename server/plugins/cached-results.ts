/**
 * A response cache knows nothing of rights, causality tokens or erasures. So each result carries a mark of how it was
 * made, which a cache keeps with it, and an entry whose mark does not fit a request counts as a miss.
 */
import { randomUUID } from 'node:crypto';
import type { ExecutionResult } from 'graphql';
import { mayHaveLostSight } from '../../access/lost-sight.ts';
import type { Rights } from '../../access/rights.ts';
import { shortHash } from '../../access/text.ts';
import { TidelineError } from '../../common/errors.ts';
import { liveLimits } from '../../common/limits/live-queries.ts';
import { memoized } from '../../common/memoized.ts';
import { ApiNames } from '../../definitions/api-names.ts';
import { erasuresCollection, hubTombstonesCollection, tombstonesCollection } from '../../replica/erasure/tombstones.ts';
import { decodeToken } from '../../replica/names/causality-token.ts';
import type { Replica } from '../../replica/replica.ts';
import { tokensOf } from '../operation/causality.ts';
import { type Operation, selects } from '../operation/operation-cache.ts';
import { actsAsAdmin, asksForIdentities, asksToCatchUp, type OperationRequest } from '../operation/request.ts';
import { hasEntityTag } from './entity-tags.ts';

/** Members of `extensions` that no client gets. Replicas of different releases may share a cache. */
type Mark = {
  /** A hash of the caller and their rights. */
  readonly madeFor?: string;
  readonly madeBy?: Making;
};

interface Making {
  readonly id: string;
  /** Rights leave out the roles that only custom resolvers read. */
  readonly roles: string;
  /** Of the version that the result shows. */
  readonly token: string | undefined;
  readonly isQuery: boolean;
  readonly isVolatile: boolean;
}

/** Clients poll these root fields, and a cache cannot tell which mutations change them. */
const volatileRoots = [
  'changes',
  'erasure',
  'erasurePreview',
  'erasures',
  'history',
  'historyStatus',
  'replica',
  'undoableTransactions',
];

const selectsVolatile = memoized(({ schema, document }: Operation): boolean => {
  const { names } = schema.extensions;
  const roots = schema.getQueryType()?.getFields() ?? {};
  const volatile = volatileRoots.map((name) => roots[names instanceof ApiNames ? names.builtIn(name, 'query') : name]);
  return selects(schema, document, (field) => volatile.includes(field) || field.name === 'idempotencyStamp');
});

/** Each step of an erasure writes to one of these. */
const erasureCollections = [erasuresCollection, tombstonesCollection, hubTombstonesCollection];

/** Marks the results of one request, and judges those that plugins offer for it. */
export class ResultMarks {
  readonly #replica: Replica;
  readonly #request: OperationRequest;
  readonly #rights: Rights;
  #caller: string;
  readonly #roles: string;
  /** The console and the commands act on what they read. */
  readonly #isAdmin: boolean;
  /** A result that has passed as a hit must not fail its request because of a write in the meantime. */
  readonly #verdictsByToken = new Map<string, boolean>();
  /** Of the latest result that this request has made. */
  #own: Required<Mark> | undefined;

  constructor(replica: Replica, request: OperationRequest, rights: Rights) {
    const { principal, extensions } = request;
    this.#replica = replica;
    this.#request = request;
    this.#rights = rights;
    const caller = [principal.subject, rights.key, extensions?.viewAs, extensions?.asAdmin];
    // A result with identities has members that another request has not asked for.
    this.#caller = shortHash(JSON.stringify(asksForIdentities(request) ? [...caller, 'identify'] : caller));
    this.#roles = JSON.stringify(principal.roles);
    this.#isAdmin = principal.isAdmin || actsAsAdmin(request, rights);
  }

  /** Marks further results so that they fit no other request. */
  disown(): void {
    this.#caller = randomUUID();
  }

  /** The results so far are outdated. */
  renew(): void {
    this.#own = undefined;
    this.#verdictsByToken.clear();
  }

  marked(result: ExecutionResult, operation: Operation, token: string | undefined): ExecutionResult {
    const isQuery = operation.definition.operation === 'query';
    const id = this.#own?.madeBy.id ?? randomUUID();
    const isVolatile = isQuery && (selectsVolatile(operation) || (token === undefined && !operation.isIntrospection));
    this.#own = { madeFor: this.#caller, madeBy: { id, roles: this.#roles, token, isQuery, isVolatile } };
    return this.withMark(result);
  }

  /** A result without a mark gets that of this request's execution, from which a plugin has derived it. */
  withMark(result: ExecutionResult): ExecutionResult {
    if (this.#own === undefined || result.extensions?.madeFor !== undefined) return result;
    return { ...result, extensions: { ...result.extensions, ...this.#own } };
  }

  /** Whether the caller must not see the result. */
  isForbidden({ extensions }: ExecutionResult): boolean {
    const { madeFor, madeBy }: Mark = extensions ?? {};
    if (madeFor === undefined || this.#isOwn(madeBy)) return false;
    if (madeFor !== this.#caller) return true;
    if (madeBy?.token === undefined) return false;
    const { token, isQuery } = madeBy;
    const mayShow =
      this.#verdictsByToken.get(token) ??
      isCertain(() => this.#hasNoErasureSince(token) && (!isQuery || this.#hasKeptSightSince(token)));
    this.#verdictsByToken.set(token, mayShow);
    return !mayShow;
  }

  /** Whether the operation has to run, although a plugin offers this result. */
  isMiss(result: ExecutionResult): boolean {
    const { madeFor, madeBy }: Mark = result.extensions ?? {};
    if (madeFor === undefined || this.#isOwn(madeBy)) return false;
    if (madeBy === undefined || madeBy.isVolatile || this.#request.extensions?.live === true) return true;
    if (madeFor !== this.#caller || madeBy.roles !== this.#roles) return true;
    // With `invalidateViaMutation: false`, the cache stores mutations too. Other plugins may repeat a result on
    // purpose, to prevent a second write.
    if (!madeBy.isQuery) return hasEntityTag(result);
    const { token } = madeBy;
    if (token === undefined) return false;
    if (this.#isAdmin || asksToCatchUp(this.#request) || this.isForbidden(result)) return true;
    return !isCertain(() => tokensOf(this.#request).every((awaited) => includes(token, awaited)));
  }

  #isOwn(making: Making | undefined): boolean {
    return making !== undefined && making.id === this.#own?.madeBy.id;
  }

  #hasKeptSightSince(token: string): boolean {
    const changesIn = (name: string) => this.#replica.changesSince(name, token, liveLimits.cachedResultChanges);
    return !mayHaveLostSight(this.#rights, this.#replica.watches.reader, changesIn);
  }

  #hasNoErasureSince(token: string): boolean {
    const replica = this.#replica;
    return erasureCollections.every(
      (name) => replica.watches.reader.count(name) === 0 || replica.changesSince(name, token)?.length === 0,
    );
  }
}

export function withoutMark(result: ExecutionResult): ExecutionResult {
  const { madeFor: _for, madeBy: _by, ...extensions } = result.extensions ?? {};
  return { ...result, extensions };
}

/** False also for tokens that only a replica could compare, such as those of two sites. */
function includes(shownToken: string, awaitedToken: string): boolean {
  const shown = decodeToken(shownToken, 'token');
  const awaited = decodeToken(awaitedToken, 'token');
  return shown.log === awaited.log && shown.position >= awaited.position && awaited.journaled.size === 0;
}

/** A malformed token, or a replica that is not ready, is for the execution to report. */
function isCertain(test: () => boolean): boolean {
  try {
    return test();
  } catch (error) {
    if (error instanceof TidelineError) return false;
    throw error;
  }
}
