/** Adds `aggregate` to the schema: counts, sums and other numbers of groups of documents. */

import type { FieldMap, OutputRefShape } from '@pothos/core';
import type { Group, GroupingDefinition } from '../../replica/query/aggregates/grouping.ts';
import * as aggregates from '../../resolvers/aggregates.ts';
import type { AggregateShape } from '../../resolvers/groups.ts';
import { computed, decimalOf, floatOf } from '../../resolvers/typed/aggregates.ts';
import {
  type Arguments,
  argumentDescriptions,
  collectionArgument,
  resumeArgument,
  searchArgument,
} from '../builder/arguments.ts';
import type { Builder, ObjectFields } from '../builder/builder.ts';
import { eventFields, eventToken } from './live-events.ts';

export const aggregateDescriptions = {
  groupBy: 'Documents with the same values there are one group. Without any, all documents are.',
  first: 'At most this many groups, in the order of their keys.',
  group: 'Documents that have the same values in the fields of `groupBy`.',
  key: 'The values that the documents have in common.',
  count: 'The number of documents.',
  live: 'One event a transaction that changes a group. The first event has all groups, unless it resumes.',
} as const;

const computationDescriptions = {
  sum: 'The sum of the numbers, to the last bit the same on every replica; null if there is none.',
  avg: 'Their average; null if there is none.',
  min: 'The least of them; null if there is none.',
  max: 'The greatest of them; null if there is none.',
} as const;

export function addAggregates(builder: Builder): void {
  builder.enumType('Period', {
    description: 'A span of the calendar by which to group.',
    values: {
      DAY: { description: 'From midnight.' },
      WEEK: { description: 'From Monday.' },
      MONTH: { description: 'From its first day.' },
      YEAR: { description: 'From January 1.' },
    },
  });

  builder.inputType('Computation', {
    description:
      'Each of the paths that are numbers there; others are left out. Integers of any size are exact, sums are the same to the last bit on every replica.',
    isOneOf: true,
    fields: (t) => ({
      sum: t.string({ description: 'The sum of the numbers at this keypath.' }),
      avg: t.string({ description: 'Their average.' }),
      min: t.string({ description: 'The least of them.' }),
      max: t.string({ description: 'The greatest of them.' }),
      countValues: t.string({ description: 'How many documents have a value other than null there.' }),
    }),
  });

  const group = builder.objectRef<Group>('AggregateGroup').implement({
    description: aggregateDescriptions.group,
    fields: (t) => ({
      key: t.field({
        type: ['JSON'],
        nullable: { list: false, items: true },
        description: 'The values at `groupBy`, in its order; empty where nothing is grouped by.',
        resolve: aggregates.groupKey,
      }),
      count: t.exposeInt('count', { description: aggregateDescriptions.count }),
      values: t.field({
        type: ['JSON'],
        nullable: { list: false, items: true },
        description: 'By the computations, in their order; null where no document has a value.',
        resolve: aggregates.groupValues,
      }),
    }),
  });

  builder.objectType('NumberAggregate', {
    description: 'Sum, average, least and greatest of the numbers that a group has in a field.',
    fields: (t) => {
      const number = (kind: keyof typeof computationDescriptions) =>
        t.float({
          nullable: true,
          description: computationDescriptions[kind],
          resolve: ({ name, group }) => floatOf(computed(name, kind, group)),
        });
      return { sum: number('sum'), avg: number('avg'), min: number('min'), max: number('max') };
    },
  });

  builder.objectType('DecimalAggregate', {
    description: 'Like `NumberAggregate`, for numbers that a float would round.',
    fields: (t) => {
      const decimal = (kind: keyof typeof computationDescriptions) =>
        t.field({
          type: 'Decimal',
          nullable: true,
          description: computationDescriptions[kind],
          resolve: ({ name, group }) => decimalOf(computed(name, kind, group)),
        });
      return { sum: decimal('sum'), avg: decimal('avg'), min: decimal('min'), max: decimal('max') };
    },
  });

  const shown = { type: group, of: (groups: readonly Group[]) => groups };
  const all = addAggregate(builder, shown, 'Aggregate', 'The groups of a collection.');
  const live = addLiveAggregate(builder, shown, 'LiveAggregate', (t) =>
    t.field({
      type: t.listRef(t.listRef('JSON', { nullable: true })),
      description: 'Keys of groups that are gone.',
      resolve: aggregates.removedKeys,
    }),
  );

  builder.queryFields((t) => ({
    aggregate: t.field({
      type: all,
      description: 'Counts, sums, averages, least and greatest values of the documents that match, by groups.',
      args: aggregateArguments(t.arg),
      resolve: aggregates.aggregate,
    }),
  }));

  builder.subscriptionFields((t) => ({
    aggregate: t.field({
      type: live,
      description: 'Like the query `aggregate`, with an event whenever a group changes.',
      args: { ...aggregateArguments(t.arg), after: resumeArgument(t.arg) },
      subscribe: aggregates.live,
      resolve: (event) => event,
    }),
  }));
}

export const periodArguments = (arg: Arguments) => ({
  period: arg({ type: 'Period', description: 'Groups the times in `groupBy` by period. The key is its start.' }),
  timeZone: arg.string({ description: 'The IANA time zone of `period`. UTC by default.' }),
});

const aggregateArguments = (arg: Arguments) => ({
  collection: collectionArgument(arg),
  where: arg({ type: 'Filter', description: argumentDescriptions.where }),
  search: searchArgument(arg),
  groupBy: arg.stringList({ description: `Keypaths. ${aggregateDescriptions.groupBy}` }),
  ...periodArguments(arg),
  compute: arg({ type: ['Computation'], description: 'What to compute for each group, besides the count.' }),
  first: arg.int({ description: aggregateDescriptions.first }),
});

/** How one of the APIs shows groups. */
interface ShownGroups {
  readonly type: OutputRefShape<unknown>;
  /** The values that the resolvers of the type get. */
  readonly of: (groups: readonly Group[], definition: GroupingDefinition) => readonly unknown[];
}

export const addAggregate = (builder: Builder, { type, of }: ShownGroups, name: string, description: string) =>
  builder.objectRef<AggregateShape>(name).implement({
    description,
    fields: (t) => ({
      groups: t.field({
        type: [type],
        description: 'In the order of their keys.',
        resolve: ({ groups, definition }) => of(groups, definition),
      }),
      groupCount: t.exposeInt('groupCount', { description: 'Of all groups, past `first`, too.' }),
    }),
  });

export const addLiveAggregate = (
  builder: Builder,
  { type, of }: ShownGroups,
  name: string,
  removed: (t: ObjectFields<aggregates.LiveAggregateShape>) => FieldMap[string],
) =>
  builder.objectRef<aggregates.LiveAggregateShape>(name).implement({
    description: aggregateDescriptions.live,
    fields: (t) => ({
      ...eventFields(t),
      groups: t.field({
        type: [type],
        description: 'All groups after the event, up to `first`, in the order of their keys (as `Order` has it).',
        resolve: (event) => of(aggregates.shownGroups(event), event.query.definition),
      }),
      changed: t.field({
        type: [type],
        description: 'Groups that are new or changed.',
        resolve: ({ change, query }) => of(change.changed, query.definition),
      }),
      removed: removed(t),
      token: eventToken(t),
    }),
  });
