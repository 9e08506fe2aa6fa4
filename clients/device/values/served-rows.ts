/** Finds the rows whose values an answer of the server shows. */
import { type GraphQLNamedType, getNamedType, isObjectType } from 'graphql';
import { attachmentsCollection } from '../../../replica/values/collections.ts';
import { decodeGlobalId } from '../../../resolvers/global-ids.ts';
import type { Api } from '../api.ts';
import type { IdRead } from '../reads.ts';
import type { Selection } from './selection.ts';
import { type Data, identityOf, isData, selectedIn } from './server-values.ts';

const identifyingFields: ReadonlySet<string> = new Set(['id', '_id', '__typename']);

const fieldNameOf = ({ nodes }: Selection): string => nodes[0]?.name.value ?? '';

function showsValues({ members }: Selection): boolean {
  for (const member of members.values()) if (!identifyingFields.has(fieldNameOf(member))) return true;
  return false;
}

function typeOfMember(parent: GraphQLNamedType | undefined, member: Selection): GraphQLNamedType | undefined {
  return isObjectType(parent) ? getNamedType(parent.getFields()[fieldNameOf(member)]?.type) : undefined;
}

/** The server names the rows of a query. Those of other results are known by the ids that the app has selected. */
function rowOf(object: Data, selection: Selection, collection: string | undefined): IdRead | undefined {
  const identity = identityOf(object);
  if (identity) return identity.collection === attachmentsCollection ? undefined : identity;
  const id = selectedIn(object, selection, '_id');
  if (typeof id === 'string' && collection !== undefined) return { collection, id };
  const globalId = selectedIn(object, selection, 'id');
  return typeof globalId === 'string' ? decodeGlobalId(globalId) : undefined;
}

/** @param api undefined until the device has a manifest */
export function servedRows(data: unknown, root: Selection, api: Api | undefined): readonly IdRead[] {
  const collectionsByType = new Map(api?.definitions.collections.map(({ type, name }) => [type, name]));
  const rows: IdRead[] = [];
  const collect = (value: unknown, selection: Selection, type: GraphQLNamedType | undefined): void => {
    if (Array.isArray(value)) for (const item of value) collect(item, selection, type);
    else if (isData(value)) collectObject(value, selection, type);
  };
  const collectObject = (value: Data, selection: Selection, type: GraphQLNamedType | undefined): void => {
    // The device's schema lacks the fields that only the server resolves.
    const typeName = selectedIn(value, selection, '__typename') ?? type?.name;
    const row = rowOf(value, selection, collectionsByType.get(String(typeName)));
    if (row && showsValues(selection)) rows.push(row);
    for (const [key, member] of selection.members)
      if (!member.isLeaf) collect(value[key], member, typeOfMember(type, member));
  };
  collect(data, root, (root.operation && api?.schema.getRootType(root.operation)) ?? undefined);
  return rows;
}
