/** Resolvers that show the links between sites, and the commands of their operators. docs/guide/watching-links.md. */
import { type DescribedShare, describedScopes } from '../access/described-scopes.ts';
import { BadUserInputError } from '../common/errors.ts';
import { recallsCollection } from '../replica/values/collections.ts';
import { checkAdmin } from './admin-only.ts';
import { checkId } from './arguments.ts';
import type { Context } from './context.ts';
import { inspectionFor } from './inspection.ts';
import { type HubLinkStatus, type SpokeLinkStatus, spokeLinksCollection } from './link-status.ts';
import { transactionOf } from './write-requests.ts';

/** Everybody may know whether the site is in touch with its hub. Problems and addresses are for the admin. */
export function hub(_: unknown, __: unknown, { inspection, reader }: Context): HubLinkStatus | undefined {
  const status = inspection?.().links.hub();
  if (status === undefined || reader.isUnlimited) return status;
  const { name, state, sinceMilliseconds, backlog, lagSeconds } = status;
  return { name, state, sinceMilliseconds, backlog, lagSeconds };
}

/** @throws {ForbiddenError} */
export const spokes = (_: unknown, __: unknown, context: Context): readonly SpokeLinkStatus[] =>
  inspectionFor(context, 'spokes').links.spokes();

/**
 * Describes the scopes of the definitions, for `tideline check`.
 * @throws {ForbiddenError}
 */
export function sharedCollections(_: unknown, __: unknown, context: Context): readonly DescribedShare[] {
  checkAdmin(context, 'sharedCollections');
  return describedScopes(context.definitions);
}

/**
 * Lets a paused spoke go on, although its hub has lost writes (S15).
 * @throws {ForbiddenError} @throws {BadUserInputError}
 */
export async function acceptLoss(_: unknown, __: unknown, context: Context): Promise<boolean> {
  const { links } = inspectionFor(context, 'acceptLoss');
  if (links.hub() === undefined)
    throw new BadUserInputError('acceptLoss', 'this site is no spoke: send it to each spoke that waits');
  if (!context.isDryRun) await links.acceptLoss();
  return true;
}

/**
 * Has a restored hub fetch a spoke's copies of the documents that it has lost.
 * @throws {ForbiddenError} @throws {BadUserInputError}
 */
export function takeBackCopies(_: unknown, { spoke }: { readonly spoke: string }, context: Context): boolean {
  const { links } = inspectionFor(context, 'takeBackCopies');
  if (links.hub() !== undefined)
    throw new BadUserInputError('takeBackCopies', 'this site is a spoke: send it to the hub');
  if (!links.spokes().some(({ name }) => name === spoke))
    throw new BadUserInputError('spoke', 'no spoke of this name has linked: name one of replica { spokes { name } }');
  transactionOf(context).request((writer) => {
    writer.upsert(recallsCollection, spoke, {}, 'MERGE', () => false);
    return [spoke];
  });
  return true;
}

/** @throws {ForbiddenError} */
export async function forgetSpoke(_: unknown, args: { readonly name: string }, context: Context): Promise<boolean> {
  checkAdmin(context, 'forgetSpoke');
  const name = checkId(args.name, 'name');
  if (!context.isDryRun) await context.inspection?.().links.dismissDecider(name);
  return await context.turns.run(forgetting(context, name));
}

function* forgetting(context: Context, name: string) {
  const removed = yield* transactionOf(context).requestInSteps(function* (writer) {
    return (yield* writer.remove(spokeLinksCollection, name, context.definitions)) ? [name] : [];
  });
  return removed.length > 0;
}
