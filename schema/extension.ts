/** The fields of custom resolvers. They get documents with their defined fields as properties, and limited time. */

import {
  defaultFieldResolver,
  type GraphQLAbstractType,
  type GraphQLField,
  type GraphQLFieldResolver,
  type GraphQLInterfaceType,
  type GraphQLObjectType,
  type GraphQLResolveInfo,
  type GraphQLSchema,
  type GraphQLType,
  getNullableType,
  isAbstractType,
  isInterfaceType,
  isLeafType,
  isListType,
  isNonNullType,
  isObjectType,
} from 'graphql';
import { operationLimits } from '../common/limits/operations.ts';
import { memoized } from '../common/memoized.ts';
import type { ApiNames } from '../definitions/api-names.ts';
import { withDoubles } from '../replica/values/long-number.ts';
import { isComplete } from '../resolvers/complete.ts';
import type { Context } from '../resolvers/context.ts';
import { declaredPart } from '../resolvers/declared-part.ts';
import type { Relation, Sharing } from '../resolvers/manifest.ts';
import type { TypedDocument } from '../resolvers/nodes.ts';
import { contextAt, readsOthers } from '../resolvers/recording.ts';
import type { LiveResult } from '../resolvers/streams.ts';
import { Source } from '../resolvers/streams.ts';
import { adopted, adoptTypes, appMember, isAppObject, isIterable } from '../resolvers/typed/app-objects.ts';
import { DocumentEvent } from '../resolvers/typed/document-events.ts';
import { resolverEvent } from '../resolvers/typed/extension-tools.ts';
import { splitLongArguments } from '../resolvers/typed/long-arguments.ts';
import { PublishedEvent } from '../resolvers/typed/published-events.ts';
import { isRemovalAs } from '../resolvers/typed/removed-documents.ts';
import { ResolverDocument, resolverDocument } from '../resolvers/typed/resolver-documents.ts';
import { firstNamesIn } from '../resolvers/typed/second-names.ts';
import { isSharedResolver } from '../resolvers/typed/shared-resolver.ts';
import { showingMissingValue, showingPlainErrors } from './plain-errors.ts';
import type { ServerContexts } from './server-context.ts';
import { calledOnce } from './single-calls.ts';
import { wrapField } from './wrappers.ts';

declare module 'graphql' {
  interface GraphQLFieldExtensions<_TSource, _TContext, _TArgs> {
    relation?: Relation | undefined;
  }
}

/** The fields of a built schema take any context. */
type AnyField = ReturnType<GraphQLObjectType['getFields']>[string];

const customMark = 'isCustom';

/** @param generated the schema without custom resolvers */
export function prepareCustomFields(
  schema: GraphQLSchema,
  generated: GraphQLSchema,
  names: ApiNames,
  contextOf: ServerContexts,
): void {
  for (const type of Object.values(schema.getTypeMap())) {
    if (isAbstractType(type) && !generated.getType(type.name)) prepareAbstract(type, schema);
    if (isObjectType(type) && !type.name.startsWith('__')) prepareObject(type, generated, names, contextOf);
  }
  for (const type of Object.values(schema.getTypeMap()).filter(isInterfaceType))
    markInterface(type, schema, !generated.getType(type.name));
  showAppObjects(schema, generated, names);
}

function prepareObject(
  type: GraphQLObjectType,
  generated: GraphQLSchema,
  names: ApiNames,
  contextOf: ServerContexts,
): void {
  const former = generated.getType(type.name);
  const known = isObjectType(former) ? former.getFields() : {};
  // Where the app has its own `id`, the generated one has another name. The type still inherits an `id` from the
  // interface Node, so a known name alone does not prove that a field is generated.
  const isGenerated = (name: string) => Object.hasOwn(known, name) && names.generated(name, type.name) === name;
  for (const field of Object.values(type.getFields()))
    if (isGenerated(field.name)) unwrap(field);
    else prepare(field, `${type.name}.${field.name}`, contextOf);
}

/** `Viewer` needs no help, as its resolvers take the `principal` that an app has. */
function showAppObjects(schema: GraphQLSchema, generated: GraphQLSchema, names: ApiNames): void {
  const others = [schema.getQueryType(), schema.getMutationType(), schema.getSubscriptionType()].map(String);
  const isPlain = ({ name }: GraphQLObjectType) => {
    const type = generated.getType(name);
    return (
      isObjectType(type) && type.getInterfaces().length === 0 && ![...others, names.builtIn('Viewer')].includes(name)
    );
  };
  const fieldsOf = (types: readonly GraphQLObjectType[]) => types.flatMap((type) => Object.values(type.getFields()));
  const custom = fieldsOf(Object.values(schema.getTypeMap()).filter(isObjectType)).filter(isCustomField);
  for (const field of fieldsOf([...adoptTypes(schema, custom, isPlain)]).filter((one) => !isCustomField(one)))
    wrapField(field, {
      wrap: (resolve) => (source, args, context: Context, info) =>
        isAppObject(source)
          ? typed(appMember(source, field, contextAt(context, info)), field.type, field.name, context)
          : resolve(source, args, context, info),
    });
}

