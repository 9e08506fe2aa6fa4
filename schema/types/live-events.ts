/** The types of the events of live queries, for the generic API and for each collection. */

import type { FieldMap } from '@pothos/core';
import * as live from '../../resolvers/live.ts';
import type { LiveResult } from '../../resolvers/streams.ts';
import type { Builder, ObjectFields } from '../builder/builder.ts';
import type { Shown } from '../builder/shown.ts';

const liveResultDescription = `One event a transaction that touches the result, in the order in which this replica shows them: the log's, and its own
journaled ones at once (their return is no second event). The first event always comes, and has the whole result, as
insertions too, unless it resumes. To go from the result before to the one after: take out all of \`removed\` and every \`moved.from\` (old
indexes), then put in \`inserted\` and \`moved.to\` in rising order (new indexes). \`moved\` is the fewest that must move; a
document that moved and changed is in \`updated\` too.`;

/** The first fields of every live event. */
export const eventFields = <Event extends { readonly initial: boolean; readonly merged: number }>(
  t: ObjectFields<Event>,
): FieldMap => ({
  initial: t.boolean({
    description: 'True if the event has the whole result; false if it has only what changed.',
    resolve: ({ initial }) => initial,
  }),
  merged: t.int({
    description: 'How many events were merged into this one because their reader was slow; 1 where none were.',
    resolve: ({ merged }) => merged,
  }),
});

export const eventToken = <Event extends { readonly token: string }>(t: ObjectFields<Event>): FieldMap[string] =>
  t.field({
    type: 'CausalToken',
    description: 'The version that the event shows. Pass the last one as `after` to resume after a reconnect.',
    resolve: ({ token }) => token,
  });

/** Adds `LivePersonInsertion` and `LivePersonUpdate`. @param prefix `LivePerson` */
export function addListChanges(builder: Builder, { type, of }: Shown, prefix: string) {
  const placed = (name: string, description: string) =>
    builder.objectRef<live.LiveInsertionShape>(name).implement({
      description,
      fields: (t) => ({
        index: t.exposeInt('index', { description: 'In the result after the event.' }),
        node: t.field({ type, description: 'The document after the event.', resolve: ({ document }) => of(document) }),
      }),
    });
  return {
    insertion: placed(`${prefix}Insertion`, 'A document that entered a live result.'),
    update: placed(`${prefix}Update`, 'A document of a live result that changed.'),
  };
}

export const addLiveList = (
  builder: Builder,
  { view, type, of }: Shown,
  name: string,
  { insertion, update }: ReturnType<typeof addListChanges>,
) =>
  builder.objectRef<LiveResult>(name).implement({
    description: liveResultDescription,
    fields: (t) => ({
      ...eventFields(t),
      nodes: t.field({
        type: [type],
        description: 'The whole result after the event.',
        resolve: ({ change }) => Array.from(change.after, of),
      }),
      inserted: t.field({
        type: [insertion],
        description: 'Documents that entered the result.',
        resolve: ({ change }) => change.inserted,
      }),
      updated: t.field({
        type: [update],
        description:
          'Documents that stayed in the result and changed, themselves or in what is selected behind their references and own fields.',
        resolve: ({ change }) => change.updated,
      }),
      removed: t.field({
        type: ['LiveRemoval'],
        description: 'Documents that left the result.',
        resolve: live.removals(view),
      }),
      moved: t.field({
        type: ['LiveMove'],
        description: 'Documents whose place changed; the fewest that must move.',
        resolve: live.moves(view),
      }),
      totalCount: t.int({
        description:
          'How many documents match, past `first`, too. Worked out only where it is asked for; an event comes when it alone changed, for who asks.',
        resolve: live.totalCount,
      }),
      writes: t.stringList({
        description:
          "Of the reader's own writes (`extensions.causality.write`), those that this event is the first to show, whether or not they changed the result. The first event has the newest ones.",
        resolve: live.writes,
      }),
      token: eventToken(t),
    }),
  });

/** @param field the name of the field that has the document */
export const addLiveDocument = (builder: Builder, { type, of }: Shown, name: string, field: string) =>
  builder.objectRef<LiveResult>(name).implement({
    description: 'One document, as each transaction that touches it leaves it.',
    fields: (t) => ({
      ...eventFields(t),
      [field]: t.field({
        type,
        nullable: true,
        description: 'Null once it is removed, or before it exists.',
        resolve: (result) => {
          const document = live.shownDocument(result);
          return document && of(document);
        },
      }),
      token: eventToken(t),
    }),
  });
