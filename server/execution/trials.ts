/** Requests with which the admin tries something: as another principal, or without a commit. docs/guide/view-as.md */
import type { Principal } from '../../access/principal.ts';
import type { Rights } from '../../access/rights.ts';
import { BadUserInputError, ForbiddenError } from '../../common/errors.ts';
import { accessLimits } from '../../common/limits/access.ts';
import type { Operation } from '../operation/operation-cache.ts';
import { isDryRun, type OperationRequest } from '../operation/request.ts';
import type { Result } from '../operation/result.ts';

export interface TrialOptions {
  readonly rightsOf: (principal: Principal) => Rights;
  /** The principal that `extensions.viewAs` describes. @throws {BadUserInputError} */
  readonly viewedAs: (described: unknown) => Principal;
}

/**
 * The request with the principal as whom it acts. Its client, which pays for it, stays that of its sender.
 * A dry run is for the admin, too: others could try passwords past a count of attempts, which is never stored.
 * @throws {ForbiddenError} @throws {BadUserInputError}
 */
export function asTried(request: OperationRequest, { definition }: Operation, options: TrialOptions): OperationRequest {
  const viewAs = request.extensions?.viewAs ?? undefined;
  const dryRun = request.extensions?.dryRun ?? false;
  if (viewAs === undefined && dryRun === false) return request;
  if (!options.rightsOf(request.principal).isUnlimited) {
    const name = viewAs === undefined ? 'dryRun' : 'viewAs';
    throw new ForbiddenError(`${name} is for the admin only: send ADMIN_SECRET`, { argument: `extensions.${name}` });
  }
  if (typeof dryRun !== 'boolean') throw new BadUserInputError('extensions.dryRun', 'must be true or false');
  if (viewAs === undefined) return request;
  if (definition.operation === 'mutation' && !dryRun)
    throw new BadUserInputError('extensions.viewAs', 'writes nothing in the name of another: add "dryRun": true');
  const viewed = definition.operation === 'subscription' ? 'unexplained' : 'explained';
  return { ...request, principal: { ...options.viewedAs(viewAs), viewed } };
}

const cut = `extensions.access lists only ${accessLimits.accessDecisions} decisions: ask for fewer documents to see others`;

/** The result with the mark of a dry run, and with the decisions of the rules. */
export function shownAsTried(result: Result, request: OperationRequest, { rightsOf }: TrialOptions): Result {
  const decisions = request.principal.viewed && rightsOf(request.principal).decisions;
  const dryRun = isDryRun(request);
  if (!decisions && !dryRun) return result;
  const extensions = {
    ...result.extensions,
    ...(dryRun && { dryRun }),
    ...(decisions && { access: decisions.all }),
    ...(decisions?.isCut && { warnings: [...(result.extensions?.warnings ?? []), cut] }),
  };
  return { ...result, extensions };
}
