/** The types of a manifest: those that its root fields lead to, without what only the server answers. */
import {
  astFromValue,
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
  isNonNullType,
  isScalarType,
  isSpecifiedDirective,
  isSpecifiedScalarType,
  isUnionType,
  print,
} from 'graphql';
import type { ApiNames } from '../definitions/api-names.ts';
import type { CollectionDefinition } from '../definitions/definitions.ts';
import { capitalised, rootFields } from '../definitions/names.ts';
import {
  type Manifest,
  type ManifestInput,
  type ManifestObject,
  type ManifestOutput,
  type ManifestType,
  serverOnlyType,
} from '../resolvers/manifest.ts';
import { scalars } from '../resolvers/scalars.ts';
import { firstNameOf } from '../resolvers/typed/second-names.ts';
import { hasSharedResolvers, isCustomField, sharingOf } from './extension.ts';
import { defaultOf } from './graphql-versions.ts';
import { isNamespace } from './mutation-fields.ts';
import { hasGlobalId } from './own-ids.ts';
import { isPendingField } from './pending-fields.ts';
import { implementsNode } from './types/node.ts';
import { isUploadScalar } from './upload-scalar.ts';

type Field = GraphQLField<unknown, unknown>;

interface Extent {
  /** Whether the user may select the generated root fields. */
  readonly seesGenerated: boolean;
  /** Whether the device accepts the app's directives in operations. */
  readonly hasDirectives: boolean;
}

/** @param omitted the collections that the device does not learn of */
export function manifestTypes(
  schema: GraphQLSchema,
  names: ApiNames,
  api: Pick<Manifest, 'names' | 'collections' | 'mutations'>,
  omitted: readonly CollectionDefinition[],
  { seesGenerated, hasDirectives }: Extent,
): Pick<Manifest, 'types' | 'directives'> {
  const list = new TypeList(schema, names, omitted);
  const generated = api.collections.flatMap((collection) => {
    const { aggregateField, ...ofMany } = collection.names;
    const mutations = Object.values(ofMany).map((name) => [name, 'mutation']);
    return [...rootFields(collection), [aggregateField, 'query', 'subscription'], ...mutations];
  });
  const rootType = (root: string, type: GraphQLObjectType | null | undefined, others: readonly string[]) => {
    const usual = generated.flatMap(([name = '', ...roots]) => (roots.includes(root) ? [name] : []));
    const wanted = [...others, ...usual.map((name) => names.generated(name, capitalised(root)))];
    const all = Object.values(type?.getFields() ?? {});
    const offered = all.filter(({ name }) => wanted.includes(name));
    // Listing the generated fields also reaches their filters, which scopes need even where users lack the fields.
    const fields = list.outputs(offered);
    return {
      fields: seesGenerated ? fields : list.outputs(offered.filter(isCustomField)),
      ...(root !== 'subscription' && list.shared(all)),
      ...(root === 'query' && list.nonNull(all.filter((field) => !offered.includes(field)))),
    };
  };
  const directives = hasDirectives ? list.directives() : undefined;
  const types = {
    Query: rootType('query', schema.getQueryType(), [api.names.node, api.names.nodes, api.names.viewer]),
    Mutation: rootType('mutation', schema.getMutationType(), api.mutations),
    Subscription: rootType('subscription', schema.getSubscriptionType(), []),
    ...Object.fromEntries(list.reached()),
  };
  return { types, directives };
}

const byName = <Member extends { readonly name: string }, Shown>(
  members: readonly Member[],
  show: (member: Member) => Shown,
) => Object.fromEntries(members.map((member) => [member.name, show(member)]));

const isPlain = ({ value }: { readonly value: unknown }) => ['string', 'number', 'boolean'].includes(typeof value);

const asJson = (value: unknown): unknown =>
  JSON.parse(JSON.stringify(value, (_, member) => (typeof member === 'bigint' ? String(member) : member)) ?? 'null');

const rootTypes = ['Query', 'Mutation', 'Subscription'];

const placesInOperations = /^(?:QUERY|MUTATION|SUBSCRIPTION|FIELD|VARIABLE_DEFINITION)$|FRAGMENT/;

