/** Decides how each field of `typeDefs` is resolved: by a shared resolver, a server resolver or a stored value. */
import {
  type GraphQLField,
  type GraphQLFieldResolver,
  type GraphQLObjectType,
  type GraphQLSchema,
  getNamedType,
  isNonNullType,
} from 'graphql';
import type { Definitions } from '../../definitions/definitions.ts';
import type { Context } from '../../resolvers/context.ts';
import { Source } from '../../resolvers/streams.ts';
import { operationOf } from '../../resolvers/typed/app-context.ts';
import { memberOfResult } from '../../resolvers/typed/app-objects.ts';
import { isAsyncIterable, PublishedEvent, publishedEvents } from '../../resolvers/typed/published-events.ts';
import { relationResolver } from '../../resolvers/typed/relations.ts';
import { shared } from '../../resolvers/typed/shared-resolver.ts';
import { readTools } from '../../resolvers/typed/shared-tools.ts';
import { ownFieldsOf } from '../own-schema.ts';
import type { ServerContexts } from '../server-context.ts';
import { hasMerges } from './merges-directive.ts';
import type { GivenResolver, ResolverMaps, ServerResolver } from './resolver-maps.ts';
import { placeOf } from './sdl.ts';
import { type StoredField, storedField } from './stored-fields.ts';

type Field = GraphQLField<unknown, unknown>;
type Resolver = GraphQLFieldResolver<unknown, Context>;

interface Resolution {
  readonly resolve?: Resolver;
  readonly subscribe?: Resolver;
  readonly extensions?: Readonly<Record<string, unknown>>;
}

export interface FieldScope {
  readonly sdl: GraphQLSchema;
  readonly definitions: Definitions;
  readonly maps: ResolverMaps;
  readonly contextOf: ServerContexts;
  readonly faults: string[];
}

/** Devices rely on these fields of every collection's type. An SDL may declare them, but not resolve them. */
export const fixedFields: readonly string[] = ['_id', '_pending'];

export type Resolutions = ReadonlyMap<Field, Resolution>;

/** Adds a fault to the scope for each field that nothing resolves. */
export function resolutionsOf(types: readonly GraphQLObjectType[], scope: FieldScope): Resolutions {
  const resolutions = new Map<Field, Resolution>();
  for (const type of types) {
    for (const field of ownFieldsOf(type)) {
      const resolution = resolutionOf(type, field, scope);
      const merges = (hasMerges(field) || inheritsMerges(type, types, scope)) && { merges: true };
      const extensions = { ...scope.maps.extensionsOf(type, field.name), ...merges, ...resolution.extensions };
      resolutions.set(field, { ...resolution, extensions });
    }
  }
  return resolutions;
}

/** The fields of a namespace merge if each mutation that leads there does. */
function inheritsMerges(type: GraphQLObjectType, types: readonly GraphQLObjectType[], scope: FieldScope): boolean {
  const merges = (owner: GraphQLObjectType) => (field: Field) =>
    getNamedType(field.type) !== type || hasMerges(field) || inheritsMerges(owner, types, scope);
  return scope.maps.namespaces.has(type) && types.every((owner) => ownFieldsOf(owner).every(merges(owner)));
}

function resolutionOf(type: GraphQLObjectType, field: Field, scope: FieldScope): Resolution {
  const { sdl, definitions, maps, faults } = scope;
  const name = `${type.name}.${field.name}`;
  const fault = (problem: string): Resolution => {
    faults.push(`${placeOf(field.astNode)}: ${name} ${problem}`);
    return {};
  };
  const given = maps.of(type, field.name);
  const definition = definitions.collections.find((one) => one.type === type.name);
  if (definition && fixedFields.includes(field.name))
    return given ? fault('is set by Tideline: remove its resolver') : {};
  if (given) return { ...ofGiven(given, name, scope.contextOf), extensions: { isMutation: maps.namespaces.has(type) } };
  if (definition === undefined && isPlaceholder(field)) return ofProperty(field.name, scope.contextOf);
  if (type === sdl.getSubscriptionType()) return fault('has no resolver: add { subscribe } to serverResolvers');
  if (type === sdl.getQueryType() || type === sdl.getMutationType())
    return fault('has no resolver: add it to resolvers, or to serverResolvers');
  if (definition === undefined) return ofProperty(field.name, scope.contextOf);
  const stored = storedField(field, { sdl, definitions, definition });
  return stored.kind === 'fault' ? fault(stored.problem) : ofStored(stored, field.name);
}

/** GraphQL allows no empty type, so modular schemas give their root types a field such as `_empty`. */
const isPlaceholder = ({ name, type }: Field): boolean =>
  !isNonNullType(type) && /^(?:_.*|empty|dummy|noop|placeholder|root)$/.test(name);

/** As the default resolver of graphql-js, but a method gets the tools of both maps: either may have made its object. */
const ofProperty = (name: string, contextOf: ServerContexts): Resolution => ({
  resolve(parent, args, context, info) {
    const value = memberOfResult(parent, name);
    if (typeof value !== 'function') return awaitable(value);
    return awaitable(value.call(parent, args, { ...contextOf(context), ...readTools(operationOf(context)) }, info));
  },
  extensions: { shownProperty: name },
});

/** The queries of many database libraries are no promises, but GraphQL awaits anything with a method `then`. */
const awaitable = (value: unknown): unknown =>
  typeof memberOfResult(value, 'then') === 'function' ? Promise.resolve(value) : value;

function ofStored(stored: Exclude<StoredField, { kind: 'fault' }>, name: string): Resolution {
  if (stored.kind === 'relation') {
    const { relation } = stored;
    return { resolve: shared(relationResolver(relation)), extensions: { relation } };
  }
  const { property } = stored;
  return {
    // A server resolver may return a plain object in place of a document. Its members have the names of the SDL.
    resolve: (parent) => Object(parent)[property] ?? Object(parent)[name],
    extensions: { shownProperty: property, pothosExposedField: property },
  };
}

function ofGiven(given: GivenResolver, name: string, contextOf: ServerContexts): Resolution {
  const bound =
    (resolve: ServerResolver): Resolver =>
    (parent, args, context, info) =>
      awaitable(resolve(parent, args, contextOf(context), info));
  if (given.kind === 'shared') return { resolve: shared(given.resolve) };
  if (given.kind === 'server') return { resolve: bound(given.resolve) };
  const subscribe = bound(given.subscribe);
  const resolve = given.resolve && bound(given.resolve);
  return {
    async subscribe(parent, args, context, info) {
      const events = await subscribe(parent, args, context, info);
      if (events instanceof Source) return events;
      if (isAsyncIterable(events)) return publishedEvents(events, name, operationOf(context).turns);
      throw new TypeError(`subscribe of ${name} must return live(…), events(…) or an async iterable`);
    },
    resolve(event, args, context, info) {
      if (!(event instanceof PublishedEvent)) return resolve ? resolve(event, args, context, info) : shownOf(event);
      return resolve ? resolve(event.payload, args, context, info) : Object(event.payload)[info.fieldName];
    },
  };
}

/** Without `resolve`, a subscription shows the documents of `live`, or the document of `events`. */
function shownOf(event: unknown): unknown {
  const isLive = Object.hasOwn(Object(event), 'documents') && Object.hasOwn(Object(event), 'initial');
  return isLive ? Object(event).documents : event;
}
