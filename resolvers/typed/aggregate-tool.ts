/** The tool `aggregate`, which gives an app's own code the values of the generated aggregate as plain data. */
import { checkRead } from '../../access/sight.ts';
import { BadUserInputError } from '../../common/errors.ts';
import type { CollectionDefinition, FieldDefinition } from '../../definitions/definitions.ts';
import { idNames, keyNamed } from '../../definitions/names.ts';
import { fieldAt } from '../../definitions/values.ts';
import type { Steps } from '../../replica/environment/turns.ts';
import type { GroupedQuery } from '../../replica/query/aggregates/group-matches.ts';
import { checkGroupCount, type Group, Grouping, readPaths } from '../../replica/query/aggregates/grouping.ts';
import { overlaps } from '../../replica/values/keypath.ts';
import { grouped } from '../groups.ts';
import type { SharedContext, SharedReader } from '../shared-context.ts';
import {
  computationKinds,
  computationsOf,
  computed,
  decimalOf,
  floatOf,
  isExact,
  isGroupable,
  isNumeric,
  keyField,
  type TypedAggregateArguments,
  type TypedGroup,
  typedAggregates,
  typedGroups,
} from './aggregates.ts';
import { definitionOf } from './collection-named.ts';
import { checkOptions } from './tool-options.ts';

export interface ResolverAggregate {
  readonly groups: readonly Readonly<Record<string, unknown>>[];
}

interface NamedField {
  /** As the app's code spells it. */
  readonly name: string;
  readonly key: string;
  readonly field: FieldDefinition;
}

/** It reads only through `context.reader`, and has computed every number when it returns. */
export function* aggregateDocuments(
  context: SharedContext,
  collection: string,
  options: TypedAggregateArguments = {},
): Steps<ResolverAggregate> {
  const { reader } = context;
  const definition = definitionOf(context, collection);
  context.device?.observer?.searched?.(collection, reader.isUnlimited);
  checkOptions('aggregate', options);
  checkPeriod(options.period);
  const keys = keyFields(definition, options.groupBy ?? []);
  const numeric = numericFields(definition);
  const readable = numeric.filter(({ key }) => !reader.hidden(collection).some((path) => overlaps(path, [key])));
  const compute = readable.flatMap(({ key, field }) => computationsOf(key, field, computationKinds));
  const args = { ...options, groupBy: keys.map(({ key }) => key) };
  const query = yield* typedAggregates(definition).computingQuery(args, context, compute);
  const found = yield* grouped({ groups: (asked) => reader.groups?.(asked) ?? groupsOfRows(reader, asked) }, query);
  const groups = typedGroups(found.groups, found.definition).map((group) => {
    const numbers = Object.fromEntries(readable.map((one) => [one.name, numbersOf(one, group)]));
    const shown = { key: keyOf(keys, group), count: group.group.count, ...numbers };
    for (const one of numeric) if (!readable.includes(one)) refuseReads(shown, one.name);
    return shown;
  });
  return { groups };
}

/** A device reads the matches as for `find`: it must have them all, and `autoSync` learns that it needs them. */
function* groupsOfRows(reader: SharedReader, { collection, filter, grouping }: GroupedQuery): Steps<readonly Group[]> {
  checkRead(reader, collection, readPaths(grouping));
  const groups = new Grouping(grouping, false);
  for (const rows of reader.matching(collection, filter)) {
    for (const row of rows) groups.add(row);
    checkGroupCount(groups.size);
    yield;
  }
  return groups.groups();
}

/** GraphQL validates the arguments of the generated field, but not those that a resolver writes. */
function checkPeriod(period: string | null | undefined): void {
  if (period == null || ['DAY', 'WEEK', 'MONTH', 'YEAR'].includes(period)) return;
  throw new BadUserInputError('period', `must be DAY, WEEK, MONTH or YEAR, not ${period}`);
}

function keyFields({ name: collection, fields }: CollectionDefinition, names: readonly string[]): NamedField[] {
  if (!Array.isArray(names)) throw new BadUserInputError('groupBy', "must be a list, such as ['status']");
  return names.map((name, place) => {
    const key = keyNamed(fields, name);
    const field = fieldAt(fields, key);
    if (field && isGroupable(field)) return { name, key, field };
    const problem = field ? `${name} is of the kind ${field.kind}` : `${collection} has no field ${name}`;
    throw new BadUserInputError(
      `groupBy.${place}`,
      `${problem}: name a field with texts, numbers, times or references`,
    );
  });
}

/** As in the generated type, `key` and `count` keep their meaning if the collection has fields of these names. */
const numericFields = ({ fields }: CollectionDefinition): readonly NamedField[] =>
  Object.entries(fields)
    .map(([key, field]) => ({ name: field.renamed ?? key, key, field }))
    .filter(({ name, field }) => isNumeric(field) && name !== 'key' && name !== 'count');

/** Like a document, a key answers to both names of a reference. Its JSON has the one of `groupBy`. */
function keyOf(fields: readonly NamedField[], group: TypedGroup): object {
  const shown = {};
  for (const { name, key, field } of fields) {
    const stored = keyField(key, field, group);
    const value = stored !== null && (isExact(field) || typeof stored === 'bigint') ? String(stored) : stored;
    for (const other of [field.renamed ?? key, ...idNames(key, field)])
      Object.defineProperty(shown, other, { value, configurable: true });
    Object.defineProperty(shown, name, { value, enumerable: true, configurable: true });
  }
  return shown;
}

function numbersOf({ key, field }: NamedField, group: TypedGroup): object {
  const convert = isExact(field) ? decimalOf : floatOf;
  return Object.fromEntries(computationKinds.map((kind) => [kind, convert(computed(key, kind, group))]));
}

/** A null in place of a hidden field's sum would pass for "there is none". */
function refuseReads(group: object, name: string): void {
  Object.defineProperty(group, name, {
    get() {
      throw new BadUserInputError('aggregate', `you may not read ${name}: leave it out`);
    },
  });
}