/** Those of an attachment that sync with its row. */
const recordFields = ['id', 'size', 'sha256', 'filename', 'contentType', 'metadata'];

function nonNullOf(fields: readonly Field[]): Pick<ManifestObject, 'nonNull'> {
  const nonNull = fields.filter(({ type }) => isNonNullType(type)).map(({ name }) => name);
  return nonNull.length > 0 ? { nonNull } : {};
}

class TypeList {
  readonly #schema: GraphQLSchema;
  readonly #names: ApiNames;
  readonly #closed: ReadonlySet<string>;
  readonly #reached = new Set<GraphQLNamedType>();

  constructor(schema: GraphQLSchema, names: ApiNames, omitted: readonly CollectionDefinition[]) {
    this.#schema = schema;
    this.#names = names;
    this.#closed = new Set([
      ...rootTypes.filter((name) => name !== 'Query'),
      names.builtIn('Document'),
      ...omitted.flatMap((one) => [...names.typesOf(one), ...Object.values(names.derived(one.name))]),
    ]);
  }

  /** The types that the fields so far lead to. */
  *reached(): Generator<readonly [string, ManifestType]> {
    for (const type of this.#reached)
      if (!rootTypes.includes(type.name) && !isSpecifiedScalarType(type)) yield [type.name, this.#described(type)];
  }

  directives(): Manifest['directives'] {
    const usable = this.#schema
      .getDirectives()
      .filter((one) => !isSpecifiedDirective(one) && one.locations.some((place) => placesInOperations.test(place)));
    if (usable.length === 0) return undefined;
    return byName(usable, ({ locations, args, isRepeatable }) => ({
      locations,
      args: byName(args, (one) => this.#input(one)),
      isRepeatable,
    }));
  }

  outputs(fields: readonly Field[]): Record<string, ManifestOutput> {
    return byName(fields, (field) => this.#output(field));
  }

  /**
   * Lists the shared fields, whether or not the page has their resolvers, so that a stored manifest serves the app's
   * next release.
   */
  shared(fields: readonly Field[]): Pick<ManifestObject, 'shared' | 'guarded'> {
    const known = fields.filter((field) => ![field, ...field.args].some(({ type }) => this.#isClosed(type)));
    const shared = hasSharedResolvers(this.#schema) ? known.filter(sharingOf) : [];
    const guarded = known.filter(({ extensions }) => extensions.guarded?.sharing).map(({ name }) => name);
    const described = (field: Field) => ({ output: this.#output(field), ...sharingOf(field) });
    return { ...(shared.length > 0 && { shared: byName(shared, described) }), ...(guarded.length > 0 && { guarded }) };
  }

  /** A device that lacks the value of such a root field must report an error, and may not show null. */
  nonNull(serverOnly: readonly Field[]): Pick<ManifestObject, 'nonNull'> {
    // The name of a field could reveal a collection that the device must not learn of.
    return nonNullOf(serverOnly.filter(({ type }) => !this.#isClosed(type)));
  }

  #output({ type, args, extensions }: Field): ManifestOutput {
    // D12. A row with a waiting write may lack what the server will fill, and must not fail its list.
    const spelt = this.#spelt(extensions.isRequired ? getNullableType(type) : type);
    return args.length === 0 ? spelt : [spelt, byName(args, (one) => this.#input(one))];
  }

  #described(type: GraphQLNamedType): ManifestType {
    const { builtIn } = this.#names;
    if (this.#isClosed(type)) return { opaque: true };
    // On a device, an upload is an attachment's id.
    if (isScalarType(type) && isUploadScalar(type)) return { scalar: 'Upload' };
    if (type.extensions.isPlain) return { scalar: '', isPlain: true };
    if (isScalarType(type)) return { scalar: this.#builtInName(type) ?? '' };
    if (isEnumType(type))
      return {
        values: byName(type.getValues(), (one) => (isPlain(one) ? one.value : one.name)),
        ...(!type.getValues().every(isPlain) && { isForeign: true }),
      };
    if (isUnionType(type))
      return { members: type.getTypes().flatMap((one) => (this.#isClosed(one) ? [] : this.#spelt(one))) };
    if (isInputObjectType(type)) {
      const isFilter = type.name.endsWith('Filter');
      const inputs = byName(Object.values(type.getFields()), (one) =>
        isFilter && this.#isClosed(one.type) ? serverOnlyType : this.#input(one),
      );
      const pairs = Object.values(type.getFields()).flatMap((one) =>
        firstNameOf(one) ? [[one.name, firstNameOf(one)]] : [],
      );
      return {
        inputs,
        ...(type.isOneOf && { isOneOf: true }),
        ...(pairs.length > 0 && { firstNames: Object.fromEntries(pairs) }),
      };
    }
    if (!isInterfaceType(type)) return this.#object(type);
    if (type.name === builtIn('Node')) return { fields: { id: 'ID!' }, is: 'interface' };
    for (const one of this.#schema.getPossibleTypes(type)) if (!this.#isClosed(one)) this.#reached.add(one);
    return { opaque: true, interfaceFields: this.outputs(Object.values(type.getFields())) };
  }

  #object(type: GraphQLObjectType): ManifestType {
    // The device adds the field `_pending` itself.
    const all = Object.values(type.getFields()).filter((field) => !isPendingField(field));
    if (type.name === this.#names.builtIn('Attachment')) {
      const serverOnly = all.map(({ name }) => name).filter((name) => !recordFields.includes(name));
      return {
        fields: this.outputs(all.filter(({ name }) => recordFields.includes(name))),
        serverOnly,
        ...nonNullOf(all.filter(({ name }) => serverOnly.includes(name))),
        is: 'attachment',
      };
    }
    const isCustom = all.every(isCustomField);
    const isNode = hasGlobalId(type, this.#names);
    const interfaces = type.getInterfaces().filter(({ name }) => isCustom || name !== this.#names.builtIn('Node'));
    const serverOnly = all.filter((field) => this.#isClosed(field.type) || (!isCustom && isCustomField(field)));
    return {
      fields: this.outputs(all.filter((field) => !serverOnly.includes(field))),
      ...(serverOnly.length > 0 && { serverOnly: serverOnly.map(({ name }) => name) }),
      ...nonNullOf(serverOnly),
      ...(isCustom ? { is: 'custom' } : isNode && { is: 'node' }),
      ...(isNamespace(type) && { isNamespace: true }),
      ...(isNode && !implementsNode(type, this.#names) && { lacksNode: true }),
      ...(interfaces.length > 0 && { interfaces: interfaces.map((one) => this.#spelt(one)) }),
      ...((isCustom || isNode) && this.shared(all)),
    };
  }

  #input(member: GraphQLArgument | GraphQLInputField): ManifestInput {
    const value = defaultOf(member);
    const type = this.#spelt(member.type);
    if (value === undefined) return type;
    const literal = this.#needsApp(member.type) && (member.astNode?.defaultValue ?? astFromValue(value, member.type));
    return literal ? [type, asJson(value), print(literal)] : [type, value];
  }

  /** Whether a value of the type may have parts that the app's code has made, and that JSON cannot hold. */
  #needsApp(type: GraphQLType): boolean {
    const reached = new Set([getNamedType(type)]);
    for (const one of reached)
      if (isInputObjectType(one))
        for (const field of Object.values(one.getFields())) reached.add(getNamedType(field.type));
    return [...reached].some((one) => {
      if (isEnumType(one)) return !one.getValues().every(isPlain);
      return (
        isScalarType(one) &&
        !isSpecifiedScalarType(one) &&
        !one.extensions.isPlain &&
        this.#builtInName(one) === undefined
      );
    });
  }

  #builtInName(type: GraphQLNamedType): string | undefined {
    return Object.keys(scalars).find((name) => this.#names.builtIn(name) === type.name);
  }

  #isClosed(type: GraphQLType): boolean {
    return this.#closed.has(getNamedType(type).name);
  }

  #spelt(type: GraphQLType): string {
    this.#reached.add(getNamedType(type));
    return String(type);
  }
}
