/** Finds the stored fields without a `read` rule that an app's schema leaves out, resolves otherwise, or guards. */
import { type GraphQLField, type GraphQLObjectType, type GraphQLSchema, getNamedType, isObjectType } from 'graphql';
import type {
  CollectionDefinition,
  Definitions,
  FieldDefinition,
  FieldDefinitions,
} from '../definitions/definitions.ts';
import { idNames, shownNames } from '../definitions/names.ts';
import { hasItems, referenceIn } from '../definitions/values.ts';
import { isCustomField, sharingOf } from './extension.ts';
import { type Guard, guardsOfField } from './guards.ts';
import { declaresType } from './own-schema.ts';
import { resolverTextsOf } from './resolver-texts.ts';

type Field = GraphQLField<unknown, unknown>;

export type Concealment =
  | { readonly kind: 'lacking'; readonly type: string; readonly member: string }
  /** `field` is such as `User.email`. */
  | { readonly kind: 'replaced'; readonly field: string }
  | { readonly kind: 'guarded'; readonly guard: Guard };

export interface ConcealedField {
  /** The present names that lead to the field which needs the rule. */
  readonly path: readonly string[];
  /** The names by which resolvers may use it. */
  readonly names: readonly string[];
  readonly concealment: Concealment;
}

/** The stored fields of a document or a map, and the type that shows them. */
interface Level {
  readonly fields: FieldDefinitions;
  readonly type: GraphQLObjectType;
  /** Whether users can select only the app's own fields of the type. */
  readonly isOwnOnly: boolean;
}

interface Scope {
  readonly schema: GraphQLSchema;
  readonly definitions: Definitions;
  readonly definition: CollectionDefinition;
}

export function concealedFields(scope: Scope): readonly ConcealedField[] {
  const { schema, definitions, definition } = scope;
  const type = schema.getType(definition.type);
  if (!isObjectType(type)) return [];
  const isOwnOnly = !definitions.api.generated && declaresType(schema, type.name);
  return concealedIn({ fields: definition.fields, type, isOwnOnly }, scope);
}

const hasRule = (field: FieldDefinition): boolean =>
  field.read !== undefined || (field.kind === 'map' && Object.values(field.fields).every(hasRule));

function concealedIn(level: Level, scope: Scope): readonly ConcealedField[] {
  return Object.entries(level.fields).flatMap(([key, stored]) => {
    if (hasRule(stored)) return [];
    const member = stored.renamed ?? key;
    const names = [...shownNames(key, stored).map(({ name }) => name), ...idNames(key, stored)];
    const showing = Object.values(level.type.getFields()).filter((field) => standsFor(field, names));
    const concealment = concealmentOf(member, stored, showing, level, scope);
    if (concealment) return [{ path: [member], names, concealment }];
    // The items of a list cannot have rules of their own.
    return concealedWithin(stored, showing, scope).map((inner) =>
      stored.kind === 'map' ? { ...inner, path: [member, ...inner.path] } : { ...inner, path: [member], names },
    );
  });
}

const standsFor = (field: Field, names: readonly unknown[]): boolean =>
  isCustomField(field) && (names.includes(field.name) || names.includes(field.extensions.pothosExposedField));

/** @param showing the app's fields that stand for the stored one */
function concealmentOf(
  member: string,
  stored: FieldDefinition,
  showing: readonly Field[],
  { type, isOwnOnly }: Level,
  scope: Scope,
): Concealment | undefined {
  // The rule of the collection stands for the guards of its type.
  const guard = showing.flatMap(guardsOfField).find(({ owner }) => owner !== scope.definition.type);
  if (guard) return { kind: 'guarded', guard };
  const [first] = showing;
  if (first) return showing.some(isPlain) ? undefined : { kind: 'replaced', field: `${type.name}.${first.name}` };
  return isOwnOnly && !showsReverse(stored, scope) ? { kind: 'lacking', type: type.name, member } : undefined;
}

/** Whether devices may resolve a field, guards aside, and all users get the same value. */
function isPlain(field: Field): boolean {
  const { guarded } = field.extensions;
  const asksWho = resolverTextsOf(field).some(({ text }) => /\bprincipal\b/.test(text));
  return (guarded ? guarded.sharing : sharingOf(field)) !== undefined && !asksWho;
}

/** A reverse field that all readers may select tells them each value of its reference. */
export function showsReverse(stored: FieldDefinition, { schema, definitions }: Omit<Scope, 'definition'>): boolean {
  const { to = '', reverse = '' } = referenceIn(stored) ?? {};
  const target = schema.getType(definitions.get(to)?.type ?? '');
  const field = isObjectType(target) ? target.getFields()[reverse] : undefined;
  return field !== undefined && (!isCustomField(field) || (isPlain(field) && guardsOfField(field).length === 0));
}

function concealedWithin(stored: FieldDefinition, showing: readonly Field[], scope: Scope): readonly ConcealedField[] {
  if (hasItems(stored)) return concealedWithin(stored.of, showing, scope);
  if (stored.kind !== 'map') return [];
  return showing
    .map((field) => getNamedType(field.type))
    .filter(isObjectType)
    .flatMap((type) => {
      const isOwnOnly = !scope.definitions.api.generated && declaresType(scope.schema, type.name);
      return concealedIn({ fields: stored.fields, type, isOwnOnly }, scope);
    });
}
