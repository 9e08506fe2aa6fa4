/**
 * Binds the app's own fields: those with a resolver that both server and device run, and those that return a property.
 */
import {
  type GraphQLArgument,
  type GraphQLField,
  type GraphQLInputField,
  type GraphQLObjectType,
  getNamedType,
  getNullableType,
  isInputObjectType,
  isListType,
  isNonNullType,
  isObjectType,
} from 'graphql';
import { withDoubles } from '../../replica/values/long-number.ts';
import { withCounts } from '../../resolvers/counts.ts';
import type { ManifestObject } from '../../resolvers/manifest.ts';
import type { TypedDocument } from '../../resolvers/nodes.ts';
import type { SharedContext } from '../../resolvers/shared-context.ts';
import { adopted, adoptTypes, appMember, isAppObject, memberOfResult } from '../../resolvers/typed/app-objects.ts';
import { resolverIn } from '../../resolvers/typed/map-members.ts';
import { relationResolver } from '../../resolvers/typed/relations.ts';
import { resolverDocument } from '../../resolvers/typed/resolver-documents.ts';
import { withInfo } from '../../resolvers/typed/resolver-info.ts';
import { firstNamesIn } from '../../resolvers/typed/second-names.ts';
import { readTools, type SharedResolver } from '../../resolvers/typed/shared-tools.ts';
import type { Api } from './api.ts';
import { AppCall, failureOf } from './app-code.ts';
import { appFields, type Resolver, resolvers } from './bindings.ts';
import { LocalReader } from './reader.ts';
import { NotSyncedError, needsServer } from './results.ts';
import { noteUnnumbered } from './unnumbered.ts';
import { countAnswers } from './values/counts.ts';

type Field = GraphQLField<unknown, unknown>;

/** The contexts that show a page's guess of a mutation. Its objects have a property for each field. */
export const guessing = new WeakSet<SharedContext>();

export function bindCustomFields(api: Api): void {
  for (const [name, described] of Object.entries(api.manifest.types)) {
    const type = api.schema.getType(name);
    if (name === 'Mutation' || !isObjectType(type) || !('fields' in described)) continue;
    for (const field of Object.values(type.getFields())) bindField(api, type, field, described);
  }
  showAppObjects(api);
}

/** The fields that the app resolves, or guesses. */
function fieldsOfApp({ schema, manifest }: Api): readonly Field[] {
  return Object.entries(manifest.types).flatMap(([name, described]) => {
    const type = schema.getType(name);
    if (!isObjectType(type) || !('fields' in described)) return [];
    const guessed = name === 'Mutation' ? manifest.mutations : [];
    const own = [...Object.keys(described.shared ?? {}), ...guessed];
    return Object.values(type.getFields()).filter((field) => described.is === 'custom' || own.includes(field.name));
  });
}

function showAppObjects(api: Api): void {
  const { schema, manifest } = api;
  const viewer = getNamedType(schema.getQueryType()?.getFields()[manifest.names.viewer]?.type);
  const others = [schema.getQueryType(), schema.getMutationType(), schema.getSubscriptionType(), viewer];
  const isPlain = (type: GraphQLObjectType) => type.extensions.is === undefined && !others.includes(type);
  for (const type of adoptTypes(schema, fieldsOfApp(api), isPlain))
    for (const field of Object.values(type.getFields())) {
      const generated = resolvers.get(field);
      resolvers.set(field, (parent, args, context, info) => {
        if (isAppObject(parent)) return appMember(parent, field, context);
        if (generated === undefined) throw needsServer(`the field ${field.name}`);
        return generated(parent, args, context, info);
      });
    }
}

function bindField(api: Api, type: GraphQLObjectType, field: Field, described: ManifestObject): void {
  const resolve = resolverOf(api, type, field, described);
  if (described.is === 'custom') resolvers.set(field, orGuess(field, resolve));
  else if (resolve && described.is === 'node')
    resolvers.set(field, (typed: TypedDocument, ...rest) => resolve(resolverDocument(typed), ...rest));
  else if (resolve && type.name === 'Query') resolvers.set(field, (_, ...rest) => resolve(undefined, ...rest));
}

