/** Adds `history` to the schema: who changed what, and when. */
import { dayMilliseconds } from '../../replica/values/time-zones.ts';
import type { HistoryStatus } from '../../replica/versions.ts';
import { conflicts, value } from '../../resolvers/document.ts';
import * as history from '../../resolvers/history.ts';
import { argumentDescriptions, collectionArgument } from '../builder/arguments.ts';
import type { Builder } from '../builder/builder.ts';

export function addHistory(builder: Builder): void {
  const kind = builder.enumType('VersionKind', {
    description: 'What a transaction did to a document, as far as you see it.',
    values: {
      CREATED: { value: 'created', description: 'The document was created or restored, or came into your sight.' },
      UPDATED: { value: 'updated', description: 'Fields were written.' },
      REMOVED: { value: 'removed', description: 'The document was removed, or left your sight.' },
    } as const,
  });

  const authorKind = builder.enumType('VersionAuthorKind', {
    description: 'Who made a transaction.',
    values: {
      USER: { value: 'user', description: 'The holder of a token, whom `subject` names.' },
      ADMIN: { value: 'admin', description: 'The admin.' },
      VISITOR: { value: 'visitor', description: 'A client without a token.' },
      JOB: { value: 'job', description: 'A sink, a schedule, or a job of the server.' },
    } as const,
  });

  const version = builder.objectRef<history.VersionShape>('DocumentVersion').implement({
    description: 'What one transaction did to one document. An offline edit has a `writtenAt` before its `time`.',
    fields: (t) => ({
      transaction: t.id({
        description: 'For `undo`. The events of sinks have the same id.',
        resolve: ({ version }) => version.transaction,
      }),
      time: t.field({
        type: 'DateTime',
        description: 'When a server took the write.',
        resolve: ({ version }) => version.time,
      }),
      writtenAt: t.field({
        type: 'DateTime',
        description: 'When the client made the write, by its own word.',
        resolve: ({ version }) => version.writtenAt,
      }),
      subject: t.string({
        nullable: true,
        description: 'Who wrote. Null without a subject, and if the rules hide the author from you.',
        resolve: history.subject,
      }),
      authorKind: t.field({
        type: authorKind,
        nullable: true,
        description: 'For the admin. Null if the change came from the hub.',
        resolve: history.authorKind,
      }),
      kind: t.field({ type: kind, description: 'What became of the document.', resolve: (shape) => shape.kind }),
      collection: t.exposeString('collection', { description: "The name of the document's collection." }),
      documentId: t.id({ description: argumentDescriptions.documentId, resolve: ({ version }) => version.id }),
      paths: t.stringList({
        description: 'The written keypaths, also of writes that lost a conflict.',
        resolve: ({ paths }) => paths,
      }),
      before: t.field({
        type: 'JSON',
        nullable: true,
        description: 'The whole document just before the transaction.',
        resolve: ({ before }, args, context) => before && value(before, args, context),
      }),
      after: t.field({
        type: 'JSON',
        nullable: true,
        description: 'The whole document just after the transaction.',
        resolve: ({ after }, args, context) => after && value(after, args, context),
      }),
      conflicts: t.field({
        type: ['FieldConflict'],
        description: 'Those of the document just after the transaction. They have the value of an edit that lost.',
        resolve: ({ after }, args, context) => (after ? conflicts(after, args, context) : []),
      }),
      undoes: t.id({
        nullable: true,
        description: 'The transaction that this one took back.',
        resolve: ({ version }) => version.undoes,
      }),
      isFromHub: t.boolean({
        description: 'At a spoke: the change came from the hub, which alone knows its transactions and authors.',
        resolve: ({ version }) => version.isFromHub,
      }),
      transactionSize: t.int({
        nullable: true,
        description: 'For the admin: how many documents the transaction changed.',
        resolve: history.transactionSize,
      }),
      isUndone: t.boolean({
        nullable: true,
        description: 'For the admin: whether an undo of the transaction is in force.',
        resolve: history.isUndone,
      }),
    }),
  });

  const pageInfo = builder.objectRef<history.HistoryPage>('VersionPageInfo').implement({
    description: 'The place of a page among the versions.',
    fields: (t) => ({
      hasNextPage: t.exposeBoolean('hasNextPage', { description: 'Whether there are older versions.' }),
      endCursor: t.exposeString('endCursor', { nullable: true, description: 'For `after`.' }),
    }),
  });

  const page = builder.objectRef<history.HistoryPage>('VersionPage').implement({
    description: 'A page of versions, newest first.',
    fields: (t) => ({
      nodes: t.field({ type: [version], description: 'The versions of the page.', resolve: ({ nodes }) => nodes }),
      pageInfo: t.field({ type: pageInfo, description: 'The place of the page.', resolve: (shape) => shape }),
    }),
  });

  const status = builder.objectRef<HistoryStatus>('HistoryStatus').implement({
    description: 'The size of the history, and its bounds.',
    fields: (t) => ({
      days: t.float({
        description: 'Older versions are dropped.',
        resolve: ({ keptMilliseconds }) => keptMilliseconds / dayMilliseconds,
      }),
      keptBytes: t.exposeFloat('keptBytes', { description: 'Above this size, the oldest versions are dropped.' }),
      versions: t.exposeFloat('versions', { description: 'How many versions are stored.' }),
      bytes: t.exposeFloat('bytes', { description: 'The size of the stored versions.' }),
      completeSince: t.expose('completeSince', {
        type: 'DateTime',
        description: 'The history has every write after this time.',
      }),
    }),
  });

  builder.queryFields((t) => ({
    history: t.field({
      type: page,
      description: 'The versions of a document, newest first.',
      args: {
        collection: collectionArgument(t.arg),
        id: t.arg.id({
          description: 'Of the document, which may be removed. Without it, the admin gets the whole collection.',
        }),
        kind: t.arg({ type: kind, description: 'Only versions of this kind.' }),
        paths: t.arg.stringList({ description: 'Leaves out the updates that wrote to none of these keypaths.' }),
        perTransaction: t.arg.int({ description: 'At most this many versions of each transaction.' }),
        first: t.arg.int({ description: 'At most this many versions; 100 by default.' }),
        after: t.arg.string({ description: 'The `endCursor` of the previous page.' }),
      },
      resolve: history.history,
    }),
    historyStatus: t.field({
      type: status,
      nullable: true,
      description: 'For the admin. Null without the site option `history`.',
      resolve: history.status,
    }),
  }));
}
