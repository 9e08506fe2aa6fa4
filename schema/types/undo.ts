/** Adds `undo`, and the fields behind `tideline undo`. */
import {
  type UndoableTransaction,
  type UndoableTransactions,
  type UndoCount,
  type UndoReport,
  type UndoResult,
  undo,
  undoableTransactions,
  undoDocuments,
} from '../../resolvers/undo/undo.ts';
import type { Builder } from '../builder/builder.ts';

/** It is a `String`, because Relay's compiler selects an `id` of the type `ID` unasked. */
const formerId = {
  description: 'The `_id`.',
  deprecationReason: 'Use `documentId`: a normalizing cache merges objects with the same `id`.',
};

export function addUndo(builder: Builder): void {
  const skip = builder.objectRef<UndoResult['skipped'][number]>('UndoSkip').implement({
    description: 'What an undo left alone.',
    fields: (t) => ({
      collection: t.exposeString('collection', { description: 'Its name.' }),
      documentId: t.exposeID('id', { description: 'The `_id`.' }),
      id: t.exposeString('id', formerId),
      path: t.exposeString('path', { nullable: true, description: 'Null for the whole document.' }),
      reason: t.exposeString('reason', { description: 'Such as `WRITTEN_SINCE`.' }),
    }),
  });
  const restored = { description: 'The number of documents.' };
  const skipped = { description: 'The first 1,000.' };
  const result = builder.objectRef<UndoResult>('UndoResult').implement({
    description: 'What an undo did.',
    fields: (t) => ({
      restored: t.exposeInt('restored', restored),
      skipped: t.expose('skipped', { type: [skip], ...skipped }),
    }),
  });
  const count = builder.objectRef<UndoCount>('UndoCount').implement({
    description: 'The documents of one collection that a transaction writes.',
    fields: (t) => ({
      collection: t.exposeString('collection', { description: 'Its name.' }),
      created: t.exposeInt('created', { description: 'New documents, or documents that come back.' }),
      updated: t.exposeInt('updated', { description: 'Changed documents.' }),
      removed: t.exposeInt('removed', { description: 'Removed documents.' }),
    }),
  });
  const sample = builder.objectRef<UndoReport['samples'][number]>('UndoSample').implement({
    description: 'A document that an undo would write.',
    fields: (t) => ({
      collection: t.exposeString('collection', { description: 'Its name.' }),
      documentId: t.exposeID('id', { description: 'The `_id`.' }),
      id: t.exposeString('id', formerId),
      before: t.field({ type: 'JSON', nullable: true, description: 'As it is now.', resolve: ({ before }) => before }),
      after: t.field({ type: 'JSON', nullable: true, description: 'After the undo.', resolve: ({ after }) => after }),
    }),
  });
  const report = builder.objectRef<UndoReport>('UndoReport').implement({
    description: 'What an undo did, or would do.',
    fields: (t) => ({
      restored: t.exposeInt('restored', restored),
      skipped: t.expose('skipped', { type: [skip], ...skipped }),
      skippedCount: t.exposeInt('skippedCount', { description: 'With those that are not listed.' }),
      counts: t.expose('counts', { type: [count], description: 'What the undo does.' }),
      samples: t.expose('samples', { type: [sample], description: 'In a dry run, the first 10 documents.' }),
      cascades: t.exposeIDList('cascades', {
        description: "The hub's transactions for `onRemove`, which it undoes next.",
      }),
    }),
  });
  const undoable = builder.objectRef<UndoableTransaction>('UndoableTransaction').implement({
    description: 'A transaction in the history.',
    fields: (t) => ({
      transaction: t.exposeID('transaction', { description: 'Its id.' }),
      time: t.expose('time', { type: 'DateTime', description: 'When a server took it.' }),
      subject: t.exposeString('subject', { nullable: true, description: 'Who wrote.' }),
      isUndone: t.exposeBoolean('isUndone', { description: 'Whether it is undone, at least in part.' }),
      counts: t.expose('counts', { type: [count], description: 'What it did.' }),
    }),
  });
  const page = builder.objectRef<UndoableTransactions>('UndoableTransactions').implement({
    description: 'A page of transactions. It may be empty although more follow.',
    fields: (t) => ({
      nodes: t.expose('nodes', { type: [undoable], description: 'Newest first: the order in which to undo them.' }),
      next: t.exposeString('next', { nullable: true, description: 'The `after` of the next page; null at the end.' }),
      completeSince: t.expose('completeSince', { type: 'DateTime', description: 'The history may lack older writes.' }),
      hasRefreshes: t.exposeBoolean('hasRefreshes', { description: 'Whether changes from the hub were left out.' }),
    }),
  });

  const transaction = {
    required: true,
    description: 'From `history`, or `extensions.causality.transaction`.',
  } as const;
  const whole = { description: 'If anything would be skipped, nothing is undone.' };
  builder.mutationFields((t) => ({
    undo: t.field({
      type: result,
      description: 'Takes back a transaction of yours, and keeps later writes.',
      args: { transaction: t.arg.id(transaction), whole: t.arg.boolean(whole) },
      resolve: undo,
    }),
    undoDocuments: t.field({
      type: report,
      description:
        'Like `undo`, also for a part of a transaction. With `extensions.dryRun` it is a preview. Admin only.',
      args: {
        transaction: t.arg.id(transaction),
        collection: t.arg.string({ description: 'Only its documents, and their dependents.' }),
        first: t.arg.int({ description: 'At most so many documents. The next call takes the next ones.' }),
        whole: t.arg.boolean(whole),
      },
      resolve: undoDocuments,
    }),
  }));
  builder.queryFields((t) => ({
    undoableTransactions: t.field({
      type: page,
      description: 'The transactions since a time, without their undos. Admin only.',
      args: {
        since: t.arg({ type: 'DateTime', required: true, description: 'Compared with `time`.' }),
        subject: t.arg.string({ description: 'Only the transactions of this user.' }),
        collection: t.arg.string({ description: 'Only the transactions that wrote to it.' }),
        after: t.arg.string({ description: 'The `next` of the previous page.' }),
      },
      resolve: undoableTransactions,
    }),
  }));
}
