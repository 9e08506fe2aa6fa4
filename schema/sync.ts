/** Adds the subscription `sync` to the schema. */
import { type GraphQLResolveInfo, type GraphQLSchema, getVariableValues, isInputType, Kind, parseType } from 'graphql';
import { LRUCache } from 'lru-cache';
import { textOf } from '../access/text.ts';
import { BadUserInputError } from '../common/errors.ts';
import { loadLimits } from '../common/limits/loads.ts';
import { memoized } from '../common/memoized.ts';
import type { CollectionDefinition, Definitions } from '../definitions/definitions.ts';
import type { Json } from '../replica/values/json.ts';
import { selectedFields } from '../resolvers/selection.ts';
import { readFindFilter } from '../resolvers/sync/find-filters.ts';
import { isFindOrder } from '../resolvers/sync/find-orders.ts';
import type { ScopeInput } from '../resolvers/sync/scope-input.ts';
import { openSync, type SentOperationInput } from '../resolvers/sync/sync.ts';
import type { SyncEvent } from '../resolvers/sync/sync-source.ts';
import type { TypedInput } from '../resolvers/typed/filters.ts';
import { namesOf } from './app-schema.ts';
import type { Builder } from './builder/builder.ts';
import { coercedVariables } from './graphql-versions.ts';
import { manifestOf } from './manifest.ts';

/** Changes and manifests are JSON, but their interfaces have no index signatures. */
const asJson = (value: object | undefined) => value as Json;

export function addSync(builder: Builder): void {
  const scope = builder.inputRef<ScopeInput>('SyncScope').implement({
    description: 'The documents of a defined collection that a device keeps.',
    fields: (t) => ({
      key: t.id({ required: true, description: 'Names the scope in events. With a new key, it begins anew.' }),
      collection: t.string({ required: true, description: 'The name of the collection.' }),
      where: t.field({ type: 'JSON', description: "A value of the collection's typed filter." }),
      orderBy: t.field({ type: 'JSON', description: "For a window: a value of the collection's typed `orderBy`." }),
      first: t.int({ description: 'Makes the scope a window, of so many documents.' }),
      formerFirst: t.int({ description: 'The smaller `first` that `after` was made for. Only further rows are sent.' }),
      after: t.string({ description: "The scope's own last `after`, in the place of the subscription's." }),
      anew: t.boolean({ description: 'Asks for all rows, whatever `after` says.' }),
      summary: t.field({ type: 'JSON', description: 'For `tideline/client`: digests of the rows that it has.' }),
    }),
  });

  const sent = builder.inputRef<SentOperationInput>('SyncOperation').implement({
    description: 'A mutation that may have arrived.',
    fields: (t) => ({
      key: t.string({ required: true, description: 'Its idempotency key.' }),
      since: t.string({ description: 'Its idempotency stamp.' }),
    }),
  });

  const event = builder.objectRef<SyncEvent>('SyncEvent').implement({
    description: 'Changes of scopes. Collect them while `hasMore` is true, and then show them together.',
    fields: (t) => ({
      changes: t.field({
        type: 'JSON',
        description: 'A list of `{ scope, initial, rows, patches, removed, edge }`, to apply in order.',
        resolve: ({ changes }) => asJson(changes),
      }),
      hasMore: t.exposeBoolean('hasMore', { description: 'False once all scopes show one version.' }),
      isLast: t.exposeBoolean('isLast', { description: 'With a `mode`: the subscription ends with this event.' }),
      token: t.exposeString('syncToken', { description: 'Pass the last one as `after` to resume.' }),
      version: t.expose('token', { type: 'CausalToken', description: 'What the scopes show, for `basedOn`.' }),
      included: t.exposeStringList('included', {
        nullable: true,
        description: 'The digests of the keys of the mutations of `client` and `sent` that this version adds.',
      }),
      expired: t.exposeStringList('expired', {
        nullable: true,
        description: 'The digests of the keys of `sent` that the site may have forgotten.',
      }),
      unreachable: t.stringList({
        nullable: true,
        description: 'In the first event: the tokens of `answered` that the site has lost, or cannot verify.',
        resolve: ({ opening }) => opening?.unreachable,
      }),
      keySalt: t.string({
        nullable: true,
        description: "In the first event. A key's digest is 32 hex digits of the SHA-256 of `[keySalt,key,0]` as JSON.",
        resolve: ({ opening }) => opening?.keySalt,
      }),
      manifest: t.field({
        type: 'JSON',
        nullable: true,
        description: 'In the first event, for `tideline/client`: the types and definitions that this user may name.',
        resolve: ({ opening }) => asJson(opening?.manifest),
      }),
    }),
  });

  builder.subscriptionFields((t) => ({
    sync: t.field({
      type: event,
      description: 'Keeps many scopes on a device, with one token. Their changes come as whole transactions.',
      args: {
        scopes: t.arg({ type: [scope], required: true, description: 'All that the device keeps.' }),
        after: t.arg.string({ description: 'The `token` of the last event.' }),
        atLeast: t.arg({ type: 'CausalToken', description: 'A version to wait for, such as that of a write.' }),
        answered: t.arg({ type: ['CausalToken'], description: 'The tokens of the answers to `sent`, to wait for.' }),
        client: t.arg.string({ description: "The `causality.client` of the device's mutations." }),
        sent: t.arg({ type: [sent], description: 'The mutations that were sent, and that no event has included.' }),
        manifest: t.arg.string({ description: 'The hash of the manifest that the device has.' }),
        mutations: t.arg.stringList({ description: 'The custom mutations that the manifest should describe.' }),
        mode: t.arg.string({
          description:
            'Asks for small events. `LOAD` ends at a whole version, `LIVE` where much is to load, and `LOAD_LIVE` does both in turn.',
        }),
        name: t.arg.string({ description: 'A random name, by which `amends` finds a `LIVE` sync.' }),
        amends: t.arg.string({ description: 'Adds `scopes` to the open sync of this name, and then ends.' }),
        without: t.arg.idList({ description: 'With `amends`: the keys of the scopes that leave.' }),
      },
      async subscribe(_, args, context, info) {
        const sealing = context.sealClaims?.(context.principal);
        const sealedClaims = sealing && (await sealing);
        return await openSync(args, context, {
          identity: info.schema,
          typedWhere: (definition, where) => typedWhere(definition, where, context.definitions, info),
          typedOrderBy: (definition, orderBy) => typedOrderBy(definition, orderBy, info),
          asksForManifest: selectedFields(info, []).has('manifest'),
          manifest(collections) {
            const { definitions, principal, replica } = context;
            const named = { collections, mutations: args.mutations ?? [], sealedClaims };
            const made = manifestOf({ schema: info.schema, definitions, principal, rights: replica.rights, ...named });
            return made.hash === args.manifest ? undefined : made;
          },
        });
      },
      resolve(made) {
        made.source.taken(made);
        return made;
      },
    }),
  }));
}

