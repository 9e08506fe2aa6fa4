/** Judges a custom mutation whose device could not tell its effect, by what its resolver did and returned (V140). */
import type { GuardedWriter } from '../access/guarded-writer.ts';
import type { DocumentKey } from '../replica/query/indexes/document-reader.ts';
import type { ReportedOutcome } from './reported-outcome.ts';

export class ResolverRun {
  outcome: ReportedOutcome = 'success';
  /** A removal of a removed row counts too, because its aim is reached. */
  hasWritten = false;
  hasAskedForId = false;
  hasUsedAdmin = false;
  /** The rows that it has asked for by id, and has not found. */
  readonly missed: DocumentKey[] = [];

  /** @param isShared false if the resolver may do its work outside the store, as by sending a mail */
  hasSkipped(writer: GuardedWriter, isShared: boolean): boolean {
    const { outcome } = this;
    if (outcome === 'failure') return true;
    // A verdict on what the admin has found or written would tell the user of hidden documents.
    if (outcome === 'success' || this.hasUsedAdmin) return false;
    if (this.missed.some((row) => writer.wasRemoved(row))) return true;
    if (this.hasWritten) return false;
    // As in a write by filter, a search that finds nothing to change is the user's own condition.
    return outcome === 'negative' || (isShared && (outcome === 'unclear' || this.hasAskedForId));
  }
}
