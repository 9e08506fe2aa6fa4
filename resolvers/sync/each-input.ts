/** Checks the `$each` of a scope, and turns it into filters. */
import * as z from 'zod';
import { BadUserInputError } from '../../common/errors.ts';
import { syncLimits } from '../../common/limits/devices.ts';
import { queryLimits } from '../../common/limits/queries.ts';
import type { CollectionDefinition } from '../../definitions/definitions.ts';
import type { Steps } from '../../replica/environment/turns.ts';
import type { Filter } from '../../replica/query/filters/filter.ts';
import { filled } from '../filters.ts';
import { isTypedInput, type Sight, type TypedInput, typedFilter } from '../typed/filters.ts';
import { conditionOf, splitEach } from './each.ts';
import type { WindowSet } from './window-set.ts';

export interface CheckedWhere {
  /** Without `$each`. */
  readonly rest: TypedInput | undefined;
  /** The filter of each value; undefined without `$each`. */
  readonly conditions: readonly Filter[] | undefined;
}

const argument = 'where.$each';

const eachType = z.strictObject({
  path: z
    .array(z.string())
    .max(queryLimits.filterDepth)
    .refine((keys) => /^(?:eq|contains)$/.test(keys.at(-1) ?? '') && !/^(?:and|or|not)$/.test(keys[0] ?? '')),
  values: z
    .array(z.union([z.string(), z.number()]))
    .min(1)
    .max(syncLimits.eachValues)
    .refine((values) => new Set(values).size === values.length),
});

/** @param typed checks JSON against the collection's filter @throws {BadUserInputError} */
export function* checkedWhere(
  definition: CollectionDefinition,
  where: unknown,
  typed: (where: unknown) => TypedInput | undefined,
  { definitions, reader }: Sight,
): Steps<CheckedWhere> {
  const { each, rest } = splitEach(isTypedInput(where) ? where : undefined);
  if (each === undefined) return { rest: typed(where), conditions: undefined };
  if (!eachType.safeParse(each).success) {
    const values = `1 to ${syncLimits.eachValues} distinct strings or numbers as values`;
    throw new BadUserInputError(argument, `give a path from a field to eq or contains, and ${values}`);
  }
  const followed = () => {
    throw new BadUserInputError(argument, 'the path follows a reference: name a field of the collection itself');
  };
  const conditions: Filter[] = [];
  for (const value of each.values) {
    const input = typed(conditionOf(each.path, value));
    conditions.push(filled(yield* typedFilter(definition, input, { definitions, reader, followed }), argument));
    yield;
  }
  return { rest: typed(rest), conditions };
}

/** `in` tests a document once, however many values there are. @param conditions of one field */
export function anyOf(conditions: readonly Filter[]): Filter {
  const filters = conditions.flatMap((condition) => (condition.kind === 'or' ? condition.filters : condition));
  const equalities = filters.flatMap((filter) => (filter.kind === 'eq' ? filter : []));
  const [first] = equalities;
  if (first === undefined || equalities.length < filters.length) return { kind: 'or', filters };
  return { kind: 'in', path: first.path, values: equalities.map(({ value }) => value) };
}

/** @param sets all of one sync @throws {BadUserInputError} */
export function checkWindowSets(sets: readonly WindowSet[]): void {
  const { windows, eachWindowRows } = syncLimits;
  const count = sets.reduce((sum, set) => sum + set.windows.length, 0);
  const rows = sets.reduce((sum, set) => sum + set.windows.length * set.first, 0);
  if (count <= windows && rows <= eachWindowRows) return;
  const limit = `a sync may have ${windows} such windows, with ${eachWindowRows} rows in all`;
  throw new BadUserInputError(argument, `${limit}: give fewer values, or a lower first`);
}
