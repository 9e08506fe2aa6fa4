/** Decides how each field of `typeDefs` is resolved: by a shared resolver, a server resolver or a stored value. */
import {
  type GraphQLField,
  type GraphQLFieldExtensions,
  type GraphQLFieldResolver,
  type GraphQLObjectType,
  type GraphQLSchema,
  getNamedType,
  isNonNullType,
} from 'graphql';
import type { Definitions } from '../../definitions/definitions.ts';
import type { ServerResolver } from '../../definitions/own-schema.ts';
import type { Context } from '../../resolvers/context.ts';
import type { Sharing } from '../../resolvers/manifest.ts';
import { Source } from '../../resolvers/streams.ts';
import { operationOf } from '../../resolvers/typed/app-context.ts';
import { memberOfResult } from '../../resolvers/typed/app-objects.ts';
import { isAsyncIterable, PublishedEvent, publishedEvents } from '../../resolvers/typed/published-events.ts';
import { relationResolver } from '../../resolvers/typed/relations.ts';
import { isSharedResolver, shared } from '../../resolvers/typed/shared-resolver.ts';
import { readTools } from '../../resolvers/typed/shared-tools.ts';
import { ownFieldsOf } from '../own-schema.ts';
import type { ServerContexts } from '../server-context.ts';
import type { BoundGuard, DirectiveFunctions } from './directive-functions.ts';
import { hasMerges } from './merges-directive.ts';
import type { GivenResolver, ResolverMaps } from './resolver-maps.ts';
import { placeOf } from './sdl.ts';
import { type StoredField, storedField } from './stored-fields.ts';

type Field = GraphQLField<unknown, unknown>;
type Resolver = GraphQLFieldResolver<unknown, Context>;

type Guarding = (resolve: ServerResolver) => ServerResolver;

interface Resolution {
  readonly resolve?: Resolver;
  readonly subscribe?: Resolver;
  readonly extensions?: GraphQLFieldExtensions<unknown, Context>;
}

export interface FieldScope {
  readonly sdl: GraphQLSchema;
  readonly definitions: Definitions;
  readonly maps: ResolverMaps;
  readonly directives: DirectiveFunctions;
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
      const resolution = guardedResolutionOf(type, field, scope);
      const resolverTexts = scope.maps.textsOf(type, field.name);
      const merges = (hasMerges(field) || inheritsMerges(type, types, scope)) && { merges: true };
      const extensions = {
        ...scope.maps.extensionsOf(type, field.name),
        ...merges,
        resolverTexts,
        ...resolution.extensions,
      };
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

/** The result names no shared resolver and no property, so only the server answers a field with guards. */
function guardedResolutionOf(type: GraphQLObjectType, field: Field, scope: FieldScope): Resolution {
  const guards = scope.directives.of(type, field.name);
  const guard: Guarding = (resolve) => scope.directives.wrap(resolve, guards);
  const resolution = resolutionOf(type, field, scope, guard);
  const { resolve, subscribe, extensions = {} } = resolution;
  if (guards.length === 0 || resolve === undefined) return resolution;
  const { isMutation, resolverTexts } = extensions;
  const guarded = { guards, sharing: sharingIn(resolution) };
  // No user may get a result whose check another user has passed.
  const ofGuarded = { isMutation, ...(resolverTexts && { resolverTexts }), guarded, shared: false };
  if (subscribe) return { ...resolution, extensions: ofGuarded };
  // The cast holds because a directive's function passes on the context that it has got, or a copy of that.
  return { resolve: awaiting(guard(resolve as ServerResolver)), extensions: ofGuarded };
}

function sharingIn({ resolve, extensions: { shownProperty, relation } = {} }: Resolution): Sharing | undefined {
  if (typeof shownProperty === 'string') return { property: shownProperty };
  return isSharedResolver(resolve) ? { relation } : undefined;
}

/** @param guard for a subscription, whose two functions Tideline wraps in turn */
function resolutionOf(type: GraphQLObjectType, field: Field, scope: FieldScope, guard: Guarding): Resolution {
  const { sdl, definitions, maps, faults } = scope;
  const name = `${type.name}.${field.name}`;
  const fault = (problem: string): Resolution => {
    faults.push(`${placeOf(field.astNode)}: ${name} ${problem}`);
    return {};
  };
  const given = maps.of(type, field.name);
  const definition = definitions.collections.find((one) => one.type === type.name);
  if (definition && fixedFields.includes(field.name)) {
    const problem = problemOfFixed(given, scope.directives.on(name));
    return problem ? fault(problem) : {};
  }
  if (given) return { ...ofGiven(given, name, guard), extensions: { isMutation: maps.namespaces.has(type) } };
  if (definition === undefined && isPlaceholder(field)) return ofProperty(field.name, scope.contextOf);
  if (type === sdl.getSubscriptionType()) return fault('has no resolver: add { subscribe } to serverResolvers');
  if (type === sdl.getQueryType() || type === sdl.getMutationType())
    return fault('has no resolver: add it to resolvers, or to serverResolvers');
  if (definition === undefined) return ofProperty(field.name, scope.contextOf);
  const stored = storedField(field, { sdl, definitions, definition });
  return stored.kind === 'fault' ? fault(stored.problem) : ofStored(stored, field.name);
}

function problemOfFixed(given: GivenResolver | undefined, [guard]: readonly BoundGuard[]): string | undefined {
  if (given) return 'is set by Tideline: remove its resolver';
  return guard && `is set by Tideline, so @${guard.name} cannot guard it: move the directive to the type`;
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
    const used = relation.kind === 'reverse' ? [relation.field, ...relation.order] : [];
    const resolverTexts = [{ isShared: true, text: used.join(' ') }];
    return { resolve: shared(relationResolver(relation)), extensions: { relation, resolverTexts } };
  }
  const { property } = stored;
  return {
    // A server resolver may return a plain object in place of a document. Its members have the names of the SDL.
    resolve: (parent) => Object(parent)[property] ?? Object(parent)[name],
    extensions: { shownProperty: property, pothosExposedField: property },
  };
}

/** A field that only the server answers is called with the app's context, which a directive may have extended. */
const awaiting =
  (resolve: ServerResolver): Resolver =>
  (parent, args, context, info) =>
    awaitable(resolve(parent, args, context, info));

const memberOfPayload: ServerResolver = (payload, _, __, { fieldName }) => memberOfResult(payload, fieldName);

function ofGiven(given: GivenResolver, name: string, guard: Guarding): Resolution {
  if (given.kind === 'shared') return { resolve: shared(given.resolve) };
  if (given.kind === 'server') return { resolve: awaiting(given.resolve) };
  const subscribe = awaiting(guard(given.subscribe));
  const ofEvent = awaiting(guard(given.resolve ?? shownOf));
  const ofPayload = awaiting(guard(given.resolve ?? memberOfPayload));
  return {
    async subscribe(parent, args, context, info) {
      const events = await subscribe(parent, args, context, info);
      if (events instanceof Source) return events;
      if (isAsyncIterable(events)) return publishedEvents(events, name, operationOf(context).turns);
      throw new TypeError(`subscribe of ${name} must return live(…), events(…) or an async iterable`);
    },
    resolve: (event, ...rest) =>
      event instanceof PublishedEvent ? ofPayload(event.payload, ...rest) : ofEvent(event, ...rest),
  };
}

/** Without `resolve`, a subscription shows the documents of `live`, or the document of `events`. */
function shownOf(event: unknown): unknown {
  const isLive = Object.hasOwn(Object(event), 'documents') && Object.hasOwn(Object(event), 'initial');
  return isLive ? Object(event).documents : event;
}
