/** Finds the collections that devices could sync whole although a directive guards them, or no query lists them. */
import {
  type GraphQLField,
  type GraphQLObjectType,
  type GraphQLSchema,
  getNamedType,
  isAbstractType,
  isObjectType,
} from 'graphql';
import type { CollectionDefinition, Definitions } from '../definitions/definitions.ts';
import { noRules, type Rule } from '../definitions/rules.ts';
import { narrowForUsers } from './app-schema.ts';
import { isCustomField } from './extension.ts';
import {
  admitsMore,
  type Guard,
  guardInWords,
  guardsOfField,
  guardsOfType,
  likelyRuleOf,
  rolesNamedBy,
  ruleOfRoles,
} from './guards.ts';
import { listedCollections, type SchemaScope } from './listed-collections.ts';
import { type ResolverWords, resolverWordsIn } from './resolver-texts.ts';

type Field = GraphQLField<unknown, unknown>;

export function exposedCollections(
  whole: GraphQLSchema,
  definitions: Definitions,
  collections: readonly CollectionDefinition[],
): readonly string[] {
  if (definitions.ownSchema === undefined && definitions.api.generated) return [];
  const schema = narrowForUsers(whole);
  const ways = new Ways(schema, definitions);
  const resolvers = resolverWordsIn(schema);
  return collections.flatMap((definition) => {
    const type = schema.getType(definition.type);
    const guards = isObjectType(type) ? [...guardsOfType(type), ...ways.returning(type)] : [];
    const problem =
      (isObjectType(type) ? guardProblem(definition, type, ways) : unshownProblem(definition, resolvers)) ??
      unlistedProblem(definition, guards, { schema, definitions });
    return problem ? `collection ${JSON.stringify(definition.name)}: ${problem}` : [];
  });
}

/** The rules that admit their users to every document, unless they say so by the filter `true`. */
const blanketRules = ({ access = noRules }: CollectionDefinition): readonly Rule[] =>
  access.read.filter(({ where, statesAll }) => where === undefined && !statesAll);

/** Resolvers have their caller's rights, so an app may have opened a collection only for those of the server. */
function unshownProblem(definition: CollectionDefinition, resolvers: readonly ResolverWords[]): string | undefined {
  const users = resolvers.filter(({ words }) => words.has(definition.name));
  const [user] = users;
  const wide = blanketRules(definition).find(({ grantee }) => grantee.to !== 'roles');
  if (user === undefined || wide === undefined || users.some(({ isShared }) => isShared)) return undefined;
  return `your schema lacks ${definition.type}, and only server resolvers such as ${user.name} use it, but users' devices can sync all its documents: add api: false to its options. If devices need it, write read: ${wide.grantee.to}(true)`;
}

/**
 * A ported resolver often decides who gets which documents, but a device may sync all that the rule allows. A role is
 * trusted with them all, unless a directive names it: it may then be that of ordinary users.
 */
function unlistedProblem(definition: CollectionDefinition, guards: readonly Guard[], scope: SchemaScope) {
  if (scope.definitions.api.generated) return undefined;
  const named = guards.flatMap(rolesNamedBy);
  const wide = blanketRules(definition)
    .map(({ grantee }) => grantee)
    .filter((grantee) => grantee.to !== 'roles' || grantee.roles.some((role) => named.includes(role)))
    .find((grantee) => !listedCollections(scope, grantee).has(definition.name));
  if (wide === undefined) return undefined;
  const rule = wide.to === 'roles' ? ruleOfRoles(wide.roles) : wide.to;
  return `devices can sync all its documents, whatever your resolvers pick. If these show only some, such as the caller's own or the published ones, put their filter into the rule: read: ${rule}({ … }). If these users may read all, write read: ${rule}(true)`;
}

function guardProblem(definition: CollectionDefinition, type: GraphQLObjectType, ways: Ways): string | undefined {
  const unguarded = (guard: Guard) =>
    `${guardInWords(guard)} guards resolvers, but does not guard the sync, by which devices get documents`;
  const narrowRule = (guard: Guard) =>
    `a rule that admits the same users, such as access: { read: ${likelyRuleOf(guard)} }`;
  const first = [...guardsOfType(type), ...ways.returning(type)].at(0);
  if (first && !definition.statesRead) return `${unguarded(first)}: give the collection ${narrowRule(first)}`;
  for (const guard of [...guardsOfType(type), ...ways.barring(type)]) {
    const to = blanketRules(definition).find(({ grantee }) => admitsMore(grantee, guard))?.grantee.to;
    if (to)
      return `${unguarded(guard)}: replace read: ${to} by ${narrowRule(guard)}. If ${to} is right, write ${to}(true)`;
  }
  return undefined;
}

/** The ways by which queries and subscriptions lead to types. */
class Ways {
  readonly #schema: GraphQLSchema;
  readonly #definitions: Definitions;
  /** The types that users reach without meeting a guard. */
  readonly #open: ReadonlySet<GraphQLObjectType>;
  readonly #guarded: readonly Field[];

  constructor(schema: GraphQLSchema, definitions: Definitions) {
    this.#schema = schema;
    this.#definitions = definitions;
    const roots = [schema.getQueryType(), schema.getSubscriptionType()].filter(isObjectType);
    // A generated query shows what the app means to show only if the app has asked for it.
    const isChosen: Follows = (field, owner) =>
      isCustomField(field) || !roots.includes(owner) || definitions.api.stated.generated === true;
    this.#open = this.#reached(roots, (field, owner) => isChosen(field, owner) && guardsOfField(field).length === 0);
    this.#guarded = [...this.#reached(roots, () => true)]
      .flatMap((type) => Object.values(type.getFields()))
      .filter((field) => guardsOfField(field).length > 0);
  }

  /** The guards of the fields that return a type, also within a page or a union. */
  returning(type: GraphQLObjectType): readonly Guard[] {
    const isWrapper = ({ name }: GraphQLObjectType) => !this.#definitions.collections.some((one) => one.type === name);
    return this.#leadingTo(type, (_, owner) => isWrapper(owner));
  }

  /** The guards on the ways to a type, if each way has one. */
  barring(type: GraphQLObjectType): readonly Guard[] {
    return this.#open.has(type) ? [] : this.#leadingTo(type, () => true);
  }

  #leadingTo(type: GraphQLObjectType, follows: Follows): readonly Guard[] {
    return this.#guarded
      .filter((field) => this.#reached(this.#typesOf(field), follows).has(type))
      .flatMap(guardsOfField);
  }

  #reached(starts: readonly GraphQLObjectType[], follows: Follows): ReadonlySet<GraphQLObjectType> {
    const reached = new Set(starts);
    // The loop also visits the types that it adds.
    for (const owner of reached) {
      const followed = Object.values(owner.getFields()).filter((field) => follows(field, owner));
      for (const type of followed.flatMap((field) => this.#typesOf(field))) reached.add(type);
    }
    return reached;
  }

  #typesOf(field: Field): readonly GraphQLObjectType[] {
    const type = getNamedType(field.type);
    return isAbstractType(type) ? this.#schema.getPossibleTypes(type) : [type].filter(isObjectType);
  }
}

type Follows = (field: Field, owner: GraphQLObjectType) => boolean;
