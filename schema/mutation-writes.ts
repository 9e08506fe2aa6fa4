/**
 * Finds out which collections each custom mutation writes with its user's rights. A resolver's text tells before any
 * request, but hides what its helpers do. Its runs tell that too, but only those since the server's start.
 */
import type { GraphQLSchema } from 'graphql';
import { memoized } from '../common/memoized.ts';
import type { Definitions } from '../definitions/definitions.ts';
import { sharedFunctionOf } from '../resolvers/typed/shared-resolver.ts';
import { logWrites } from '../resolvers/typed/write-log.ts';
import type { MutationField } from './mutation-fields.ts';
import { customMutations } from './named-mutations.ts';
import { wrapField } from './wrappers.ts';

/** By the name of a mutation, the names of collections. */
export type MutationWrites = ReadonlyMap<string, ReadonlySet<string>>;

const logsOf = memoized((_: GraphQLSchema) => new Map<string, Set<string>>());

export const writesInRuns = (schema: GraphQLSchema): MutationWrites => logsOf(schema);

export function watchWrites(schema: GraphQLSchema): void {
  for (const { name, field } of customMutations(schema)) {
    const collections = new Set<string>();
    logsOf(schema).set(name, collections);
    wrapField(field, {
      wrap: (resolve) => (source, args, context, info) => {
        logWrites(context, collections);
        return resolve(source, args, context, info);
      },
    });
  }
}

export const writesInTexts = (schema: GraphQLSchema, definitions: Definitions): MutationWrites =>
  new Map(customMutations(schema).map((one) => [one.name, collectionsIn(textOf(one, definitions))]));

const writeCall = /\b(?:upsert|update|remove)\(\s*["'`]([^"'`]+)["'`]/g;

function collectionsIn(text: string): ReadonlySet<string> {
  // The text does not tell which of its writes have the admin's rights, and users cannot repeat those.
  if (text.includes('asAdmin')) return new Set();
  return new Set(Array.from(text.matchAll(writeCall)).flatMap(([, collection]) => collection ?? []));
}

function textOf({ name, field }: MutationField, { ownSchema }: Definitions): string {
  const [type = 'Mutation'] = name.split('.').slice(0, -1);
  const ofServer: unknown = Object(ownSchema?.serverResolvers[type])[field.name];
  // A resolver map may have `{ resolve }` in place of the function.
  const resolve: unknown = Object(ofServer).resolve ?? ofServer ?? field.extensions.pothosOriginalResolve;
  return String(sharedFunctionOf(resolve) ?? resolve);
}
