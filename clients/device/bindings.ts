/** Gives the fields of a device's schema the server's resolvers. A field that gets none is left to the server. */

import { type GraphQLNamedType, getNamedType, isObjectType } from 'graphql';
import { invariant } from '../../common/invariant.ts';
import type { FieldDefinition, FieldDefinitions } from '../../definitions/definitions.ts';
import { idField, idsField, shownNames, singularField } from '../../definitions/names.ts';
import { fieldAt, hasItems, referenceIn } from '../../definitions/values.ts';
import { atOnce } from '../../replica/environment/turns.ts';
import type { PageRequest } from '../../replica/query/pages/page-request.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { Value } from '../../replica/values/value.ts';
import { checkPage } from '../../resolvers/arguments.ts';
import {
  type Connection,
  countedPage,
  cursor,
  type Edge,
  edges,
  endCursor,
  hasNextPage,
  hasPreviousPage,
  startCursor,
  totalCount,
} from '../../resolvers/documents.ts';
import { decodeGlobalId } from '../../resolvers/global-ids.ts';
import type { TypedDocument } from '../../resolvers/nodes.ts';
import type { Info } from '../../resolvers/selection.ts';
import type { SharedContext } from '../../resolvers/shared-context.ts';
import { globalId, typedReads } from '../../resolvers/typed/documents.ts';
import { documentField, memberField, shownText, shownValue } from '../../resolvers/typed/values.ts';
import { typedWrites } from '../../resolvers/typed/writes.ts';
import { deletedIds, type IdsPayload } from '../../resolvers/write-requests.ts';
import type { Api, LocalDefinition } from './api.ts';
import { liveStates } from './events.ts';
import { LocalReader } from './reader.ts';
import { needsServer } from './results.ts';
import { isPending, rowOf } from './row.ts';
import { mapMembers, marksPending } from './schema.ts';

/** As a method it takes functions of any parent and arguments: the schema says which they get. */
export type Resolver = {
  resolve(parent: unknown, args: object, context: SharedContext, info: Info): unknown;
}['resolve'];

/** By the name of a field: its resolver, and perhaps the bindings of its type. */
export interface Bindings {
  readonly [field: string]: Resolver | readonly [Resolver, Bindings];
}

/** What the payload of a generated mutation is resolved from. */
export interface Payload<Written = unknown> {
  readonly written: Written;
  readonly clientMutationId: unknown;
}

/** By the field of a schema. */
export const resolvers = new WeakMap<object, Resolver>();

/** The fields whose resolvers the app has written. */
export const appFields = new WeakSet<object>();

function bind(type: GraphQLNamedType | null | undefined, bindings: Bindings): void {
  if (!isObjectType(type)) return;
  for (const [name, binding] of Object.entries(bindings)) {
    const field = type.getFields()[name];
    if (field === undefined) continue;
    resolvers.set(field, typeof binding === 'function' ? binding : binding[0]);
    if (typeof binding !== 'function') bind(getNamedType(field.type), binding[1]);
  }
}

/** By the names that the fields have unless the app renames them. */
export function bindGenerated({ schema, manifest }: Api, type: string, bindings: Bindings): void {
  for (const [name, binding] of Object.entries(bindings))
    bind(schema.getType(type), { [manifest.renamed?.[`${type}.${name}`] ?? name]: binding });
}

export const itself: Resolver = (parent) => parent;
const member =
  (name: string): Resolver =>
  (parent) =>
    Reflect.get(Object(parent), name);
export const members = (...names: readonly string[]): Bindings =>
  Object.fromEntries(names.map((name) => [name, member(name)]));
const objects = (types: Readonly<Record<string, Bindings>>): Bindings =>
  mapMembers(types, (bindings, name) => [member(name), bindings] as const);

export function bindResolvers(api: Api): void {
  const { schema, definitions, manifest, principal } = api;
  const { names } = manifest;
  bind(schema.getQueryType(), {
    [names.viewer]: [
      () => principal,
      manifest.roles || manifest.cookie ? members('subject', 'roles') : members('subject'),
    ],
    [names.node]: (_, { id }: { id: string }, context) => nodeOf(id, context, api),
    [names.nodes]: (_, { ids }: { ids: string[] }, context) => ids.map((id) => nodeOf(id, context, api)),
  });
  for (const definition of definitions.collections) {
    bindGenerated(api, definition.type, documentBindings(definition, api));
    bindGenerated(api, 'Query', queries(definition));
    bindGenerated(api, 'Mutation', mutations(definition));
    bindGenerated(api, 'Subscription', subscriptions(definition));
  }
  for (const [name, type] of Object.entries(manifest.types))
    if ('is' in type && type.is === 'attachment') bind(schema.getType(name), members(...Object.keys(type.fields)));
}

function nodeOf(
  globalId: string,
  { definitions, reader }: SharedContext,
  { manifest }: Api,
): TypedDocument | undefined {
  const name = decodeGlobalId(globalId);
  if (name === undefined && !globalId.startsWith('attachment_')) return undefined;
  const definition = name?.view === 'typed' && definitions.get(name.collection);
  if (!definition) throw needsServer('this node');
  if ('lacksNode' in Object(manifest.types[definition.type])) return undefined;
  const document = reader.get(name.collection, name.id);
  return document && { definition, document };
}

