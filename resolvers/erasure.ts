/** Resolvers of erasures, and the tool by which own code asks for an erasure. */
import { BadUserInputError, ForbiddenError } from '../common/errors.ts';
import { invariant } from '../common/invariant.ts';
import { erasureLimits } from '../common/limits/erasure.ts';
import type { DocumentName } from '../replica/crdt/delta.ts';
import { erasuresCollection, tombstoneId } from '../replica/erasure/tombstones.ts';
import { checkCollection, checkId } from './arguments.ts';
import type { Context } from './context.ts';
import { checkName, namedId } from './document-names.ts';
import type { ErasureReport } from './erasure-report.ts';
import { inspectionFor } from './inspection.ts';
import { checkSpelling } from './misspelt-collection.ts';
import { endSessionsOf } from './viewer.ts';
import { transactionOf } from './write-requests.ts';

export interface EraseOptions {
  readonly subject?: string | null | undefined;
}

const nameIn = (context: Context, { collection, id }: DocumentName): DocumentName => ({
  collection: checkCollection(collection),
  id: namedId(context.reader, checkName(context, collection, id)),
});

/**
 * Refuses an erasure at a spoke that reaches a shared collection: the spoke has only a part of the dependents, and none
 * of the hub's history (X9).
 * @throws {ForbiddenError}
 */
function checkLocal({ replica, definitions }: Context, first: string): void {
  const reached = new Set([first]);
  for (const name of reached) {
    if (replica.isShared(name))
      throw new ForbiddenError(`the hub shares ${name} with this site: erase at the hub, which reaches all spokes`);
    for (const { collection } of definitions.get(name)?.dependents ?? []) reached.add(collection);
  }
}

/** @returns false if the caller may not see the document @throws {ForbiddenError} the caller may not remove it */
export function eraseDocument(context: Context, collection: string, id: string, options: EraseOptions = {}): boolean {
  const name = nameIn(context, { collection, id });
  const subject = typeof options.subject === 'string' ? checkId(options.subject, 'subject') : undefined;
  checkLocal(context, collection);
  const erased = transactionOf(context).request((writer) =>
    writer.atomically(() => writer.erase(name, subject)) ? [name.id] : [],
  );
  if (erased.length > 0 && subject !== undefined) endSessionsOf(context.asAdmin(), subject);
  return erased.length > 0;
}

export function erase(_: unknown, args: DocumentName & EraseOptions, context: Context): ErasureReport {
  const { erasures } = inspectionFor(context, 'erase');
  const key = tombstoneId(nameIn(context, args));
  eraseDocument(context, args.collection, args.id, args);
  const record = context.reader.system(erasuresCollection, key);
  invariant(record !== undefined, 'a request leaves a record');
  return erasures.of(record);
}

export function erasure(_: unknown, args: DocumentName, context: Context): ErasureReport | undefined {
  const { erasures } = inspectionFor(context, 'erasure');
  const record = context.reader.system(erasuresCollection, tombstoneId(nameIn(context, args)));
  return record && erasures.of(record);
}

export function erasures(_: unknown, { first }: { readonly first: number }, context: Context) {
  const inspection = inspectionFor(context, 'erasures');
  if (first < 0 || first > erasureLimits.listed)
    throw new BadUserInputError('first', `it must be from 0 to ${erasureLimits.listed}`);
  return inspection.erasures.latest(first);
}

export async function erasurePreview(_: unknown, args: DocumentName, context: Context) {
  const { erasures } = inspectionFor(context, 'erasurePreview');
  const name = nameIn(context, args);
  checkLocal(context, name.collection);
  await context.turns.run(checkSpelling(name.collection, context));
  return erasures.preview(name);
}
