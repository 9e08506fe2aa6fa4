/** Resolver of `Viewer.lossVerdicts`, which tells a device which of its rows a restore has lost. */
import { BadUserInputError } from '../../common/errors.ts';
import { lostRowLimits } from '../../common/limits/devices.ts';
import type { LossVerdict } from '../../common/loss-verdicts.ts';
import { ownersOf } from '../../definitions/owners.ts';
import { stateShowing } from '../../replica/crdt/lost-edits.ts';
import type { Steps } from '../../replica/environment/turns.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { checkDocument, checkId } from '../arguments.ts';
import type { Context } from '../context.ts';

interface LossArguments {
  readonly collection: string;
  readonly token: string;
  readonly rows: readonly unknown[];
}

/** @throws {BadUserInputError} @throws {PayloadTooLargeError} */
export async function lossVerdicts(args: LossArguments, context: Context): Promise<LossVerdict[]> {
  const { collection, token, rows } = args;
  const { definitions, replica } = context;
  context.documents?.checkScope(context.principal, collection, '');
  const definition = definitions.get(collection);
  if (definition === undefined || definition.api === false)
    throw new BadUserInputError('collection', 'the typed API has no such collection: name that of a scope');
  if (rows.length > lostRowLimits.pageRows)
    throw new BadUserInputError('rows', `may have at most ${lostRowLimits.pageRows} members`);
  const verdicts = await context.turns.run(verdictsOn(args, context));
  if (!verdicts.includes('SUPERSEDED')) return verdicts;
  // A device keeps a listed row that a later write has superseded. But if the device's version was only late (V9),
  // nothing was lost.
  const hasArrived = await replica.waitFor(token, 0).then(
    () => true,
    () => false,
  );
  return hasArrived ? verdicts.map((verdict) => (verdict === 'SUPERSEDED' ? 'SAME' : verdict)) : verdicts;
}

function* verdictsOn({ collection, token, rows }: LossArguments, context: Context): Steps<LossVerdict[]> {
  const { definitions, replica } = context;
  using judge = replica.lossJudge(token, (row) => ownersOf(definitions.collections, row));
  const verdicts: LossVerdict[] = [];
  for (const [place, row] of rows.entries()) {
    verdicts.push(yield* judge.verdictOn(claimedRow(collection, row, `rows.${place}`)));
    yield;
  }
  return verdicts;
}

function claimedRow(collection: string, json: unknown, argument: string): StoredDocument {
  const { id, fields } = checkDocument(json, argument);
  return { collection, id: checkId(id, `${argument}._id`), state: stateShowing(fields) };
}
