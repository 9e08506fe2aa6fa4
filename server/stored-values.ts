/**
 * Checks stored documents against changed definitions at the start: logs a line for each field with values that do not
 * fit.
 */
import { HistoryUnavailableError } from '../common/errors.ts';
import { snapshotLimits } from '../common/limits/snapshots.ts';
import { telemetryLimits } from '../common/limits/telemetry.ts';
import type { Logger } from '../common/logger.ts';
import type { CollectionDefinition, Definitions } from '../definitions/definitions.ts';
import { fitsWhole } from '../definitions/misfits.ts';
import { definedFields, kindName } from '../definitions/values.ts';
import { fieldReader } from '../replica/query/filters/fields.ts';
import type { Replica } from '../replica/replica.ts';
import { formatKeypath } from '../replica/values/keypath.ts';

/**
 * Checks the first documents of each defined collection, in short turns, over one view per collection. To read all of a
 * large one would slow down the first minutes after each start.
 * @param isOver whether the replica is closed, or closing
 */
export async function reportMisfits(
  replica: Replica,
  { collections }: Definitions,
  logger: Logger,
  isOver: () => boolean,
): Promise<void> {
  for (const definition of collections) {
    try {
      await reportCollection(replica, definition, logger, isOver);
    } catch (error) {
      if (isOver()) return;
      if (!(error instanceof HistoryUnavailableError)) throw error;
      const collection = definition.name;
      logger.info({ collection }, 'the collection could not be checked against its definition in time');
    }
  }
}

async function reportCollection(
  replica: Replica,
  definition: CollectionDefinition,
  logger: Logger,
  isOver: () => boolean,
): Promise<void> {
  const { name: collection } = definition;
  const fields = definedFields(definition).map(({ path, field }) => ({
    path,
    field,
    read: fieldReader(path),
    count: 0,
  }));
  using view = replica.read();
  const isPartial = view.count(collection) > telemetryLimits.documentsCheckedAtStart;
  let checked = 0;
  for (const document of view.all(collection)) {
    for (const each of fields) {
      const value = each.read(document);
      if (value !== undefined && !fitsWhole(each.field, value)) each.count += 1;
    }
    checked += 1;
    if (checked === telemetryLimits.documentsCheckedAtStart) break;
    if (checked % snapshotLimits.chunkDocuments !== 0) continue;
    await replica.turns.pause('background');
    if (isOver()) return;
  }
  for (const { path, field, count } of fields) {
    if (count === 0) continue;
    const keypath = formatKeypath(path);
    const some = isPartial ? `${count} of the first ${checked}` : count;
    const problem = `${keypath} of ${collection} is defined as ${kindName(field)}, but ${some} stored documents have another type of value there`;
    logger.warn({ collection, field: keypath, documents: count }, `${problem}: the typed API shows null for them`);
  }
}
