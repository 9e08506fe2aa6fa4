/** Resolvers that show which site decides a unique key, hand keys over, and list duplicates. */
import { BadUserInputError } from '../common/errors.ts';
import { hubSite, type Part } from './constraints/deciders.ts';
import type { Context } from './context.ts';
import { inspectionFor } from './inspection.ts';
import type { Duplicate } from './link-status.ts';

/** @throws {ForbiddenError} */
export const deciders = (_: unknown, __: unknown, context: Context): readonly Part[] =>
  inspectionFor(context, 'deciders').links.keyParts();

/** @throws {ForbiddenError} */
export const duplicates = (_: unknown, __: unknown, context: Context): readonly Duplicate[] =>
  inspectionFor(context, 'duplicates').links.duplicates();

interface HandOverArguments {
  readonly from?: string | null | undefined;
  readonly to?: string | null | undefined;
  readonly force: boolean;
}

/**
 * Makes another site the decider of a site's unique values (S42).
 * @throws {ForbiddenError} @throws {BadUserInputError}
 */
export function handOverKeys(_: unknown, args: HandOverArguments, context: Context): Promise<number> {
  const { links } = inspectionFor(context, 'handOverKeys');
  if (links.hub() !== undefined)
    throw new BadUserInputError('handOverKeys', 'this site is a spoke: send it to the hub');
  const sites = { from: args.from ?? hubSite, to: args.to ?? hubSite };
  if (sites.from === sites.to) throw new BadUserInputError('to', 'name another site than in from; null is the hub');
  const known = new Set([hubSite, ...links.keyParts().flatMap(({ site, spokes }) => [site, ...spokes])]);
  for (const [argument, site] of Object.entries(sites))
    if (!known.has(site))
      throw new BadUserInputError(
        argument,
        `no spoke ${JSON.stringify(site)} has linked with a scope that fixes a key: choose a candidate in replica.deciders, or null for the hub`,
      );
  return links.handOverKeys({ ...sites, isForced: args.force }, context.isDryRun);
}
