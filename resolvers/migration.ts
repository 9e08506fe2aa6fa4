/** The mutation behind `tideline migrate`. */

import { BadUserInputError } from '../common/errors.ts';
import { migrationLimits } from '../common/limits/migrations.ts';
import type { CollectionDefinition } from '../definitions/definitions.ts';
import { namedPath } from '../definitions/renames.ts';
import { staleResults } from '../definitions/stale-results.ts';
import { definedFields, fieldAt, rootOf } from '../definitions/values.ts';
import { valueAt } from '../replica/crdt/document.ts';
import { converted, each, type MaybePromise } from '../replica/environment/turns.ts';
import { asStored, type StoredDocument } from '../replica/query/stored-document.ts';
import { checkDocumentCount } from '../replica/transaction.ts';
import { isBlank } from '../replica/values/blank.ts';
import { formatKeypath, type Path } from '../replica/values/keypath.ts';
import type { Versions } from '../replica/versions.ts';
import { checkAdmin } from './admin-only.ts';
import type { Context } from './context.ts';
import { openCollection } from './open-collections.ts';
import { checkTargetsAtCommit } from './reference-targets.ts';
import { transactionOf } from './write-requests.ts';

export interface MigratedDocument {
  readonly id: string;
  /** Null if it was changed. */
  readonly problem: string | null;
  readonly isWarning: boolean;
  readonly clearedFields?: readonly string[] | undefined;
}

interface Arguments {
  readonly collection: string;
  readonly ids: readonly string[];
  readonly defaults?: boolean | null | undefined;
  readonly warnings?: boolean | null | undefined;
}

export function migrateDocuments(
  _: unknown,
  { collection, ids, defaults, warnings }: Arguments,
  context: Context,
): MaybePromise<readonly MigratedDocument[]> {
  openCollection(context, collection);
  checkAdmin(context, 'migrateDocuments');
  const definition = context.definitions.get(collection);
  if (defaults && !definition?.impliesDefaults)
    throw new BadUserInputError(
      'collection',
      `${collection} reads no defaults: name a defined collection, and turn off neither api.nonNull nor api.readDefaults`,
    );
  if (definition === undefined || !(defaults || definition.migrate))
    throw new BadUserInputError('collection', `${collection} has no migrate at this replica: deploy it first`);
  checkDocumentCount(ids.length);
  // A request can only return documents or texts.
  const texts = transactionOf(context).requestInSteps(function* (writer) {
    const listed: string[] = [];
    const { versions } = context.replica;
    const list = (entry: MigratedDocument) => listed.push(JSON.stringify(entry));
    const migrate = (id: string) => {
      const before = writer.get(collection, id);
      const { migrations } = writer;
      const outcome = defaults
        ? migrations.storeDefaults(definition, id)
        : migrations.migrateByCommand(definition, id, versions);
      const present = warnings && !defaults && writer.get(collection, id);
      if (present)
        for (const problem of warningsOf(definition, present, versions)) list({ id, problem, isWarning: true });
      if (outcome === undefined) return;
      const problem = 'problem' in outcome ? outcome.problem.slice(0, migrationLimits.migrateProblemCharacters) : null;
      const clearedFields = before && present ? clearedBetween(definition, before, present) : undefined;
      list({ id, problem, isWarning: false, clearedFields });
      if ('after' in outcome && outcome.after)
        checkTargetsAtCommit(writer, definition, { before, after: outcome.after }, formatKeypath);
    };
    yield* each(ids, migrate, migratedAtOnce);
    return listed;
  });
  return context.turns.run(converted(texts, (all) => all.map((text): MigratedDocument => JSON.parse(text))));
}

/** Warns of the new fields that may have missed a later edit of their old field. */
function warningsOf(definition: CollectionDefinition, document: StoredDocument, versions: Versions): readonly string[] {
  const nameOf = (key: string) => fieldAt(definition.fields, key)?.renamed ?? key;
  return staleResults(definition, asStored(document), versions).map(
    ({ key, source }) =>
      `${nameOf(key)} does not follow from ${nameOf(source)}, which was written later: check it, and set it`,
  );
}

/** The fields that have lost their values. A map stands for its members that are not deprecated. */
function clearedBetween(
  definition: CollectionDefinition,
  before: StoredDocument,
  after: StoredDocument,
): readonly string[] {
  const has = (document: StoredDocument, path: Path) => (valueAt(asStored(document).state, path) ?? null) !== null;
  const isCleared = (path: Path) => has(before, path) && !has(after, path);
  // A function that only tidies blank values away moves nothing.
  const mayHaveMoved = (path: Path) => !isBlank(valueAt(before.state, path)) && !isCleared(path.slice(0, -1));
  return definedFields(definition)
    .filter(({ field, path }) => isCleared(path) && (field.deprecated !== undefined || mayHaveMoved(path)))
    .map(({ path }) => formatKeypath(namedPath(rootOf(definition), path)));
}

/** Documents in one step: about a millisecond. */
const migratedAtOnce = 16;
