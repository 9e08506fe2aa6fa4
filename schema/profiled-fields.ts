/** Lets the profile of an operation know for which field documents are read. */
import { type GraphQLFieldResolver, type GraphQLSchema, isObjectType } from 'graphql';
import type { Context } from '../resolvers/context.ts';
import { hasNextPage, hasPreviousPage, totalCount } from '../resolvers/documents.ts';
import { readsOthers } from '../resolvers/recording.ts';

type Resolver = GraphQLFieldResolver<unknown, Pick<Context, 'turns'> | undefined>;

/** These go on with the query of a page, and count for its field: so many levels above. */
const ofPages = new Map<unknown, number>([
  [totalCount, 1],
  [hasNextPage, 2],
  [hasPreviousPage, 2],
]);

export function profileFields(schema: GraphQLSchema): void {
  const roots = [schema.getQueryType(), schema.getMutationType()];
  for (const type of Object.values(schema.getTypeMap())) {
    if (!isObjectType(type)) continue;
    for (const field of Object.values(type.getFields())) {
      const { resolve, subscribe, extensions } = field;
      const reads = roots.includes(type) || extensions.readsOthers === readsOthers.readsOthers;
      const levels = reads ? 0 : ofPages.get(resolve);
      if (resolve && levels !== undefined) field.resolve = profiled(resolve, levels);
      if (subscribe) field.subscribe = profiled(subscribe, 0);
    }
  }
}

const profiled =
  (resolve: Resolver, levels: number): Resolver =>
  (source, args, context, info) => {
    const profile = context?.turns.profile;
    if (profile === undefined) return resolve(source, args, context, info);
    let path: typeof info.path | undefined = info.path;
    for (let level = 0; level < levels; level += 1) path = path?.prev;
    return profile.resolve(path, () => resolve(source, args, context, info));
  };
