/** The manifest of a user's device: the part of the schema and of the definitions that the user may know. */

import type { GraphQLSchema } from 'graphql';
import { LRUCache } from 'lru-cache';
import { nothing } from '../access/judgement.ts';
import type { Principal } from '../access/principal.ts';
import { reservableKeys } from '../access/reserving.ts';
import type { Rights } from '../access/rights.ts';
import { maskedPaths } from '../access/rule-filter.ts';
import { isGranted } from '../access/rule-list.ts';
import { invariant } from '../common/invariant.ts';
import { memoized } from '../common/memoized.ts';
import { sha256Hex } from '../common/sha256.ts';
import { ApiNames } from '../definitions/api-names.ts';
import type { CollectionDefinition, Definitions } from '../definitions/definitions.ts';
import { type Condition, collectionsBehindSome, noRules } from '../definitions/rules.ts';
import type { Path } from '../replica/values/keypath.ts';
import { partsOf as partsOfSequence } from '../resolvers/constraints/sequences.ts';
import type { Manifest } from '../resolvers/manifest.ts';
import { shared } from '../resolvers/sync/shared-json.ts';
import { hasSharedResolvers, isCustomField } from './extension.ts';
import { fieldsOfWithheldClaims, manifestClaims, namedClaims } from './manifest-claims.ts';
import { claimsUsedBy, manifestCollection, type SeenCollection } from './manifest-collections.ts';
import { manifestTypes } from './manifest-types.ts';

export interface ManifestOptions {
  readonly schema: GraphQLSchema;
  readonly definitions: Definitions;
  readonly principal: Principal;
  readonly rights: Rights;
  /** Those of the device's scopes. */
  readonly collections: Iterable<string>;
  /** The custom mutations that the device would queue. */
  readonly mutations: Iterable<string>;
  readonly sealedClaims?: string | undefined;
}

type Viewer = Pick<ManifestOptions, 'definitions' | 'principal' | 'rights'>;

/** What users with the same roles have in common. */
interface SharedPart {
  readonly members: Pick<Manifest, 'types' | 'directives' | 'names' | 'collections' | 'mutations' | 'renamed'>;
  readonly claims: readonly Path[];
  readonly hash: string;
}

/** An app has a few combinations of roles and releases, but clients can ask for any number. */
const partsOf = memoized((_: GraphQLSchema) => new LRUCache<string, SharedPart>({ max: 64 }));

export function manifestOf(options: ManifestOptions): { readonly manifest: Manifest; readonly hash: string } {
  const { principal, rights } = options;
  const { members, claims, hash } = sharedPart(options);
  const unreadable = members.collections.map(({ name }) => name).filter((name) => rights.visible(name) === nothing);
  const reserves = members.collections.flatMap(({ name }) => reservesIn(name, options));
  const own = {
    subject: principal.subject ?? null,
    isAdmin: principal.isAdmin,
    isUnlimited: rights.isUnlimited,
    ...manifestClaims(options, claims, hasSharedResolvers(options.schema) || options.definitions.roles !== undefined),
    ...(options.sealedClaims && { sealedClaims: options.sealedClaims }),
    ...(options.definitions.history && { canUndo: true as const }),
    ...(!options.definitions.api.maskErrors && { showsErrors: true as const }),
    ...(unreadable.length > 0 && { unreadable }),
    ...(reserves.length > 0 && { reserves }),
  };
  return { manifest: { ...members, ...own }, hash: sha256Hex(hash + JSON.stringify(own)).slice(0, 32) };
}

function reservesIn(collection: string, { definitions, principal, rights }: ManifestOptions) {
  const definition = definitions.get(collection);
  const keys = definition ? reservableKeys(definition, principal, rights) : [];
  return keys.map((key) => ({ collection, path: partsOfSequence(key).path, size: key.reserve ?? 0 }));
}

