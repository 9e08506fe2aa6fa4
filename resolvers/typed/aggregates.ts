/** Resolvers of a defined collection's aggregates, translated into those of the generic API. */

import type { CollectionDefinition, FieldDefinition, FieldDefinitions } from '../../definitions/definitions.ts';
import { comparedPath, innermostKind, sortedPath } from '../../definitions/field-comparison.ts';
import { idNameOf, otherName, shownNames } from '../../definitions/names.ts';
import { fieldAt, fitsField, hasItems, referenceIn } from '../../definitions/values.ts';
import type { MaybePromise, Steps } from '../../replica/environment/turns.ts';
import type { Computation, Group, GroupingDefinition } from '../../replica/query/aggregates/grouping.ts';
import type { Filter } from '../../replica/query/filters/filter.ts';
import { membersPath } from '../../replica/query/members.ts';
import type { Path } from '../../replica/values/keypath.ts';
import type { Value } from '../../replica/values/value.ts';
import { checkPageSize } from '../arguments.ts';
import { onlyComplete } from '../complete.ts';
import {
  type AggregateQuery,
  type AggregateShape,
  checkGroupPaths,
  checkPeriods,
  type GroupReader,
  grouped,
  type PeriodArguments,
} from '../groups.ts';
import { checkSearch, type SearchArgument } from '../search.ts';
import type { Info } from '../selection.ts';
import { isSelected, selectedFields } from '../selection.ts';
import type { SharedContext } from '../shared-context.ts';
import { sightOf, type TypedInput, typedFilter } from './filters.ts';
import { referencedDocument } from './values.ts';

const exactKinds: readonly string[] = ['int64', 'uint64', 'decimal'];
const numericKinds: readonly string[] = ['int', 'float', 'counter', ...exactKinds];
const groupKinds: readonly string[] = [
  ...['string', 'id', 'enumeration', 'reference', 'boolean', 'date', 'dateTime', 'int', 'float'],
  ...exactKinds,
];

/** Whether the numbers of a field can be summed. */
export const isNumeric = ({ kind }: FieldDefinition): boolean => numericKinds.includes(kind);

/** Whether sums of a field are decimals, as a float would round them. */
export const isExact = ({ kind }: FieldDefinition): boolean => exactKinds.includes(kind);

/** Whether documents can be grouped by a field, or by the members of a set or a list. */
export const isGroupable = (field: FieldDefinition): boolean => groupKinds.includes(groupedValue(field).kind);

/** What the key of a group has of a field. */
export const groupedValue = (field: FieldDefinition): FieldDefinition => (hasItems(field) ? field.of : field);

const groupPath = (name: string, field: FieldDefinition | undefined): Path =>
  hasItems(field) ? sortedPath(membersPath([name]), innermostKind(field)) : comparedPath([name], field);

export interface TypedAggregateArguments extends SearchArgument, PeriodArguments {
  readonly where?: TypedInput | null | undefined;
  readonly groupBy?: readonly string[] | null | undefined;
  readonly first?: number | null | undefined;
}

/** A group with the definition that says what its values are. */
export interface TypedGroup {
  readonly group: Group;
  readonly definition: GroupingDefinition;
}

type GroupContext = SharedContext & { readonly reader: GroupReader };

/** The resolvers of a collection's root fields for aggregates. */
export function typedAggregates(definition: CollectionDefinition) {
  const queryBy = (
    args: TypedAggregateArguments,
    compute: readonly Computation[],
    filter: Filter | undefined,
  ): AggregateQuery => {
    const names = [...new Set(args.groupBy)];
    const fields = names.map((name) => fieldAt(definition.fields, name));
    return {
      collection: definition.name,
      filter,
      first: checkPageSize(args.first, 'first'),
      definition: {
        groupBy: checkGroupPaths(names.map((name, place) => groupPath(name, fields[place]))),
        periods: checkPeriods(args, fields),
        compute,
      },
    };
  };
  /** @param lists the fields in which the client gets groups */
  const queryOf = (args: TypedAggregateArguments, info: Info, lists: readonly string[], filter: Filter | undefined) =>
    queryBy(args, computationsIn(definition, info, lists), filter);
  function* computingQuery(
    args: TypedAggregateArguments,
    context: SharedContext,
    compute: readonly Computation[],
  ): Steps<AggregateQuery> {
    const addSearch = checkSearch(definition.name, args, context);
    const filter = onlyComplete(definition, yield* typedFilter(definition, args.where, sightOf(context)));
    return addSearch(queryBy(args, compute, filter));
  }
  const checkedQuery = (args: TypedAggregateArguments, context: SharedContext, info: Info) =>
    computingQuery(args, context, computationsIn(definition, info, ['groups']));
  function* groupsOf(args: TypedAggregateArguments, context: GroupContext, info: Info): Steps<AggregateShape> {
    return yield* grouped(context.reader, yield* checkedQuery(args, context, info));
  }
  return {
    queryOf,
    computingQuery,
    checkedQuery,

    query(_: unknown, args: TypedAggregateArguments, context: GroupContext, info: Info): MaybePromise<AggregateShape> {
      return context.turns.run(groupsOf(args, context, info));
    },
  };
}

