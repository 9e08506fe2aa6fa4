/** The types of a manifest: those that its root fields lead to, without what only the server answers. */
import {
  type GraphQLArgument,
  type GraphQLField,
  type GraphQLInputField,
  type GraphQLNamedType,
  type GraphQLObjectType,
  type GraphQLSchema,
  type GraphQLType,
  getNamedType,
  getNullableType,
  isEnumType,
  isInputObjectType,
  isInterfaceType,
  isScalarType,
  isSpecifiedScalarType,
  isUnionType,
} from 'graphql';
import type { ApiNames } from '../definitions/api-names.ts';
import type { CollectionDefinition } from '../definitions/definitions.ts';
import { rootFields, typeNames } from '../definitions/names.ts';
import {
  type Manifest,
  type ManifestInput,
  type ManifestOutput,
  type ManifestType,
  serverOnlyType,
} from '../resolvers/manifest.ts';
import { scalars } from '../resolvers/scalars.ts';
import { isCustomField } from './extension.ts';
import { defaultOf } from './graphql-versions.ts';

type Field = GraphQLField<unknown, unknown>;

/** @param omitted the collections that the device does not learn of */
export function manifestTypes(
  schema: GraphQLSchema,
  names: ApiNames,
  api: Pick<Manifest, 'names' | 'collections' | 'mutations'>,
  omitted: readonly CollectionDefinition[],
): Manifest['types'] {
  const list = new TypeList(names, omitted);
  const generated = api.collections.flatMap((collection) => {
    const { aggregateField, ...ofMany } = collection.names;
    const mutations = Object.values(ofMany).map((name) => [name, 'mutation']);
    return [...rootFields(collection), [aggregateField, 'query', 'subscription'], ...mutations];
  });
  const rootType = (root: string, type: GraphQLObjectType | null | undefined, others: readonly string[]) => {
    const wanted = [...others, ...generated.flatMap(([name, ...roots]) => (roots.includes(root) ? [name] : []))];
    return { fields: list.outputs(Object.values(type?.getFields() ?? {}).filter(({ name }) => wanted.includes(name))) };
  };
  return {
    Query: rootType('query', schema.getQueryType(), [api.names.node, api.names.nodes, api.names.viewer]),
    Mutation: rootType('mutation', schema.getMutationType(), api.mutations),
    Subscription: rootType('subscription', schema.getSubscriptionType(), []),
    ...Object.fromEntries(list.reached()),
  };
}

const byName = <Member extends { readonly name: string }, Shown>(
  members: readonly Member[],
  show: (member: Member) => Shown,
) => Object.fromEntries(members.map((member) => [member.name, show(member)]));

const rootTypes = ['Query', 'Mutation', 'Subscription'];

/** Those of an attachment that sync with its row. */
const recordFields = ['id', 'size', 'sha256', 'filename', 'contentType', 'metadata'];

class TypeList {
  readonly #names: ApiNames;
  readonly #closed: ReadonlySet<string>;
  readonly #reached = new Set<GraphQLNamedType>();

  constructor(names: ApiNames, omitted: readonly CollectionDefinition[]) {
    this.#names = names;
    this.#closed = new Set([
      ...rootTypes,
      names.builtIn('Document'),
      ...omitted.flatMap((one) => [
        ...Array.from(typeNames(one), ([name]) => name),
        ...Object.values(names.derived(one.name)),
      ]),
    ]);
  }

  /** The types that the fields so far lead to. */
  *reached(): Generator<readonly [string, ManifestType]> {
    for (const type of this.#reached)
      if (!rootTypes.includes(type.name) && !isSpecifiedScalarType(type)) yield [type.name, this.#described(type)];
  }

  outputs(fields: readonly Field[]): Record<string, ManifestOutput> {
    return byName(fields, ({ type, args, extensions }): ManifestOutput => {
      // D12. A row with a waiting write may lack what the server will fill, and must not fail its list.
      const spelt = this.#spelt(extensions.isRequired ? getNullableType(type) : type);
      return args.length === 0 ? spelt : [spelt, byName(args, (one) => this.#input(one))];
    });
  }

  #described(type: GraphQLNamedType): ManifestType {
    const { builtIn } = this.#names;
    if (this.#isClosed(type)) return { opaque: true };
    if (isScalarType(type)) return { scalar: Object.keys(scalars).find((name) => builtIn(name) === type.name) ?? '' };
    if (isEnumType(type))
      return {
        values: byName(type.getValues(), ({ name, value }) =>
          ['string', 'number'].includes(typeof value) ? value : name,
        ),
      };
    if (isUnionType(type))
      return { members: type.getTypes().flatMap((one) => (this.#isClosed(one) ? [] : this.#spelt(one))) };
    if (isInputObjectType(type)) {
      const isFilter = type.name.endsWith('Filter');
      const inputs = byName(Object.values(type.getFields()), (one) =>
        isFilter && this.#isClosed(one.type) ? serverOnlyType : this.#input(one),
      );
      return { inputs, ...(type.isOneOf && { isOneOf: true }) };
    }
    if (!isInterfaceType(type)) return this.#object(type);
    return type.name === builtIn('Node') ? { fields: { id: 'ID!' }, is: 'interface' } : { opaque: true };
  }

  #object(type: GraphQLObjectType): ManifestType {
    const all = Object.values(type.getFields());
    if (type.name === this.#names.builtIn('Attachment')) {
      const serverOnly = all.map(({ name }) => name).filter((name) => !recordFields.includes(name));
      return {
        fields: this.outputs(all.filter(({ name }) => recordFields.includes(name))),
        serverOnly,
        is: 'attachment',
      };
    }
    const isCustom = all.every(isCustomField);
    const isNode = type.getInterfaces().some(({ name }) => name === this.#names.builtIn('Node'));
    const serverOnly = all.filter((field) => this.#isClosed(field.type) || (!isCustom && isCustomField(field)));
    return {
      fields: this.outputs(all.filter((field) => !serverOnly.includes(field))),
      ...(serverOnly.length > 0 && { serverOnly: serverOnly.map(({ name }) => name) }),
      ...(isCustom ? { is: 'custom' } : isNode && { is: 'node' }),
    };
  }

  #input(member: GraphQLArgument | GraphQLInputField): ManifestInput {
    const value = defaultOf(member);
    return value === undefined ? this.#spelt(member.type) : [this.#spelt(member.type), value];
  }

  #isClosed(type: GraphQLType): boolean {
    return this.#closed.has(getNamedType(type).name);
  }

  #spelt(type: GraphQLType): string {
    this.#reached.add(getNamedType(type));
    return String(type);
  }
}