/**
 * Marks the fields of an interface that may stand for custom ones. Whether an operation is shared, and records its
 * reads (L64), depends on the fields that it names.
 */
function markInterface(type: GraphQLInterfaceType, schema: GraphQLSchema, isOfApp: boolean): void {
  for (const field of Object.values(type.getFields())) {
    const implemented = schema.getPossibleTypes(type).flatMap((one) => one.getFields()[field.name] ?? []);
    if (!isOfApp && !implemented.some(isCustomField)) continue;
    const shared = !implemented.some(isPersonalField);
    field.extensions = { ...field.extensions, ...readsOthers, [customMark]: true, shared };
  }
}

/** Pothos plugins are for custom fields: the rules guard generated ones, which devices run without Pothos. */
function unwrap(field: GraphQLField<unknown, Context>): void {
  const { pothosResolveWrapped, pothosSubscribeWrapped, pothosOriginalResolve, pothosOriginalSubscribe } =
    field.extensions;
  const resolve = pothosOriginalResolve === defaultFieldResolver ? undefined : pothosOriginalResolve;
  if (pothosResolveWrapped) Object.assign(field, { resolve });
  if (pothosSubscribeWrapped) Object.assign(field, { subscribe: pothosOriginalSubscribe });
}

function prepare(field: GraphQLField<unknown, Context>, name: string, contextOf: ServerContexts): void {
  const { subscribe }: AnyField = field;
  const resolve = withItsContext(field, contextOf);
  const withFirstNames = firstNamesIn(field.args);
  field.resolve = (source, args, context, info) => {
    const run = () => {
      const here = contextAt(context, info);
      const value = resolve(own(source, context, info), withFirstNames(withDoubles(args)), here, info);
      if (value instanceof Promise && isTypedDocument(source, context)) context.memory.hold(source.document);
      return typed(adopted(value, field.type, here), field.type, name, context);
    };
    const splitting = info.path.prev === undefined && splitLongArguments(args, context);
    const unmasked = () => {
      const value = showingPlainErrors(run);
      return isNonNullType(field.type) ? showingMissingValue(value, name) : value;
    };
    const shown = context.definitions.api.maskErrors ? run : unmasked;
    return splitting instanceof Promise ? splitting.then(shown) : shown();
  };
  if (subscribe)
    field.subscribe = async (source, args, context, info) => {
      const open = () => subscribe(source, withFirstNames(withDoubles(args)), contextOf(context), info);
      const opened = context.definitions.api.maskErrors ? open() : showingPlainErrors(open);
      const events = await inTime(Promise.resolve(opened), name);
      if (!(events instanceof Source))
        throw new Error(`${name} must subscribe with context.live(…) or context.events(…)`);
      return events;
    };
  const isShared = runsOnDevices(field) && !field.extensions.pothosResolveWrapped;
  field.extensions = { ...(isShared && { shared: true }), ...field.extensions, ...readsOthers, [customMark]: true };
}

/** Resolvers and Pothos plugins get the app's context. A field that runs neither is spared its cost. */
function withItsContext(field: AnyField, contextOf: ServerContexts): GraphQLFieldResolver<unknown, Context> {
  const { resolve = defaultFieldResolver } = field;
  const bound: GraphQLFieldResolver<unknown, Context> = (source, args, context, info) =>
    resolve(source, args, contextOf(context), info);
  if (!runsOnDevices(field)) return calledOnce(bound, field);
  return field.extensions.pothosResolveWrapped ? bound : resolve;
}

const hasSharedResolver = ({ extensions }: GraphQLField<unknown, Context>): boolean =>
  isSharedResolver(extensions.pothosOriginalResolve);

/** A field of `typeDefs` without a resolver shows a property of its parent, which a device does too. */
const runsOnDevices = (field: GraphQLField<unknown, Context>): boolean =>
  hasSharedResolver(field) || field.extensions.shownProperty !== undefined;

export const hasSharedResolvers = memoized((schema: GraphQLSchema): boolean =>
  Object.values(schema.getTypeMap()).some(
    (type) => isObjectType(type) && Object.values(type.getFields()).some(runsOnDevices),
  ),
);

