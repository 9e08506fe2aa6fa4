/** The types in which an inspection shows slow operations, open subscriptions and indexes. */
import type { NamedIndex, OpenSubscription, SlowOperation } from '../../resolvers/inspection.ts';
import type { Explanation } from '../../resolvers/profile.ts';
import type { Builder } from '../builder/builder.ts';

const key = { description: 'Tells it from the others in its list, and is the same at every replica.' };
const name = { nullable: true, description: 'The name of the operation.' } as const;
const text = { description: 'The operation and its fragments, with `?` for each literal value. A long text is cut.' };

export const queryTypes = (builder: Builder) => ({
  slowOperation: slowOperationType(builder),
  subscription: subscriptionType(builder),
  index: indexType(builder),
});

function slowOperationType(builder: Builder) {
  const read = builder.objectRef<Explanation>('InspectedRead').implement({
    description: 'What one field has read in one collection: an entry of `extensions.explain`.',
    fields: (t) => ({
      path: t.exposeString('path', { description: 'The keys of the response that lead to the field.' }),
      collection: t.exposeString('collection', { description: 'The name of the collection.' }),
      index: t.exposeString('index', { nullable: true, description: 'The index that it used; null for a scan.' }),
      documentsRead: t.exposeFloat('documentsRead', { description: 'The documents that it fetched or tested.' }),
      milliseconds: t.exposeFloat('milliseconds', { description: 'The time that this took.' }),
      suggestedIndex: t.exposeString('suggestedIndex', {
        nullable: true,
        description: "The line to add to the collection's definition; null if no index would help.",
      }),
    }),
  });
  return builder.objectRef<SlowOperation>('InspectedOperation').implement({
    description: 'The runs of 10 ms or more that have the same text and use the same indexes.',
    fields: (t) => ({
      key: t.exposeID('key', key),
      name: t.exposeString('name', name),
      kind: t.exposeString('kind', { description: '`query`, `mutation`, or `subscription` for its start.' }),
      text: t.exposeString('text', text),
      count: t.exposeFloat('count', { description: 'The number of these runs.' }),
      totalMilliseconds: t.exposeFloat('totalMilliseconds', { description: 'Their sum, including waits.' }),
      longestMilliseconds: t.exposeFloat('longestMilliseconds', { description: 'The longest of them.' }),
      lastAt: t.expose('lastAtMilliseconds', { type: 'DateTime', description: 'The end of the last of them.' }),
      explain: t.expose('explain', { type: [read], description: 'The slowest fields of the longest run.' }),
    }),
  });
}

const subscriptionType = (builder: Builder) =>
  builder.objectRef<OpenSubscription>('InspectedSubscription').implement({
    description: 'The open subscriptions that have the same text.',
    fields: (t) => ({
      key: t.exposeID('key', key),
      name: t.exposeString('name', name),
      text: t.exposeString('text', text),
      variants: t.exposeInt('variants', {
        description: 'How many differ in values or results. The readers of a variant share the work for each event.',
      }),
      readers: t.exposeInt('readers', { description: 'The subscribers of all variants.' }),
      stalledReaders: t.exposeInt('stalledReaders', { description: 'Those who do not keep up with their events.' }),
    }),
  });

const indexType = (builder: Builder) =>
  builder.objectRef<NamedIndex>('InspectedIndex').implement({
    description: 'An index at this replica.',
    fields: (t) => ({
      collection: t.exposeString('collection', { description: 'The name of its collection.' }),
      name: t.exposeString('name', { description: 'As in `extensions.explain`.' }),
      isBuiltIn: t.exposeBoolean('isBuiltIn', { description: 'True for those on `_id` and on the results of merges.' }),
      entries: t.exposeFloat('entries', { nullable: true, description: 'Its size; null while it is being built.' }),
      progress: t.exposeFloat('progress', { description: 'From 0 to 1. Queries use it once that is 1.' }),
      queries: t.exposeFloat('queries', { description: 'The queries that have used it since the replica loaded it.' }),
    }),
  });
