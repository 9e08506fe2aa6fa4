/** Resolvers of a defined collection's typed fields that read. */

import type { CollectionDefinition } from '../../definitions/definitions.ts';
import { refersTo } from '../../definitions/reference-paths.ts';
import type { MaybePromise, Steps } from '../../replica/environment/turns.ts';
import type { Filter } from '../../replica/query/filters/filter.ts';
import type { Path } from '../../replica/values/keypath.ts';
import { checkPage, type PageArguments } from '../arguments.ts';
import { onlyComplete, typedDocument } from '../complete.ts';
import { checkName, namedId } from '../document-names.ts';
import { type Connection, countedPage } from '../documents.ts';
import { allOf } from '../filters.ts';
import { encodeGlobalId } from '../global-ids.ts';
import type { TypedDocument } from '../nodes.ts';
import { checkSearch, type SearchArgument } from '../search.ts';
import type { Info } from '../selection.ts';
import type { SharedContext } from '../shared-context.ts';
import { sightOf, type TypedInput, typedFilter, typedOrder } from './filters.ts';

export const globalId = ({ document: { collection, id } }: TypedDocument): string =>
  encodeGlobalId({ view: 'typed', collection, id });

export interface TypedQueryArguments extends SearchArgument {
  readonly where?: TypedInput | null | undefined;
  readonly orderBy?: readonly TypedInput[] | null | undefined;
}

export interface TypedLiveArguments extends TypedQueryArguments {
  readonly first?: number | null | undefined;
  readonly after?: string | null | undefined;
}

/** The resolvers of a collection's root fields for queries. */
export function typedReads(definition: CollectionDefinition) {
  const { name: collection } = definition;
  function* query(args: TypedQueryArguments, context: SharedContext) {
    const addSearch = checkSearch(collection, args, context);
    const sight = sightOf(context);
    const filter = yield* typedFilter(definition, args.where, sight);
    return addSearch({ collection, filter, order: typedOrder(definition, args.orderBy, sight) });
  }
  /** @param condition holds for the documents besides `where` */
  function* pageBy(
    condition: Filter | undefined,
    args: TypedQueryArguments & PageArguments,
    context: SharedContext,
    info: Info,
  ): Steps<Connection> {
    const { filter, order } = yield* query(args, context);
    const both = onlyComplete(definition, allOf([condition, filter].filter((part) => part !== undefined)));
    return yield* countedPage(context, { collection, filter: both, order, ...checkPage(args) }, args, info);
  }
  return {
    query,

    one(_: unknown, { id }: { readonly id: string }, context: SharedContext): TypedDocument | undefined {
      const { reader } = context;
      const document = reader.get(collection, namedId(reader, checkName(context, collection, id)));
      return typedDocument(definition, document);
    },

    page(
      _: unknown,
      args: TypedQueryArguments & PageArguments,
      context: SharedContext,
      info: Info,
    ): MaybePromise<Connection> {
      return context.turns.run(pageBy(undefined, args, context, info));
    },

    /** The documents that refer to one by the keypath. */
    pageOf(
      path: Path,
      id: string,
      args: TypedQueryArguments & PageArguments,
      context: SharedContext,
      info: Info,
    ): MaybePromise<Connection> {
      return context.turns.run(pageBy(refersTo(path, id), args, context, info));
    },
  };
}
