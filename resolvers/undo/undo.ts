/** The mutations that undo a transaction, and the list from which an operator chooses. */

import { authorOfJob } from '../../access/author.ts';
import { BadUserInputError } from '../../common/errors.ts';
import { undoLimits } from '../../common/limits/history.ts';
import { keyOf } from '../../replica/crdt/delta.ts';
import { converted, type MaybePromise, type Steps } from '../../replica/environment/turns.ts';
import { cascadesJob } from '../../replica/hub-records/pending-cascades.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { DocumentWriter } from '../../replica/transaction.ts';
import { Lineages } from '../../replica/undo/lineage.ts';
import { formatKeypath } from '../../replica/values/keypath.ts';
import { completionAuthor, type DocumentVersion } from '../../replica/versions.ts';
import { checkAdmin } from '../admin-only.ts';
import type { Context } from '../context.ts';
import { value } from '../document.ts';
import { checkSpelling } from '../misspelt-collection.ts';
import { transactionOf } from '../write-requests.ts';
import { transactionNamed } from './alias.ts';
import { cascadesOf } from './cascades.ts';
import { keptVersions, takeBack, type UndoArguments, type Undone } from './take-back.ts';

export type UndoResult = ReturnType<typeof resultOf>;
export type UndoReport = ReturnType<typeof reportOf>;
export type UndoCount = { readonly collection: string } & Record<DocumentVersion['kind'], number>;

export interface UndoableTransaction extends Pick<DocumentVersion, 'transaction' | 'time' | 'subject'> {
  readonly isUndone: boolean;
  readonly counts: UndoCount[];
}

export interface UndoableTransactions {
  readonly nodes: readonly UndoableTransaction[];
  readonly next: string | null;
  readonly completeSince: number;
  readonly hasRefreshes: boolean;
}

/** A request can only return documents or texts. */
const parsed = <Result>(context: Context, texts: Steps<readonly string[]>): MaybePromise<Result> =>
  context.turns.run(converted(texts, ([text = '']): Result => JSON.parse(text)));

export function undo(_: unknown, { transaction, whole }: UndoArguments, context: Context): MaybePromise<UndoResult> {
  const texts = transactionOf(context).requestUnjudged(function* (writer, touched) {
    const asked = { transaction: transactionNamed(transaction, context), whole };
    return [JSON.stringify(resultOf(yield* takeBack(writer, asked, context, touched)))];
  });
  return parsed(context, texts);
}

export function undoDocuments(_: unknown, asked: UndoArguments, context: Context): MaybePromise<UndoReport> {
  checkAdmin(context, 'undoDocuments');
  if ((asked.first ?? 1) < 1) throw new BadUserInputError('first', 'must be at least 1');
  if (asked.whole && (asked.collection ?? asked.first) != null)
    throw new BadUserInputError('whole', 'takes back all of a transaction: leave out collection and first');
  const texts = transactionOf(context).requestUnjudged(function* (writer, touched) {
    if (asked.collection && context.isDryRun) yield* checkSpelling(asked.collection, context);
    const undone = yield* takeBack(writer, asked, context, touched);
    return [JSON.stringify(reportOf(undone, yield* cascadesOf(asked.transaction, context), writer, context))];
  });
  return parsed(context, texts);
}

const resultOf = ({ written, skipped }: Undone) => ({
  restored: written.length,
  skipped: skipped.slice(0, undoLimits.listedSkips).map(({ version: { collection, id }, path, reason }) => {
    return { collection, id, path: path.length === 0 ? null : formatKeypath(path), reason };
  }),
});

function reportOf(undone: Undone, cascades: readonly string[], writer: DocumentWriter, context: Context) {
  const counts: UndoCount[] = [];
  for (const { version, kind } of undone.written) count(counts, version.collection, kind);
  const counted = new Set(undone.written.map(({ version }) => keyOf(version)));
  for (const { referrer } of undone.written.flatMap(({ followers }) => followers)) {
    const { collection, id } = referrer;
    if (!counted.has(keyOf(referrer))) count(counts, collection, writer.stored(collection, id) ? 'updated' : 'removed');
    counted.add(keyOf(referrer));
  }
  const shown = (document: StoredDocument | undefined) => (document ? value(document, {}, context) : null);
  // The log records the result of a request with an idempotency key, where no erasure would find the values.
  const sampled = context.isDryRun ? undone.written.slice(0, undoLimits.samples) : [];
  const samples = sampled.map(({ version: { collection, id }, present }) => {
    return { collection, id, before: shown(present), after: shown(writer.stored(collection, id)) };
  });
  return { ...resultOf(undone), skippedCount: undone.skipped.length, counts, samples, cascades };
}

function count(counts: UndoCount[], collection: string, kind: DocumentVersion['kind']): void {
  const known = counts.findLast((one) => one.collection === collection);
  if (known) known[kind] += 1;
  else counts.push({ collection, created: 0, updated: 0, removed: 0, [kind]: 1 });
}

type Search = { readonly since: string } & Partial<
  Record<'subject' | 'collection' | 'after', string | null | undefined>
>;

export function undoableTransactions(_: unknown, search: Search, context: Context): MaybePromise<UndoableTransactions> {
  checkAdmin(context, 'undoableTransactions');
  if (!/^\d{1,15}$/.test(search.after ?? '0'))
    throw new BadUserInputError('after', 'must be the next of an earlier page');
  return context.turns.run(listed(search, context));
}

/** Leaves out the undos of listed transactions, so a second run takes back nothing that the first has mended. */
function* listed({ subject, collection, after, ...search }: Search, context: Context): Steps<UndoableTransactions> {
  const [versions, since] = [keptVersions(context), Date.parse(search.since)];
  if (collection) yield* checkSpelling(collection, context);
  const [lineages, ofCascades] = [new Lineages(versions), authorOfJob(cascadesJob)];
  const firstOf = (transaction: string | undefined) => {
    const [first] = (transaction && versions.ofTransaction(transaction)) || [];
    return first;
  };
  const isWanted = (version: DocumentVersion) =>
    version.time >= since && (subject == null || version.subject === subject);
  const nodes: UndoableTransaction[] = [];
  let [read, hasRefreshes] = [0, false];
  let last: DocumentVersion | undefined;
  let next: string | null = null;
  for (const version of versions.since(since, after ? Number(after) : undefined)) {
    const { transaction, time } = version;
    if (last && transaction !== last.transaction && read >= undoLimits.searchedVersions) {
      next = String(last.number);
      break;
    }
    hasRefreshes ||= version.isFromHub;
    // The hub's cascades come back after their parent, and a completion with its removal (H35).
    const isListed = !version.isFromHub && version.author !== ofCascades && version.author !== completionAuthor;
    if (transaction !== last?.transaction && isListed && isWanted(version)) {
      const undone = firstOf(version.undoes);
      if (!undone || !isWanted(undone))
        nodes.push({
          transaction,
          time,
          subject: version.subject,
          isUndone: yield* lineages.isUndone(version),
          counts: [],
        });
    }
    const node = nodes.at(-1);
    if (node?.transaction === transaction) count(node.counts, version.collection, version.kind);
    [last, read] = [version, read + 1];
    yield;
  }
  const concerned = nodes.filter(
    ({ counts }) => collection == null || counts.some((one) => one.collection === collection),
  );
  return { nodes: concerned, next, hasRefreshes, completeSince: versions.status()?.completeSince ?? 0 };
}
