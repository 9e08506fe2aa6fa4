/** Adds live queries to the schema: the events of live results, and the subscriptions to them. */
import * as live from '../../resolvers/live.ts';
import {
  argumentDescriptions,
  collectionArgument,
  documentIdArgument,
  liveArguments,
  resumeArgument,
  searchArgument,
} from '../builder/arguments.ts';
import type { Builder } from '../builder/builder.ts';
import { generic } from '../builder/shown.ts';
import { addListChanges, addLiveDocument, addLiveList } from './live-events.ts';

export const afterDescription =
  'With `after`, the token of the last event that the client has seen, from any replica: the first event goes from there to now (`initial` false), or is the whole result again (`initial` true) where this replica can no longer tell.';

export function addLive(builder: Builder): void {
  const changes = addListChanges(builder, generic, 'Live');

  builder.enumType('RemovalReason', {
    description: 'Why a document left a live result.',
    values: {
      REMOVED: { description: 'The document was removed.' },
      EVICTED: { description: 'It was evicted here, or has left the part that this site gets from its hub.' },
      LEFT_RESULT: { description: 'It exists, and no longer matches the filter, or fell past `first`.' },
      ACCESS_LOST: { description: 'Its reader may no longer see it.' },
    },
  });
  builder.objectType('LiveRemoval', {
    description: 'A document that left a live result.',
    fields: (t) => ({
      index: t.exposeInt('index', { description: 'In the result before the event.' }),
      id: t.id({ description: 'Global.', resolve: live.idInView }),
      _id: t.exposeID('id', { description: argumentDescriptions.documentId }),
      reason: t.expose('reason', { type: 'RemovalReason', description: 'Why it left.' }),
    }),
  });
  builder.objectType('LiveMove', {
    description: 'A document whose place in a live result changed.',
    fields: (t) => ({
      // Relay would select an `ID` unasked, and then store `from` and `to` in the document.
      id: t.string({ description: 'Global.', resolve: live.idInView }),
      _id: t.exposeID('id', { description: argumentDescriptions.documentId }),
      from: t.exposeInt('from', { description: 'Its index in the result before the event.' }),
      to: t.exposeInt('to', { description: 'Its index in the result after the event.' }),
    }),
  });

  const list = addLiveList(builder, generic, 'LiveDocuments', changes);
  const one = addLiveDocument(builder, generic, 'LiveDocument', 'document');

  builder.subscriptionFields((t) => ({
    documents: t.field({
      type: list,
      description: afterDescription,
      args: {
        collection: collectionArgument(t.arg),
        where: t.arg({ type: 'Filter', description: argumentDescriptions.where }),
        search: searchArgument(t.arg),
        orderBy: t.arg({ type: ['Order'], description: argumentDescriptions.orderBy }),
        ...liveArguments(t.arg),
      },
      subscribe: live.documents,
      resolve: (event) => event,
    }),
    document: t.field({
      type: one,
      description: 'Like `documents`, for a single document.',
      args: {
        collection: collectionArgument(t.arg),
        id: documentIdArgument(t.arg),
        after: resumeArgument(t.arg),
      },
      subscribe: live.document,
      resolve: (event) => event,
    }),
  }));
}