export const computationKinds = ['sum', 'avg', 'min', 'max'] as const;

export function computationsOf(
  key: string,
  field: FieldDefinition,
  kinds: readonly Computation['kind'][],
): readonly Computation[] {
  const numbers = isExact(field) ? 'decimals' : field.kind === 'counter' ? 'counts' : 'floats';
  const path = sortedPath([key], field.kind);
  return kinds.map((kind) => ({ kind, path, numbers }));
}

/** Only what the client selects: a live aggregate keeps many numbers for the least and the greatest. */
function computationsIn(
  { fields }: CollectionDefinition,
  info: Info,
  lists: readonly string[],
): readonly Computation[] {
  const selected = new Set(lists.flatMap((list) => [...selectedFields(info, [list])]));
  return Object.entries(fields).flatMap(([key, field]) => {
    if (!isNumeric(field) || !isSelected(selected, key, field)) return [];
    const paths = lists.flatMap((list) => shownNames(key, field).map(({ name }) => [list, name]));
    const kinds = new Set(paths.flatMap((path) => [...selectedFields(info, path)]));
    return computationsOf(
      key,
      field,
      computationKinds.filter((kind) => kinds.has(kind)),
    );
  });
}

export const typedGroups = (groups: readonly Group[], definition: GroupingDefinition): readonly TypedGroup[] =>
  groups.map((group) => ({ group, definition }));

/** The value that the documents of a group have in a field; null if they are not grouped by it. */
export function keyField(name: string, field: FieldDefinition, { group, definition }: TypedGroup) {
  const value = group.key[definition.groupBy.findIndex(([key]) => key === name)] ?? null;
  return typeof value !== 'object' && fitsField(groupedValue(field), value) ? value : null;
}

/** A field of the type of a group's key. */
export interface KeyMember {
  readonly name: string;
  readonly deprecated: string | undefined;
  readonly key: string;
  readonly field: FieldDefinition;
  /** Set if it shows the document of this collection, and not its id. */
  readonly documentOf?: string;
}

/** A reference has three: `room` and `roomId` show its id, and `roomDocument` its document. The app's names win. */
export function keyMembers(fields: FieldDefinitions): readonly KeyMember[] {
  const own = Object.entries(fields).flatMap(([key, field]) =>
    isGroupable(field) ? shownNames(key, field).map((shown) => ({ ...shown, key, field })) : [],
  );
  return own.flatMap((member): readonly KeyMember[] => {
    const [idName, target] = [idNameOf(member.name, member.field), referenceIn(member.field)?.to];
    if (idName === undefined || target === undefined) return [member];
    const wanted = `${member.name}Document`;
    const name = own.some((other) => other.name === wanted) ? otherName('derived', wanted) : wanted;
    return [member, { ...member, name: idName }, { ...member, name, documentOf: target }];
  });
}

/** A document is null if it does not exist, or if the caller may not see it. */
export function keyValue({ key, field, documentOf }: KeyMember, group: TypedGroup, context: SharedContext): unknown {
  const value = keyField(key, field, group);
  if (documentOf === undefined) return value;
  const typed = typeof value === 'string' ? referencedDocument(documentOf, value, context) : null;
  if (typed !== null) context.memory.hold(typed.document);
  return typed;
}

/** The numbers that a group has in a field. */
export interface FieldOfGroup {
  readonly name: string;
  readonly group: TypedGroup;
}

export const floatOf = (value: Value): number | null =>
  typeof value === 'number' || typeof value === 'bigint' ? Number(value) : null;

export const decimalOf = (value: Value): string | null => (value === null ? null : String(value));

export const computed = (name: string, kind: Computation['kind'], { group, definition }: TypedGroup): Value =>
  group.values[definition.compute.findIndex((one) => one.kind === kind && one.path[0] === name)] ?? null;