function seenCollection(definition: CollectionDefinition, viewer: Viewer): SeenCollection {
  const { rights } = viewer;
  return {
    definition,
    hidden: rights.hidden(definition.name),
    masked: maskedPaths(rights.masks(definition.name)),
    hidesUndefined: rights.undefinedFields(definition.name) !== undefined,
    withheld: fieldsOfWithheldClaims(definition, viewer),
  };
}

/** The claims of a cookie that some manifest of its user has. */
export function toldClaimPaths(viewer: Viewer): readonly Path[] {
  const { definitions } = viewer;
  const served = definitions.collections.filter(({ api }) => api !== false);
  const ofFields = served.flatMap((definition) => claimsUsedBy(seenCollection(definition, viewer)));
  return [...namedClaims(definitions).map((name) => [name]), ...ofFields];
}

function sharedPart(options: ManifestOptions): SharedPart {
  const { schema, definitions, principal, rights } = options;
  const [scoped, asked] = [new Set(options.collections), new Set(options.mutations)];
  const seen = definitions.collections
    .filter((one) => one.api !== false && (rights.isUnlimited || scoped.has(one.name) || hasRuleFor(one, principal)))
    .map((definition) => seenCollection(definition, options));
  const mutations = Object.values(schema.getMutationType()?.getFields() ?? {})
    .filter((field) => asked.has(field.name) && isCustomField(field))
    .map(({ name }) => name);
  const key = JSON.stringify([
    seesGenerated(options),
    mutations,
    seen.map(({ definition, ...sight }) => [definition.name, sight]),
  ]);
  const part = partsOf(schema).get(key) ?? newPart(options, seen, mutations);
  partsOf(schema).set(key, part);
  return part;
}

const seesGenerated = ({ definitions, principal }: ManifestOptions): boolean =>
  definitions.api.generated || principal.isAdmin;

function hasRuleFor({ access = noRules }: CollectionDefinition, { subject, roles }: Principal): boolean {
  const holder = { isSignedIn: subject !== undefined, roles };
  const { read, create, update, remove } = access;
  return [...read, ...create, ...update, ...remove].some(({ grantee }) => isGranted(grantee, holder));
}

function conditionsOf(definition: CollectionDefinition): readonly (Condition | undefined)[] {
  const { read, create, update, remove } = definition.access ?? noRules;
  const ofFields = (definition.fieldRules ?? []).flatMap((field) => [...(field.read ?? []), ...(field.write ?? [])]);
  return [...read, ...create, ...update, ...remove, ...ofFields].flatMap((rule) =>
    'where' in rule ? [rule.where] : [rule.before, rule.after],
  );
}

function newPart(options: ManifestOptions, seen: readonly SeenCollection[], mutations: readonly string[]): SharedPart {
  const { schema, definitions } = options;
  const { names } = schema.extensions;
  invariant(names instanceof ApiNames, 'a schema has its names');
  const known = new Set(seen.map(({ definition }) => definition.name));
  const deciding = new Set(definitions.collections.flatMap(conditionsOf).flatMap((one) => collectionsBehindSome(one)));
  const api = {
    names: {
      Node: names.builtIn('Node'),
      node: names.builtIn('node', 'query'),
      nodes: names.builtIn('nodes', 'query'),
      viewer: names.builtIn('viewer', 'query'),
    },
    collections: seen.map((one) => ({
      ...manifestCollection(one, known, names, definitions.api),
      decidesRights: deciding.has(one.definition.name) || undefined,
    })),
    mutations,
    renamed: names.renamedOf(known),
  };
  const omitted = definitions.collections.filter(({ name }) => !known.has(name));
  const members: SharedPart['members'] = {
    ...api,
    // A plugin may implement a directive, and only the server has plugins.
    ...manifestTypes(schema, names, api, omitted, {
      seesGenerated: seesGenerated(options),
      hasDirectives: !definitions.plugins,
    }),
  };
  // The round trip drops undefined members.
  const text = JSON.stringify(members);
  const parsed: SharedPart['members'] = JSON.parse(text);
  shared(parsed.types);
  shared(parsed.collections);
  return { members: parsed, claims: seen.flatMap(claimsUsedBy), hash: sha256Hex(text) };
}
