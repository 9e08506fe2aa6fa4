/** Undoes transactions in the given order, or previews that with dry runs. */
import type { Api } from '../api/client.ts';
import { asError, RequestError } from '../api/errors.ts';
import { operation } from '../api/operation.ts';
import type { JsonMap } from '../document/edits/json.ts';
import type { DocumentName } from '../document/operations.ts';

export interface UndoReport {
  readonly restored: number;
  readonly skippedCount: number;
  readonly skipped: readonly (DocumentName & { path: string | null; reason: string })[];
  readonly counts: readonly { collection: string; created: number; updated: number; removed: number }[];
  readonly samples: readonly (DocumentName & { before: JsonMap | null; after: JsonMap | null })[];
  readonly cascades: readonly string[];
}

export interface Outcome {
  readonly reports: readonly UndoReport[];
  /** A dry run saw only the first part of a large transaction. */
  readonly isPartial: boolean;
  /** It ended the run. The reports are of what came before. */
  readonly error?: Error;
}

const undoDocuments = operation<{ undoDocuments: UndoReport }, { transaction: string; first?: number }>(`
  mutation ConsoleUndo($transaction: ID!, $first: Int) {
    undoDocuments(transaction: $transaction, first: $first) {
      restored skippedCount skipped { collection id path reason } counts { collection created updated removed }
      samples { collection id before after } cascades
    }
  }`);

/** Parts stay small, because a busy site may not confirm a transaction near the limit in time. */
const largestPart = 250;

/** An undo counts once, so a second run continues a run that failed. */
export async function undoAll(api: Api, transactions: readonly string[], dryRun: boolean): Promise<Outcome> {
  const reports: UndoReport[] = [];
  let isPartial = false;
  for (const transaction of transactions) {
    for (let first: number | undefined, hasMore = true; hasMore;) {
      try {
        const report = (await api.request(undoDocuments, { transaction, first }, { extensions: { dryRun } }))
          .undoDocuments;
        hasMore = first !== undefined && !dryRun && report.restored > 0;
        // The last part lists the skipped documents again.
        reports.push(hasMore ? { ...report, skipped: [], skippedCount: 0 } : report);
      } catch (error) {
        const isTooLarge = error instanceof RequestError && error.code === 'PAYLOAD_TOO_LARGE';
        if (!isTooLarge || first === 1) return { reports, isPartial, error: asError(error) };
        first = first === undefined ? largestPart : Math.ceil(first / 8);
        isPartial = dryRun;
      }
    }
  }
  return { reports, isPartial };
}
