/** Checks the option `resolvers`. `createClient` does so at once, before the engine's code has loaded. */

import { isScalar, resolverIn } from '../../../resolvers/typed/map-members.ts';
import { badInput } from '../../connection/request-error.ts';
import type { OptimisticFunctions } from '../../device/engine.ts';
import type { PageResolvers } from '../../device/schema.ts';

export interface ResolverOptions {
  readonly resolvers?: PageResolvers | undefined;
  readonly optimistic?: OptimisticFunctions | undefined;
}

function entriesOf(value: unknown, name: string): [string, unknown][] {
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return Object.entries(value);
  throw badInput(`${name}: pass an object, as in { Query: { me: (parent, args, tools) => … } }`);
}

/** A resolver map may give an enum the values that stand for its names. */
const isEnum = (type: string, entries: readonly [string, unknown][]): boolean =>
  !['Query', 'Mutation'].includes(type) && !entries.some(([, value]) => resolverIn(value));

export type ResolvedField = readonly [type: string, field: string];

/** @throws {RequestError} if a field's resolver is no function */
function fieldsOf(type: string, given: unknown): readonly ResolvedField[] {
  const entries = entriesOf(given, `resolvers.${type}`);
  if (isScalar(given) || type === 'Subscription' || isEnum(type, entries)) return [];
  for (const [field, resolver] of entries)
    if (!resolverIn(resolver)) throw badInput(`resolvers.${type}.${field}: pass a function`);
  return entries.filter(([field]) => !field.startsWith('__')).map(([field]) => [type, field]);
}

/** @throws {RequestError} if the option has the wrong type */
export const resolvedFieldsOf = (resolvers: unknown): readonly ResolvedField[] =>
  entriesOf(resolvers ?? {}, 'resolvers').flatMap(([type, fields = {}]) => fieldsOf(type, fields));