/** The bindings of each name of each field. */
export const byShownName = (
  fields: FieldDefinitions,
  of: (name: string, key: string, field: FieldDefinition) => Bindings,
): Bindings =>
  Object.assign(
    {},
    ...Object.entries(fields).flatMap(([key, field]) => shownNames(key, field).map(({ name }) => of(name, key, field))),
  );

const mapIn = (field: FieldDefinition): FieldDefinitions =>
  hasItems(field) ? mapIn(field.of) : field.kind === 'map' ? field.fields : {};

const fieldBindings = <Parent extends { readonly document: StoredDocument }>(
  fields: FieldDefinitions,
  read: (parent: Parent, key: string) => Value | undefined,
): Bindings =>
  byShownName(fields, (name, key, field) => {
    const shownAs =
      (kind: FieldDefinition, otherwise?: readonly never[]): Resolver =>
      (parent: Parent, _, context) =>
        shownValue(kind, read(parent, key), parent.document, context) ?? otherwise;
    if (referenceIn(field) === undefined) return { [name]: [shownAs(field), fieldBindings(mapIn(field), memberField)] };
    return field.kind === 'setOf'
      ? { [name]: shownAs(field, []), [idsField(name)]: shownAs({ kind: 'setOf', of: { kind: 'id' } }) }
      : { [name]: shownAs(field), [idField(name)]: (parent: Parent) => shownText(read(parent, key)) };
  });

function documentBindings(
  { type, fields, referencedBy = [] }: LocalDefinition,
  { definitions, manifest }: Api,
): Bindings {
  const variant = members('type', 'value', 'replica', 'writtenAt');
  const reverse = referencedBy.flatMap(({ name, collection, path }): [string, Resolver][] => {
    const other = definitions.get(collection);
    if (other === undefined) return [];
    const { pageOf } = typedReads(other);
    return [
      [name, ({ document }: TypedDocument, args, context, info) => pageOf(path, document.id, args, context, info)],
    ];
  });
  return {
    id: globalId,
    _id: ({ document }: TypedDocument) => document.id,
    ...(marksPending(manifest.types[type]) && {
      _pending: ({ document }: TypedDocument) => isPending(rowOf(document)),
    }),
    conflicts: [
      ({ document }: TypedDocument) => rowOf(document).conflicts?.filter(({ field }) => fieldAt(fields, field)) ?? [],
      { ...members('field', 'path'), ...objects({ shown: variant, retained: variant }) },
    ],
    ...fieldBindings(fields, documentField),
    ...Object.fromEntries(reverse),
  };
}

/** A watch translates its arguments once, unless its filter depends on other documents. */
function pageResolver(definition: LocalDefinition): Resolver {
  const { query } = typedReads(definition);
  const requests = new WeakMap<object, PageRequest>();
  return (_, args, context, info) => {
    const { reader } = context;
    invariant(reader instanceof LocalReader, 'a device reads its own rows');
    const { length } = reader.reads.scans;
    const request = requests.get(args) ?? { ...atOnce(query(args, context)), ...checkPage(args) };
    if (reader.reads.scans.length === length) requests.set(args, request);
    return atOnce(countedPage(context, request, args, info));
  };
}

function queries(definition: LocalDefinition): Bindings {
  const reads = typedReads(definition);
  const typed = (document: StoredDocument): TypedDocument => ({ definition, document });
  const connection: Bindings = {
    nodes: ({ documents }: Connection) => documents.map(typed),
    edges: [edges, { cursor, node: ({ document }: Edge) => typed(document) }],
    pageInfo: [itself, { hasNextPage, hasPreviousPage, startCursor, endCursor }],
    totalCount,
  };
  return {
    [singularField(definition.type)]: reads.one,
    [definition.plural]: [pageResolver(definition), connection],
  };
}

function mutations(definition: LocalDefinition): Bindings {
  const { type, plural, names } = definition;
  const writes = typedWrites(definition);
  const repeated = members('clientMutationId');
  const one = { ...repeated, [singularField(type)]: member('written') };
  const many = { ...repeated, [plural]: member('written') };
  const ids: Bindings = {
    ...repeated,
    ids: ({ written }: Payload<IdsPayload>) => written.ids,
    deletedIds: ({ written }: Payload<IdsPayload>) => deletedIds(written),
  };
  return {
    ...(names.create && { [names.create]: [writes.create, one] }),
    [`upsert${type}`]: [writes.upsert, one],
    [`update${type}`]: [writes.update, one],
    [`remove${type}`]: [writes.remove, ids],
    [names.upsertMany]: [writes.upsertMany, many],
    [names.updateMany]: [writes.updateMany, many],
    [names.removeMany]: [writes.removeMany, ids],
  };
}

export const eventBindings: Bindings = { ...members('initial'), merged: () => 1 };

/** A removal has no `reason`: a row that leaves a device may be removed, hidden, or out of its scopes. */
function subscriptions(definition: LocalDefinition): Bindings {
  const states = liveStates(definition);
  const singular = singularField(definition.type);
  const [placed, named] = [members('index', 'node'), members('id', '_id', 'index', 'from', 'to')];
  const edits = objects({ inserted: placed, updated: placed, removed: named, moved: named });
  return {
    [singular]: [states.one, { ...eventBindings, [singular]: ({ nodes }: { nodes: unknown[] }) => nodes[0] }],
    [definition.plural]: [states.list, { ...eventBindings, ...members('nodes', 'totalCount'), ...edits }],
  };
}