/**
 * How a device resolves a custom field: by a property of the parent, or else by the shared resolver. Undefined if
 * the server has code for the field that a device lacks, such as the guard of a Pothos plugin.
 */
export function sharingOf(field: GraphQLField<unknown, Context>): Sharing | undefined {
  const {
    pothosResolveWrapped,
    pothosExposedField,
    shownProperty = pothosExposedField,
    pothosOriginalResolve,
  } = field.extensions;
  if (!isCustomField(field) || pothosResolveWrapped) return undefined;
  if (hasSharedResolver(field)) return { relation: field.extensions.relation };
  if (typeof shownProperty === 'string') return { property: shownProperty };
  return pothosOriginalResolve === undefined ? { property: field.name } : undefined;
}

/** Documents know their type. */
function prepareAbstract(type: GraphQLAbstractType, schema: GraphQLSchema): void {
  const { resolveType } = type;
  type.resolveType = (value, context, info, abstract) =>
    isTypedDocument(value, context) && schema.getPossibleTypes(type).some(({ name }) => name === value.definition.type)
      ? value.definition.type
      : resolveType?.(value, context, info, abstract);
}

export const isCustomField = ({
  extensions,
}: {
  readonly extensions?: Readonly<Record<string, unknown>> | null | undefined;
}): boolean => extensions?.[customMark] === true;

/** Whether a field has code that devices lack, and that may therefore have effects outside of the transaction. */
export const isServerField = (field: GraphQLField<unknown, unknown>): boolean =>
  isCustomField(field) && !runsOnDevices(field);

/** Only the app knows whether a result may serve several users: it may be a one-time code. */
export const isPersonalField = (field: GraphQLField<unknown, unknown>): boolean =>
  isCustomField(field) && field.extensions.shared !== true;

/** What a custom resolver gets for a document, or for an event of a live query. */
function own(source: unknown, context: Context, info: GraphQLResolveInfo): unknown {
  if (isTypedDocument(source, context)) return resolverDocument(source);
  if (source instanceof DocumentEvent) return source.value;
  if (source instanceof PublishedEvent) return source;
  return isEvent(source, info) ? resolverEvent(source, context) : source;
}

/** Objects of custom resolvers may have members of the same names. */
export const isTypedDocument = (value: unknown, { definitions }: Context): value is TypedDocument =>
  typeof value === 'object' &&
  value !== null &&
  'definition' in value &&
  definitions.collections.some((definition) => definition === value.definition);

const isEvent = (value: unknown, { parentType, schema }: GraphQLResolveInfo): value is LiveResult =>
  parentType === schema.getSubscriptionType() && typeof value === 'object';

/**
 * The value of a field, with documents in the form that the other resolvers know. D12. An incomplete document becomes
 * null, or leaves its list if that has no place for null.
 */
function typed(value: unknown, type: GraphQLType, name: string, context: Context): unknown {
  if (value instanceof Promise) return inTime(value, name).then((come) => typed(come, type, name, context));
  if (typeof value !== 'object') return value;
  const nullable = getNullableType(type);
  if (isListType(nullable)) return isIterable(value) ? typedItems(value, nullable.ofType, name, context) : value;
  // A scalar would send the inner form as it is, with the collection's definition.
  if (!(value instanceof ResolverDocument) || isLeafType(nullable)) return value;
  if (!isAbstractType(nullable) && isRemovalAs(value, nullable.name)) return value;
  return isIncomplete(value) && !isNonNullType(type) ? null : declaredPart(ResolverDocument.typed(value), context);
}

function typedItems(items: Iterable<unknown>, type: GraphQLType, name: string, context: Context): unknown[] {
  const shown = isNonNullType(type) ? [...items].filter((item) => !isIncomplete(item)) : [...items];
  for (const item of shown)
    if (item instanceof ResolverDocument) context.memory.hold(ResolverDocument.typed(item).document);
  return shown.map((item) => typed(item, type, name, context));
}

const isIncomplete = (value: unknown): boolean =>
  value instanceof ResolverDocument && !isComplete(ResolverDocument.typed(value));

/**
 * An endless operation would keep its version of all documents in memory, and block others with its idempotency key.
 * @param name of the field
 */
export function inTime(work: Promise<unknown>, name: string): Promise<unknown> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_, reject) => {
    const fail = () =>
      reject(new Error(`${name} has no result after ${operationLimits.customResolverMilliseconds} ms`));
    timer = setTimeout(fail, operationLimits.customResolverMilliseconds).unref();
  });
  return Promise.race([work, late]).finally(() => clearTimeout(timer));
}
