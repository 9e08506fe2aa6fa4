/** The requests of `tideline undo`. Each may be sent again, as an undo counts once. */
import { randomUUID } from 'node:crypto';
import * as z from 'zod';
import { documentLimits } from '../../common/limits/documents.ts';
import { memoized } from '../../common/memoized.ts';
import { builtInFields } from './built-in-fields.ts';
import { RefusedError, type Server } from './server.ts';

const [text, number] = [z.string(), z.number()];
const document = z.record(text, z.unknown()).nullable();
const counts = z.array(z.object({ collection: text, created: number, updated: number, removed: number }));
const reportType = z.object({
  restored: number,
  skipped: z.array(z.object({ collection: text, id: text, path: text.nullable(), reason: text })),
  skippedCount: number,
  counts,
  samples: z.array(z.object({ collection: text, id: text, before: document, after: document })),
  cascades: z.array(text),
});
const pageType = z.object({
  nodes: z.array(z.object({ transaction: text, time: text, subject: text.nullable(), isUndone: z.boolean(), counts })),
  next: text.nullable(),
  completeSince: text,
  hasRefreshes: z.boolean(),
});

export type Counts = z.infer<typeof counts>;
/** `isWhole` is false if another part follows. */
export type Report = z.infer<typeof reportType> & { readonly isWhole: boolean };

export interface Asked {
  readonly transaction: string;
  readonly collection?: string | undefined;
  readonly whole?: boolean | undefined;
}

export interface Search {
  readonly since: string;
  readonly until?: string;
  readonly subject?: string;
  readonly collection?: string;
}

const fieldsOf = memoized(builtInFields);

const undoing = (field: string) => `mutation ($transaction: ID!, $collection: String, $first: Int, $whole: Boolean!) {
  ${field}(transaction: $transaction, collection: $collection, first: $first, whole: $whole) {
    restored skipped { collection id path reason } skippedCount cascades
    counts { collection created updated removed } samples { collection id before after }
  }
}`;

const listing = (field: string) => `query ($since: DateTime!, $subject: String, $collection: String, $after: String) {
  ${field}(since: $since, subject: $subject, collection: $collection, after: $after) {
    nodes { transaction time subject isUndone counts { collection created updated removed } }
    next completeSince hasRefreshes
  }
}`;

/** A removal is small, but its documents may be too large for one transaction. */
export async function* undoInParts(server: Server, asked: Asked, dryRun: boolean): AsyncGenerator<Report, undefined> {
  const mutation = undoing((await fieldsOf(server))('mutation', 'undoDocuments'));
  const { transaction, collection, whole = false } = asked;
  let first: number | undefined;
  for (let isWhole = false; !isWhole;) {
    try {
      // Without a key, a repetition after a lost answer would report nothing restored.
      const extensions = dryRun ? { dryRun } : { idempotencyKey: randomUUID() };
      const report = reportType.parse(
        (await server.ask(mutation, { transaction, collection, first, whole }, extensions)).undoDocuments,
      );
      isWhole = report.restored !== first;
      yield { ...report, isWhole };
    } catch (error) {
      const code = error instanceof RefusedError ? error.code : undefined;
      if (code === 'RESULT_NOT_KEPT') console.error('A part is undone, but its answer was lost: the counts lack it.');
      else if (code === 'PAYLOAD_TOO_LARGE' && first !== 1 && !whole)
        first = Math.ceil((first ?? documentLimits.transactionDocuments) / 4);
      else throw error;
    }
  }
}

/** Newest first. */
export async function transactionsOf(server: Server, { since, until, subject, collection }: Search) {
  const query = listing((await fieldsOf(server))('query', 'undoableTransactions'));
  const pages: z.infer<typeof pageType>[] = [];
  for (let after: string | null | undefined; after !== null; after = pages.at(-1)?.next)
    pages.push(pageType.parse((await server.ask(query, { since, subject, collection, after })).undoableTransactions));
  return {
    nodes: pages.flatMap(({ nodes }) => nodes).filter(({ time }) => until === undefined || time <= until),
    completeSince: pages.at(-1)?.completeSince ?? since,
    hasRefreshes: pages.some(({ hasRefreshes }) => hasRefreshes),
  };
}
