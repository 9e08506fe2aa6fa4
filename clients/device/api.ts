/** The schema, the definitions and the user of a manifest. */

import { type GraphQLInputType, type GraphQLSchema, isInputType } from 'graphql';
import { anonymous, type Principal } from '../../access/principal.ts';
import type { CollectionDefinition, FieldDefinition } from '../../definitions/definitions.ts';
import { noRules } from '../../definitions/rules.ts';
import { fieldBelow, rootOf } from '../../definitions/values.ts';
import { checkFields } from '../../definitions/written-values.ts';
import { isValueObject } from '../../replica/values/value.ts';
import type { Manifest, ManifestCollection, ManifestField } from '../../resolvers/manifest.ts';
import type { SharedDefinitions } from '../../resolvers/shared-context.ts';
import { storedValue } from './row.ts';
import { mapMembers, type PageResolvers, schemaOf } from './schema.ts';

export type LocalDefinition = CollectionDefinition &
  Pick<ManifestCollection, 'names' | 'hidden' | 'decidesRights' | 'uniqueKeys'>;

interface LocalDefinitions extends SharedDefinitions {
  readonly collections: readonly LocalDefinition[];
  get(collection: string): LocalDefinition | undefined;
}

export interface Api {
  readonly manifest: Manifest;
  readonly schema: GraphQLSchema;
  readonly definitions: LocalDefinitions;
  readonly principal: Principal;
  /** The option `resolvers`. */
  readonly resolvers: PageResolvers | undefined;
}

export function apiOf(manifest: Manifest, resolvers?: PageResolvers): Api {
  const collections = manifest.collections.map((one) => ({ ...one, fields: mapMembers(one.fields, fieldOf) }));
  const byName = new Map(collections.map((definition) => [definition.name, definition]));
  const { subject, isAdmin, cookie, roles = cookie?.roles ?? [] } = manifest;
  const claims = storedValue(manifest.claims);
  return {
    manifest,
    resolvers,
    schema: schemaOf(manifest, resolvers),
    principal: {
      ...anonymous,
      subject: subject ?? undefined,
      isAdmin,
      roles,
      claims: isValueObject(claims) ? claims : {},
    },
    definitions: {
      collections,
      otherRules: noRules,
      get: (name) => byName.get(name),
      isCounter: (name, path) => fieldBelow(rootOf(byName.get(name)), path)?.kind === 'counter',
      checkDocument: (name, values, argument) => checkFields(byName.get(name)?.fields ?? {}, values, argument),
    },
  };
}

/** The GraphQL type of a collection's `where`. */
export function filterTypeOf(
  { schema, manifest }: Api,
  definition: CollectionDefinition,
): GraphQLInputType | undefined {
  const name = `${definition.type}Filter`;
  const type = schema.getType(manifest.renamed?.[name] ?? name);
  return isInputType(type) ? type : undefined;
}

/** The cast holds because the server has copied the members from a checked definition. */
const fieldOf = ({ of, fields, json = {}, pattern, ...plain }: ManifestField): FieldDefinition =>
  ({
    ...plain,
    ...mapMembers(json, storedValue),
    ...(pattern && { pattern: new RegExp(...pattern) }),
    ...(of && { of: fieldOf(of) }),
    ...(fields && { fields: mapMembers(fields, fieldOf) }),
  }) as FieldDefinition;
