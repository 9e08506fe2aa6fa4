/** Gives the aggregate fields of a device's schema their resolvers. */
import { atOnce } from '../../../replica/environment/turns.ts';
import type { Value } from '../../../replica/values/value.ts';
import type { AggregateShape } from '../../../resolvers/groups.ts';
import {
  computed,
  decimalOf,
  type FieldOfGroup,
  floatOf,
  isExact,
  isNumeric,
  keyMembers,
  keyValue,
  type TypedAggregateArguments,
  type TypedGroup,
  typedAggregates,
  typedGroups,
} from '../../../resolvers/typed/aggregates.ts';
import { typedReads } from '../../../resolvers/typed/documents.ts';
import type { Api, LocalDefinition } from '../api.ts';
import {
  type Bindings,
  bindGenerated,
  byShownName,
  eventBindings,
  itself,
  members,
  type Resolver,
} from '../bindings.ts';
import { readGroups } from './groups.ts';
import { GroupsState } from './groups-state.ts';

const groupLists = ['groups', 'changed', 'removed'];

export function bindAggregates(api: Api): void {
  for (const definition of api.definitions.collections) {
    const name = definition.names.aggregateField;
    const aggregate: Bindings = {
      groups: [(shape: AggregateShape) => typedGroups(shape.groups, shape.definition), groupBindings(definition)],
      ...members('groupCount'),
    };
    const event = { ...eventBindings, ...members(...groupLists) };
    bindGenerated(api, 'Query', { [name]: [queryResolver(definition), aggregate] });
    bindGenerated(api, 'Subscription', { [name]: [stateResolver(definition), event] });
  }
}

function queryResolver(definition: LocalDefinition): Resolver {
  const { checkedQuery } = typedAggregates(definition);
  return (_, args: TypedAggregateArguments, context, info) =>
    readGroups(context, atOnce(checkedQuery(args, context, info)));
}

function stateResolver(definition: LocalDefinition): Resolver {
  const { query } = typedReads(definition);
  const { queryOf } = typedAggregates(definition);
  return (_, args: TypedAggregateArguments, context, info) => {
    const { filter } = atOnce(query(args, context));
    const asked = queryOf(args, info, groupLists, filter);
    return new GroupsState(readGroups(context, { ...asked, first: undefined }).groups, asked);
  };
}

const numbers = (convert: (value: Value) => unknown): Bindings =>
  Object.fromEntries(
    (['sum', 'avg', 'min', 'max'] as const).map((kind) => [
      kind,
      ({ name, group }: FieldOfGroup) => convert(computed(name, kind, group)),
    ]),
  );

const groupBindings = ({ fields }: LocalDefinition): Bindings => ({
  ...byShownName(fields, (name, key, field) =>
    isNumeric(field)
      ? { [name]: [(group) => ({ name: key, group }), numbers(isExact(field) ? decimalOf : floatOf)] }
      : {},
  ),
  key: [
    itself,
    Object.fromEntries(
      keyMembers(fields).map((member): [string, Resolver] => [
        member.name,
        (group: TypedGroup, _, context) => keyValue(member, group, context),
      ]),
    ),
  ],
  count: ({ group }: TypedGroup) => group.count,
});
