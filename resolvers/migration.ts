/** The mutation behind `tideline migrate`. */
import { BadUserInputError } from '../common/errors.ts';
import { migrationLimits } from '../common/limits/migrations.ts';
import { converted, each, type MaybePromise } from '../replica/environment/turns.ts';
import { checkDocumentCount } from '../replica/transaction.ts';
import { formatKeypath } from '../replica/values/keypath.ts';
import { checkAdmin } from './admin-only.ts';
import type { Context } from './context.ts';
import { openCollection } from './open-collections.ts';
import { checkTargetsAtCommit } from './reference-targets.ts';
import { transactionOf } from './write-requests.ts';

export interface MigratedDocument {
  readonly id: string;
  /** Null if it was changed. */
  readonly problem: string | null;
}

interface Arguments {
  readonly collection: string;
  readonly ids: readonly string[];
  readonly defaults?: boolean | null | undefined;
}

export function migrateDocuments(
  _: unknown,
  { collection, ids, defaults }: Arguments,
  context: Context,
): MaybePromise<readonly MigratedDocument[]> {
  openCollection(context, collection);
  checkAdmin(context, 'migrateDocuments');
  const definition = context.definitions.get(collection);
  if (defaults && !definition?.impliesDefaults)
    throw new BadUserInputError(
      'collection',
      `${collection} reads no defaults: name a collection that is defined with api.nonNull`,
    );
  if (definition === undefined || !(defaults || definition.migrate))
    throw new BadUserInputError('collection', `${collection} has no migrate at this replica: deploy it first`);
  checkDocumentCount(ids.length);
  // A request can only return documents or texts.
  const texts = transactionOf(context).requestInSteps(function* (writer) {
    const listed: string[] = [];
    const migrate = (id: string) => {
      const before = writer.get(collection, id);
      const { migrations } = writer;
      const outcome = defaults ? migrations.storeDefaults(definition, id) : migrations.migrateByCommand(definition, id);
      if (outcome === undefined) return;
      const problem = 'problem' in outcome ? outcome.problem.slice(0, migrationLimits.migrateProblemCharacters) : null;
      listed.push(JSON.stringify({ id, problem } satisfies MigratedDocument));
      if ('after' in outcome && outcome.after)
        checkTargetsAtCommit(writer, definition, { before, after: outcome.after }, formatKeypath);
    };
    yield* each(ids, migrate, migratedAtOnce);
    return listed;
  });
  return context.turns.run(converted(texts, (all) => all.map((text): MigratedDocument => JSON.parse(text))));
}

/** Documents in one step: about a millisecond. */
const migratedAtOnce = 16;
