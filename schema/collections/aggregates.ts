/** Adds `notesAggregate` and its types. */

import type { OutputRefShape } from '@pothos/core';
import type { CollectionDefinition, FieldDefinition } from '../../definitions/definitions.ts';
import { shownNames } from '../../definitions/names.ts';
import { hasTimes } from '../../resolvers/groups.ts';
import { contextAt, readsOthers } from '../../resolvers/recording.ts';
import {
  groupedValue,
  isExact,
  isGroupable,
  isNumeric,
  type KeyMember,
  keyField,
  keyMembers,
  keyValue,
  type TypedGroup,
  typedAggregates,
  typedGroups,
} from '../../resolvers/typed/aggregates.ts';
import { typedSubscriptions } from '../../resolvers/typed/subscriptions.ts';
import { type Arguments, resumeArgument } from '../builder/arguments.ts';
import type { Builder, ObjectFields } from '../builder/builder.ts';
import { addAggregate, addLiveAggregate, aggregateDescriptions, periodArguments } from '../types/aggregate.ts';
import { fieldValues } from './document.ts';
import { fieldDescription } from './field-descriptions.ts';
import { selectingArguments } from './references.ts';
import type { SharedTypes } from './shared-types.ts';

type Fields = readonly (readonly [string, FieldDefinition])[];

export function addTypedAggregates(builder: Builder, definition: CollectionDefinition, types: SharedTypes): void {
  const { name } = definition;
  const { names } = types.of(name);
  const groupable = Object.entries(definition.fields).filter(([, field]) => isGroupable(field));
  const groupField = groupable.length === 0 ? undefined : addGroupField(builder, names.groupField, name, groupable);
  const group = addGroup(builder, definition, groupable, types);
  const args = (arg: Arguments) => ({
    ...selectingArguments(arg, types.of(name)),
    ...(groupField && { groupBy: arg({ type: [groupField], description: aggregateDescriptions.groupBy }) }),
    ...(groupable.some(([, field]) => hasTimes(field)) && periodArguments(arg)),
    first: arg.int({ description: aggregateDescriptions.first }),
  });

  const shown = { type: group, of: typedGroups };
  const all = addAggregate(builder, shown, names.aggregate, `The groups of \`${name}\`.`);
  const live = addLiveAggregate(builder, shown, names.liveAggregate, (t) =>
    t.field({
      type: [group],
      description: 'Groups that are gone, as they were.',
      resolve: ({ change, query }) => typedGroups(change.removed, query.definition),
    }),
  );

  builder.queryFields((t) => ({
    [names.aggregateField]: t.field({
      type: all,
      description: `Counts and numbers of the documents of \`${name}\` that match, by groups.`,
      args: args(t.arg),
      resolve: typedAggregates(definition).query,
    }),
  }));
  builder.subscriptionFields((t) => ({
    [names.aggregateField]: t.field({
      type: live,
      description: aggregateDescriptions.live,
      args: { ...args(t.arg), after: resumeArgument(t.arg) },
      subscribe: typedSubscriptions(definition).liveAggregate,
      resolve: (event) => event,
    }),
  }));
}

const named = (fields: Fields) =>
  fields.flatMap(([key, field]) => shownNames(key, field).map((shown) => ({ ...shown, key, field })));

const addGroupField = (builder: Builder, type: string, collection: string, fields: Fields) =>
  builder.enumType(type, {
    description: `A field by which documents of \`${collection}\` can be grouped.`,
    values: fieldValues(fields),
  });

function addGroup(builder: Builder, definition: CollectionDefinition, groupable: Fields, types: SharedTypes) {
  const { names } = types.of(definition.name);
  const numeric = Object.entries(definition.fields).filter(([, field]) => isNumeric(field));
  const key =
    groupable.length === 0
      ? undefined
      : builder.objectRef<TypedGroup>(names.groupKey).implement({
          description: 'What the documents of a group have in common; null in fields that are not in `groupBy`.',
          fields: (t) =>
            Object.fromEntries(
              keyMembers(definition.fields).map((member) => [member.name, keyMember(t, member, types)]),
            ),
        });
  return builder.objectRef<TypedGroup>(names.group).implement({
    description: aggregateDescriptions.group,
    fields: (t) => ({
      // A collection may have fields with the names of the two below, which then are not summed.
      ...Object.fromEntries(
        named(numeric).map(({ name, deprecated, key, field }) => [
          name,
          t.field({
            type: isExact(field) ? 'DecimalAggregate' : 'NumberAggregate',
            description: `The numbers in \`${name}\`.`,
            deprecationReason: deprecated,
            resolve: (group) => ({ name: key, group }),
          }),
        ]),
      ),
      ...(key && { key: t.field({ type: key, description: aggregateDescriptions.key, resolve: (group) => group }) }),
      count: t.int({ description: aggregateDescriptions.count, resolve: ({ group }) => group.count }),
    }),
  });
}

function keyMember(t: ObjectFields<TypedGroup>, member: KeyMember, types: SharedTypes) {
  const { field, documentOf, deprecated: deprecationReason } = member;
  if (documentOf === undefined)
    return t.field({
      type: types.valueType(groupedValue(field)),
      nullable: true,
      description: fieldDescription(field),
      deprecationReason,
      resolve: (group) => keyField(member.key, field, group),
    });
  const type: OutputRefShape<unknown> = types.of(documentOf).document;
  return t.field({
    type,
    nullable: true,
    description: 'The document that the key refers to; null if it does not exist, or if you may not see it.',
    deprecationReason,
    extensions: readsOthers,
    resolve: (group, _args, context, info) => keyValue(member, group, contextAt(context, info)),
  });
}