export function pageResolver({ resolvers: ofPage }: Api, type: string, field: string): SharedResolver | undefined {
  const fields = ofPage?.[type];
  return fields && Object.hasOwn(fields, field) ? resolverIn(Reflect.get(fields, field)) : undefined;
}

/**
 * Finds a type in a field's arguments or result whose code only the server has, so that the server must answer the
 * field.
 */
export function foreignTypeIn(field: Field): NotSyncedError | undefined {
  const members = new Set<Field | GraphQLArgument | GraphQLInputField>([field, ...field.args]);
  for (const member of members) {
    const type = getNamedType(member.type);
    const { isForeign, isOfPage } = type.extensions;
    if (isForeign)
      return new NotSyncedError(`the type ${type} needs the server: if it is a scalar, add it to resolvers`);
    // A stored manifest may have only the JSON of a parsed default.
    if (isOfPage && 'defaultValue' in member && member.defaultValue != null && !member.extensions.isParsed)
      return needsServer(`the default of ${member.name}`);
    if (isInputObjectType(type)) for (const inner of Object.values(type.getFields())) members.add(inner);
  }
  return undefined;
}

function resolverOf(
  api: Api,
  type: GraphQLObjectType,
  field: Field,
  { shared = {} }: ManifestObject,
): Resolver | undefined {
  if (!Object.hasOwn(shared, field.name)) return undefined;
  const name = `${type}.${field.name}`;
  const { property, relation } = shared[field.name] ?? {};
  const ofPage = [type, ...type.getInterfaces()]
    .map((owner) => pageResolver(api, owner.name, field.name))
    .find(Boolean);
  const informed = ofPage && withInfo(ofPage, type.name, field.name, 'query');
  const own: SharedResolver | undefined = relation ? relationResolver(relation) : informed;
  if (property === undefined && own === undefined) return undefined;
  if (ofPage) appFields.add(field);
  const foreign = foreignTypeIn(field);
  const isRequired = isNonNullType(field.type);
  const isList = isListType(getNullableType(field.type));
  const withFirstNames = firstNamesIn(field.args);
  /** A call has its cost, so only a method, an error and a list get one. */
  const shownProperty = (parent: unknown, key: string, run: (resolve: SharedResolver) => unknown) => {
    const member = propertyOf(parent, key);
    if (typeof member !== 'function') return member instanceof Error || isList ? run(() => member) : member;
    return run(withInfo((_, ...rest) => member.call(parent, ...rest), type.name, key, 'query'));
  };
  return (parent, args, context) => {
    if (foreign) throw foreign;
    noteUnnumbered(context.reader, parent);
    if (context.reader instanceof LocalReader) context.reader.reads.hasAppCode = true;
    const run = (resolve: SharedResolver) =>
      new AppCall(api, context.reader).run(name, field.type, toolsIn(context), (tools) =>
        resolve(parent, withFirstNames(withDoubles(args)), tools),
      );
    const value = property === undefined ? own && run(own) : shownProperty(parent, property, run);
    if (value == null && isRequired) throw failureOf(name, 'a non-null field has no value', context.reader);
    return adopted(value, field.type, context);
  };
}

function toolsIn(context: SharedContext): ReturnType<typeof readTools> {
  const answer = countAnswers.get(context);
  return answer ? withCounts(readTools(context), answer) : readTools(context);
}

function propertyOf(parent: unknown, name: string): unknown {
  const value = memberOfResult(parent, name);
  // graphql-js would await these.
  if (parent instanceof Promise || value instanceof Promise) throw needsServer(`the field ${name}`);
  return value;
}

const orGuess =
  ({ name, type }: Field, resolve: Resolver | undefined): Resolver =>
  (parent, args, context, info) => {
    if (guessing.has(context)) {
      const guess = propertyOf(parent, name);
      const isUnsettled = typeof parent !== 'object' || guess instanceof Error || typeof guess === 'function';
      if (isUnsettled) throw needsServer(`the field ${name}`);
      if (guess !== undefined || resolve === undefined) return adopted(guess, type, context);
    }
    if (resolve === undefined) throw needsServer(`the field ${name}`);
    return resolve(parent, args, context, info);
  };
