/** Finds the resolvers of an SDL's fields in `resolvers` and `serverResolvers`, and checks them against it. */
import {
  type GraphQLNamedType,
  type GraphQLObjectType,
  type GraphQLSchema,
  isAbstractType,
  isInterfaceType,
  isLeafType,
  isObjectType,
} from 'graphql';
import { suggestion } from '../../definitions/check-conditions.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import type { OwnSchema, ResolverMap, ServerResolver } from '../../definitions/own-schema.ts';
import { resolverIn } from '../../resolvers/typed/map-members.ts';
import type { SharedResolver } from '../../resolvers/typed/shared-tools.ts';
import { isBorrowed, ownFieldsOf, usualRootNames } from '../own-schema.ts';
import type { ResolverText } from '../resolver-texts.ts';
import { namespacesOf } from './namespaces.ts';

export type GivenResolver =
  | { readonly kind: 'shared'; readonly resolve: SharedResolver }
  | { readonly kind: 'server'; readonly resolve: ServerResolver }
  | { readonly kind: 'subscription'; readonly subscribe: ServerResolver; readonly resolve: ServerResolver | undefined };

type MapName = 'resolvers' | 'serverResolvers';

const memberOf = (owner: unknown, name: string): unknown =>
  Object.hasOwn(Object(owner), name) ? Reflect.get(Object(owner), name) : undefined;

const isResolver = (value: unknown): value is ServerResolver & SharedResolver => typeof value === 'function';

function functionIn(owner: unknown, name: string): (ServerResolver & SharedResolver) | undefined {
  const member = memberOf(owner, name);
  return isResolver(member) ? member : undefined;
}

export class ResolverMaps {
  readonly namespaces: ReadonlySet<GraphQLNamedType>;
  readonly #own: OwnSchema;
  readonly #sdl: GraphQLSchema;
  readonly #rootNames: ReadonlyMap<string, string>;

  constructor(own: OwnSchema, sdl: GraphQLSchema, definitions: Definitions) {
    this.#own = own;
    this.#sdl = sdl;
    this.#rootNames = usualRootNames(sdl);
    this.namespaces = namespacesOf(sdl, definitions, (type, field) => this.of(type, field) !== undefined);
  }

  /** `Query` for the SDL's root type of queries, whatever that is called. */
  usualName({ name }: Pick<GraphQLNamedType, 'name'>): string {
    return this.#rootNames.get(name) ?? name;
  }

