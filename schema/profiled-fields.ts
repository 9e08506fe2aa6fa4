/** Lets the profile of an operation know for which field documents are read. */
import { type GraphQLFieldResolver, type GraphQLSchema, isObjectType } from 'graphql';
import type { Context } from '../resolvers/context.ts';
import { hasNextPage, hasPreviousPage, totalCount } from '../resolvers/documents.ts';
import { readsOthers } from '../resolvers/recording.ts';
import { isCustomField } from './extension.ts';
import { wrapField } from './wrappers.ts';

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
      const { resolve, subscribe, extensions, args } = field;
      if (subscribe) field.subscribe = profiled(subscribe);
      if (resolve === undefined) continue;
      const levels = ofPages.get(resolve);
      if (roots.includes(type) || levels !== undefined) wrapField(field, { wrap: (inner) => profiled(inner, levels) });
      else if (extensions.readsOthers === readsOthers.readsOthers)
        wrapField(field, { wrap: args.length > 0 || isCustomField(field) ? profiled : ifExplained });
    }
  }
}

const profiled =
  (resolve: Resolver, levels = 0): Resolver =>
  (source, args, context, info) => {
    const profile = context?.turns.profile;
    if (profile === undefined) return resolve(source, args, context, info);
    let path: typeof info.path | undefined = info.path;
    for (let level = 0; level < levels; level += 1) path = path?.prev;
    return profile.resolve(path, () => resolve(source, args, context, info));
  };

/** A reference fetches one document. That never makes an operation slow, and timing it would add a tenth to it. */
function ifExplained(resolve: Resolver): Resolver {
  const explained = profiled(resolve);
  return (source, args, context, info) =>
    (context?.turns.profile?.isExplained ? explained : resolve)(source, args, context, info);
}
