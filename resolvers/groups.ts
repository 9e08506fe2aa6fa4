/** What the generic and the typed aggregates share. */

import type { GuardedReader } from '../access/guarded-reader.ts';
import type { Find } from '../access/live/joined-live.ts';
import type { ReadFrom } from '../access/rule-filter.ts';
import { BadUserInputError } from '../common/errors.ts';
import type { FieldDefinition } from '../definitions/definitions.ts';
import { innermostKind } from '../definitions/field-comparison.ts';
import { formOf } from '../definitions/kinds.ts';
import type { Steps } from '../replica/environment/turns.ts';
import { type Group, type GroupingDefinition, isByMembers } from '../replica/query/aggregates/grouping.ts';
import type { Period } from '../replica/query/aggregates/periods.ts';
import { storedPath } from '../replica/query/filters/fields.ts';
import type { Filter } from '../replica/query/filters/filter.ts';
import { isTime } from '../replica/values/forms.ts';
import { formatKeypath, type Path } from '../replica/values/keypath.ts';
import { timeZoneNamed } from '../replica/values/time-zones.ts';

export type GroupReader = Pick<GuardedReader, 'groups'>;

export interface AggregateShape {
  readonly definition: GroupingDefinition;
  readonly groups: readonly Group[];
  readonly groupCount: number;
}

export interface AggregateQuery {
  readonly collection: string;
  readonly filter: Filter | undefined;
  /** Reads the filter again, if it depends on other documents. */
  readonly readFilter?: ((find: Find) => Filter | undefined) | undefined;
  /** The documents that the filter was read from. */
  readonly sources?: readonly ReadFrom[];
  readonly definition: GroupingDefinition;
  /** The maximum number of groups that the client gets. */
  readonly first: number | undefined;
}

/** @throws {BadUserInputError} there are too many groups, or a keypath is hidden from the principal */
export function* grouped(reader: GroupReader, query: AggregateQuery): Steps<AggregateShape> {
  const { collection, filter, definition, first } = query;
  const groups = yield* reader.groups({ collection, filter, grouping: definition });
  return { definition, groups: groups.slice(0, first), groupCount: groups.length };
}

/** @throws {BadUserInputError} a document would be in the groups of all pairs of members */
export function checkGroupPaths(paths: readonly Path[]): readonly Path[] {
  const several = paths.filter(isByMembers).map((path) => formatKeypath(storedPath(path)));
  if (several.length < 2) return paths;
  throw new BadUserInputError('groupBy', `may have only one set or list: group by ${several.join(' and by ')} apart`);
}

export interface PeriodArguments {
  readonly period?: Period['unit'] | null | undefined;
  readonly timeZone?: string | null | undefined;
}

/** Whether a field is defined to have days or instants. */
export const hasTimes = (field: FieldDefinition): boolean => isTime(formOf(innermostKind(field)));

/** @param fields those of `groupBy`; undefined where any value may be @throws {BadUserInputError} */
export function checkPeriods(
  { period: unit, timeZone }: PeriodArguments,
  fields: readonly (FieldDefinition | undefined)[],
): GroupingDefinition['periods'] {
  if (!unit) {
    if (typeof timeZone !== 'string') return undefined;
    throw new BadUserInputError('timeZone', 'has no effect without `period`: add one, such as `period: DAY`');
  }
  const period = { unit, timeZone: timeZone ?? 'UTC' };
  if (timeZoneNamed(period.timeZone) === undefined)
    throw new BadUserInputError('timeZone', 'is no time zone: give an IANA name such as "Europe/Berlin", or "UTC"');
  const periods = fields.map((field) =>
    field === undefined || innermostKind(field) === 'json' || hasTimes(field) ? period : undefined,
  );
  if (periods.includes(period)) return periods;
  throw new BadUserInputError('period', 'applies to the date and dateTime fields in `groupBy`: add one there');
}