  has(type: GraphQLNamedType): boolean {
    return [this.#own.resolvers, this.#own.serverResolvers].some((map) => memberOf(map, type.name) !== undefined);
  }

  /** A type inherits the resolvers of its interfaces. The server prefers `serverResolvers`. */
  of(type: GraphQLObjectType, field: string): GivenResolver | undefined {
    const { resolvers, serverResolvers } = this.#own;
    if (type === this.#sdl.getSubscriptionType()) {
      const given = this.#member(serverResolvers, type, field) ?? this.#member(resolvers, type, field);
      const subscribe = functionIn(given, 'subscribe');
      return subscribe && { kind: 'subscription', subscribe, resolve: functionIn(given, 'resolve') };
    }
    for (const owner of [type, ...type.getInterfaces()]) {
      const resolve = resolverIn(this.#member(serverResolvers, owner, field));
      if (resolve) return { kind: 'server', resolve };
      const shared = resolverIn(this.#member(resolvers, owner, field));
      if (shared) return { kind: 'shared', resolve: shared };
    }
    return undefined;
  }

  /** A mutation may be in both maps. The resolver that the server runs comes first. */
  textsOf(type: GraphQLObjectType, field: string): readonly ResolverText[] {
    const given = this.of(type, field);
    if (given === undefined) return [];
    if (given.kind === 'subscription') return [{ isShared: false, text: `${given.subscribe} ${given.resolve ?? ''}` }];
    const own = { isShared: given.kind === 'shared', text: String(given.resolve) };
    const ofDevices = own.isShared ? undefined : resolverIn(this.#member(this.#own.resolvers, type, field));
    return ofDevices ? [own, { isShared: true, text: String(ofDevices) }] : [own];
  }

  /** Options such as `cost` or `maySkip`. They may stand in `serverResolvers`, also for a shared resolver. */
  extensionsOf(type: GraphQLObjectType, field: string): object {
    const inMap = (map: ResolverMap) => Object(memberOf(this.#member(map, type, field), 'extensions'));
    return { ...inMap(this.#own.resolvers), ...inMap(this.#own.serverResolvers) };
  }

  /** The function `__resolveType` or `__isTypeOf` of a type. */
  typeTest(
    type: GraphQLNamedType,
    name: '__resolveType' | '__isTypeOf',
  ): ((...given: unknown[]) => unknown) | undefined {
    const { resolvers, serverResolvers } = this.#own;
    const test = this.#member(serverResolvers, type, name) ?? this.#member(resolvers, type, name);
    return typeof test === 'function' ? (...given) => test(...given) : undefined;
  }

  /** @param isExtended whether `extend` may use further members of `resolvers` */
  faults(isExtended: boolean): readonly string[] {
    const faultsOf = (mapName: MapName) =>
      Object.entries(this.#own[mapName]).flatMap(([typeName, members = {}]) =>
        this.#faultsOfType(mapName, typeName, members, isExtended && mapName === 'resolvers'),
      );
    return [...faultsOf('resolvers'), ...faultsOf('serverResolvers')];
  }

  #member(map: ResolverMap, type: GraphQLNamedType, name: string): unknown {
    return memberOf(memberOf(map, type.name), name) ?? memberOf(memberOf(map, this.usualName(type)), name);
  }

  #faultsOfType(mapName: MapName, typeName: string, members: object, mayHaveMore: boolean): readonly string[] {
    const place = `${mapName}.${typeName}`;
    const types = Object.values(this.#sdl.getTypeMap()).filter(({ name }) => !name.startsWith('__'));
    const type = this.#sdl.getType(typeName) ?? types.find((one) => this.usualName(one) === typeName);
    if (type === undefined) {
      if (mayHaveMore || Object.keys(members).length === 0) return [];
      const names = types.map(({ name }) => name);
      return [`${place}: typeDefs has no such type: ${suggestion(typeName, names)}`];
    }
    if (isLeafType(type) && isBorrowed(type))
      return [`${place}: this type is generated: remove it here, or declare your own in typeDefs`];
    if (isLeafType(type)) return [];
    if (mapName === 'resolvers' && this.usualName(type) !== typeName)
      return [`${place}: devices know the root types by their usual names: call it ${this.usualName(type)} there`];
    const fields = isObjectType(type) || isInterfaceType(type) ? ownFieldsOf(type).map(({ name }) => name) : [];
    const known = [...fields, isAbstractType(type) ? '__resolveType' : '__isTypeOf'];
    return Object.entries(members).flatMap(([field, given]) => {
      if (given === undefined || (mayHaveMore && !known.includes(field))) return [];
      if (field === '__resolveReference')
        return `${place}.${field}: the option federation finds the documents of collections by itself: remove it`;
      const problem = known.includes(field)
        ? this.#problemOf(mapName, type, field, given)
        : `typeDefs has no such field: ${isBorrowed(type) ? `add it with extend type ${typeName}` : suggestion(field, known)}`;
      return problem === undefined ? [] : `${place}.${field}: ${problem}`;
    });
  }

  #problemOf(mapName: MapName, type: GraphQLNamedType, field: string, given: unknown): string | undefined {
    if (type === this.#sdl.getSubscriptionType())
      return functionIn(given, 'subscribe') ? undefined : 'pass { subscribe }, and perhaps resolve';
    if (mapName === 'serverResolvers')
      return resolverIn(given) || memberOf(given, 'extensions')
        ? undefined
        : 'pass a function, or { resolve, extensions }';
    const resolve = resolverIn(given);
    if (resolve === undefined) return 'pass a function';
    if (resolve.constructor.name === 'AsyncFunction')
      return 'a shared resolver is synchronous, as its tools are: remove async, or move it to serverResolvers';
    const isTwice = resolverIn(this.#member(this.#own.serverResolvers, type, field)) !== undefined;
    if (!isTwice || type === this.#sdl.getMutationType() || this.namespaces.has(type)) return undefined;
    return 'serverResolvers has it too, which only a mutation may: remove one of them';
  }
}