/** Colleagues name the same filters, and a device names its own at each return. */
const typedValuesOf = memoized(
  (_: GraphQLSchema) =>
    new LRUCache<string, object>({
      maxSize: loadLimits.keptFilterBytes,
      sizeCalculation: (_, key) => 500 + 4 * key.length,
    }),
);

/** @throws {BadUserInputError} */
function typedWhere(
  definition: CollectionDefinition,
  where: unknown,
  definitions: Definitions,
  info: GraphQLResolveInfo,
): TypedInput | undefined {
  const name = namesOf(info.schema).generated(`${definition.type}Filter`);
  const type = info.schema.getType(name);
  const schema = { definitions, definition, type: isInputType(type) ? type : undefined };
  const read = () => readFindFilter(where, schema, (json) => coerced('where', name, json, info));
  return typedValue(name, where, info, read);
}

/** @throws {BadUserInputError} */
function typedOrderBy(
  definition: CollectionDefinition,
  orderBy: unknown,
  info: GraphQLResolveInfo,
): readonly TypedInput[] | undefined {
  const type = `[${namesOf(info.schema).generated(`${definition.type}Order`)}!]`;
  const read = () => (isFindOrder(definition, orderBy) ? orderBy : coerced('orderBy', type, orderBy, info));
  return typedValue(type, orderBy, info, read);
}

/** The cast holds because a value is kept under the name of the type for which it was read. */
function typedValue<Value>(
  type: string,
  json: unknown,
  info: GraphQLResolveInfo,
  read: () => object,
): Value | undefined {
  if (json == null) return undefined;
  const key = type + textOf(json);
  const value = typedValuesOf(info.schema).get(key) ?? read();
  typedValuesOf(info.schema).set(key, value);
  return value as Value;
}

/** Reads JSON as GraphQL reads a variable of a type. @throws {BadUserInputError} */
function coerced(name: string, type: string, json: unknown, info: GraphQLResolveInfo): object {
  const variable = { kind: Kind.VARIABLE, name: { kind: Kind.NAME, value: name } } as const;
  const declared = { kind: Kind.VARIABLE_DEFINITION, variable, type: parseType(type) } as const;
  const read = getVariableValues(info.schema, [declared], { [name]: json }, { maxErrors: 1 });
  const [error] = read.errors ?? [];
  if (error !== undefined) throw new BadUserInputError(name, error.message.replace(`Variable "$${name}" `, ''));
  return coercedVariables(read)[name] as object;
}
