/** Looks for what new definitions would hide at this site, and runs `migrate` over the documents that it mends. */
import { TidelineError } from '../../../common/errors.ts';
import { logLimits } from '../../../common/limits/log.ts';
import type { Definitions } from '../../../definitions/definitions.ts';
import { narrowingChanges, type ShapeChange } from '../../../definitions/losses.ts';
import { asStored } from '../../../replica/query/stored-document.ts';
import type { Replica } from '../../../replica/replica.ts';
import { migrateDocuments } from '../../../resolvers/migration.ts';
import { actorOf, isPassing, type JobAccess } from '../../jobs/tools.ts';
import { type Counting, documentPages } from '../defaults/missing-values.ts';
import { hasBeenNonNull } from '../defaults/site-record.ts';
import { LossReport } from './loss-report.ts';
import { recordedShapes } from './shape-records.ts';

/** The collections whose documents must be read. */
export function narrowedCollections(replica: Replica, definitions: Definitions): readonly ShapeChange[] {
  // The hub mends shared documents, and a spoke gets them only once it has started.
  const shared = replica.hub.status?.shared ?? [];
  return narrowingChanges(definitions, recordedShapes(replica), hasBeenNonNull(replica)).filter(
    ({ definition: { name } }) => !shared.includes(name) && replica.watches.reader.count(name) > 0,
  );
}

export interface FoundLosses {
  /** Undefined if the server may start. */
  readonly refusal: readonly string[] | undefined;
  /** The collections that need `migrateLosses` first. */
  readonly mendable: readonly ShapeChange[];
}

export async function findLosses(changes: readonly ShapeChange[], counting: Counting): Promise<FoundLosses> {
  const report = new LossReport();
  const mendable = new Set<ShapeChange>();
  for (const change of changes)
    for await (const documents of documentPages(change.definition.name, counting))
      for (const document of documents) if (report.add(change, asStored(document))) mendable.add(change);
  return { refusal: report.lines(), mendable: [...mendable] };
}

/** @returns why the server must not start, if a write is refused. The documents before it stay migrated */
export async function migrateLosses(
  change: ShapeChange,
  access: JobAccess,
  counting: Counting,
): Promise<readonly string[] | undefined> {
  const { name } = change.definition;
  for await (const documents of documentPages(name, counting)) {
    const ids = documents.filter((document) => change.lossesIn(asStored(document)).length > 0).map(({ id }) => id);
    const problems = ids.length === 0 ? [] : await migratePatiently(name, ids, access, counting);
    if (problems.length > 0)
      return [
        `These definitions would hide stored documents or values, as migrate cannot write to ${name}:`,
        ...problems.map((problem) => `  ${problem}`),
        'Mend migrate. Or start with the changed fields as json() without required, and mend the documents.',
      ];
  }
  return undefined;
}

const actor = actorOf('migrate');

/** @returns why documents stay as they are */
async function migratePatiently(collection: string, ids: readonly string[], access: JobAccess, { pause }: Counting) {
  for (;;) {
    try {
      let problems: readonly string[] = [];
      await access.write(actor, undefined, async (context) => {
        const outcomes = await migrateDocuments(undefined, { collection, ids }, context);
        problems = outcomes.flatMap(({ id, problem }) => (problem === null ? [] : `${JSON.stringify(id)}: ${problem}`));
      });
      return problems;
    } catch (error) {
      if (!(error instanceof TidelineError)) throw error;
      if (!isPassing(error)) return [error.message];
      await pause(logLimits.heartbeatMilliseconds);
    }
  }
}
