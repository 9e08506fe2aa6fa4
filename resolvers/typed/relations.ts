/** Resolves the fields of `typeDefs` that show a reference. The server and the device both use this file. */
import type { Relation } from '../manifest.ts';
import type { ResolverDocument } from './resolver-documents.ts';
import type { readTools } from './shared-tools.ts';

type Tools = Pick<ReturnType<typeof readTools>, 'get' | 'find'>;

export const relationResolver =
  (relation: Relation) =>
  (parent: ResolverDocument, _args: unknown, { get, find }: Tools): unknown => {
    const { collection, field } = relation;
    if (relation.kind === 'reverse') {
      const where = { [field]: { [relation.test]: parent._id } };
      const orderBy = relation.order.map((name) => ({ [name]: 'ASC' }));
      return relation.isList ? find(collection, { where, orderBy }) : find(collection, { where, orderBy, first: 1 })[0];
    }
    const ids: string | readonly string[] | null = Reflect.get(parent, field);
    if (typeof ids === 'string') return get(collection, ids);
    return ids?.flatMap((id) => get(collection, id) ?? []);
  };
