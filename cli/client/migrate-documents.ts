/** Runs a collection's `migrate` over the documents of a running server. Each batch is one transaction. */
import * as z from 'zod';
import { messageOf, RefusedError, type Server } from './server.ts';
import { type Progress, writeBatches } from './write-many.ts';

export interface Migration {
  readonly server: Server;
  readonly collection: string;
  readonly batchDocuments: number;
  readonly isDryRun: boolean;
  /** Stores the defaults that the documents read, instead of running `migrate`. */
  readonly storesDefaults?: boolean | undefined;
  /** Ends the work after the current batch. */
  readonly stopped: AbortSignal;
  readonly onProblem: (id: string, problem: string) => void;
  readonly onWarning: (id: string, warning: string) => void;
  /** Is called for each document in which `migrate` has cleared this deprecated field. */
  readonly onCleared: (field: string) => void;
  /** @param documents those of a batch, changed or not */
  readonly onBatch: (documents: number) => void;
}

const mutation = /* GraphQL */ `
  mutation Migrate($collection: String!, $ids: [ID!]!, $defaults: Boolean!) {
    migrateDocuments(collection: $collection, ids: $ids, defaults: $defaults, warnings: true) {
      _id problem isWarning clearedFields
    }
  }
`;

const answerType = z.object({
  migrateDocuments: z.array(
    z.object({
      _id: z.string(),
      problem: z.string().nullable(),
      isWarning: z.boolean(),
      clearedFields: z.array(z.string()),
    }),
  ),
});

/** @throws {RefusedError} the collection reads no defaults @throws {UnusableServerError} */
export async function checkDefaults(server: Server, collection: string): Promise<void> {
  await server.ask(mutation, { collection, ids: [], defaults: true }, { dryRun: true });
}

/** @param progress is updated, also if the work fails @throws {RefusedError} @throws {UnusableServerError} */
export async function migrateAll(migration: Migration, progress: Progress): Promise<void> {
  await writeBatches({ ...migration, where: undefined, onProgress() {} }, progress, async (ids) => {
    const changed = await migrateBatch(migration, ids);
    migration.onBatch(ids.length);
    return changed;
  });
}

/**
 * A unique key or `beforeCommit` refuses a whole transaction, so halves find the documents that cause it.
 * @returns the number of changed documents
 */
async function migrateBatch(migration: Migration, ids: readonly unknown[]): Promise<number> {
  const { server, collection, isDryRun, storesDefaults: defaults = false, onProblem, onWarning, onCleared } = migration;
  const send = (some: readonly unknown[]) =>
    server.ask(mutation, { collection, ids: some, defaults }, { dryRun: isDryRun });
  try {
    const listed = answerType.parse(await send(ids)).migrateDocuments;
    for (const { _id, problem, isWarning, clearedFields } of listed) {
      for (const field of clearedFields) onCleared(field);
      const report = isWarning ? onWarning : onProblem;
      if (problem !== null) report(_id, problem);
    }
    return listed.filter(({ problem }) => problem === null).length;
  } catch (error) {
    if (!(error instanceof RefusedError)) throw error;
    // This fails too, if no document is the cause.
    await send([]);
    if (ids.length === 1) {
      onProblem(String(ids[0]), messageOf(error));
      return 0;
    }
    const half = Math.ceil(ids.length / 2);
    const changed = await migrateBatch(migration, ids.slice(0, half));
    return changed + (await migrateBatch(migration, ids.slice(half)));
  }
}
