/** Adds the types and fields of an SDL to the Pothos builder, as an app would in `extend`. */
import type { FieldMap, InputListRef, ListRef } from '@pothos/core';
import {
  defaultFieldResolver,
  type GraphQLArgument,
  type GraphQLEnumType,
  type GraphQLField,
  type GraphQLInputField,
  type GraphQLInputObjectType,
  type GraphQLInterfaceType,
  type GraphQLNamedType,
  type GraphQLObjectType,
  type GraphQLScalarType,
  type GraphQLType,
  type GraphQLUnionType,
  getNullableType,
  isEnumType,
  isInputObjectType,
  isInterfaceType,
  isListType,
  isNonNullType,
  isObjectType,
  isScalarType,
  isSpecifiedScalarType,
} from 'graphql';
import { memoized } from '../../common/memoized.ts';
import type { Context } from '../../resolvers/context.ts';
import type { Builder } from '../builder/builder.ts';
import { addInterface } from '../builder/views.ts';
import { defaultOf } from '../graphql-versions.ts';
import { isBorrowed, ownFieldsOf } from '../own-schema.ts';
import { addUploadScalar } from '../upload-scalar.ts';
import { type FieldScope, fixedFields, type Resolutions } from './field-resolvers.ts';
import { uploadNames } from './sdl.ts';

/** Pothos finds types by name at run time. These types let the compiler accept any name. */
type AnyNames = PothosSchemaTypes.ExtendDefaultTypes<{
  Context: Context;
  DefaultFieldNullability: false;
  Objects: Record<string, unknown>;
  Interfaces: Record<string, unknown>;
  Inputs: Record<string, unknown>;
  Scalars: Record<string, { Input: unknown; Output: unknown }>;
}>;

type OpenBuilder = PothosSchemaTypes.SchemaBuilder<AnyNames>;
type InputFields = Pick<PothosSchemaTypes.InputFieldBuilder<AnyNames, 'Arg'>, 'listRef'>;

/** What the builders of fields have in common. That of subscriptions takes other options than the rest. */
interface OutputFields
  extends Pick<PothosSchemaTypes.RootFieldBuilder<AnyNames, unknown, 'Object'>, 'listRef' | 'arg'> {
  field(options: object): FieldMap[string];
}

interface Declaration<Node> {
  readonly description?: string | null | undefined;
  readonly deprecationReason?: string | null | undefined;
  readonly astNode?: Node | null | undefined;
}

const described = <Node>({ description, deprecationReason, astNode }: Declaration<Node>) => ({
  description: description ?? undefined,
  deprecationReason: deprecationReason ?? undefined,
  astNode: astNode ?? undefined,
});

const byName = <Member extends { readonly name: string }, Made>(
  members: readonly Member[],
  of: (one: Member) => Made,
) => Object.fromEntries(members.map((member) => [member.name, of(member)]));

export class PothosTypes {
  readonly #builder: Builder;
  readonly #open: OpenBuilder;
  readonly #scope: FieldScope;
  readonly #resolutions: Resolutions;
  /** In the interfaces of a collection's type, the name `Node` would mean the built-in one. */
  readonly #interfaceRef = memoized(({ name }: GraphQLInterfaceType) => this.#open.interfaceRef<unknown>(name));

  constructor(builder: Builder, scope: FieldScope, resolutions: Resolutions) {
    const withoutNames: object = builder;
    this.#builder = builder;
    // The cast holds because builders differ only in the names that the compiler knows.
    this.#open = withoutNames as OpenBuilder;
    this.#scope = scope;
    this.#resolutions = resolutions;
  }

  add(type: GraphQLNamedType): void {
    // The app may only add to a collection's type.
    if (isBorrowed(type) && !this.#isStored(type)) return;
    if (isScalarType(type)) this.#addScalar(type);
    else if (isEnumType(type)) this.#addEnum(type);
    else if (isObjectType(type)) this.#addObject(type);
    else if (isInterfaceType(type)) this.#addInterface(type);
    else if (isInputObjectType(type)) this.#addInput(type);
    else this.#addUnion(type);
  }

  #isStored({ name }: GraphQLNamedType): boolean {
    return this.#scope.definitions.collections.some(({ type }) => type === name);
  }

  /** A borrowed interface is `Node`, which a collection's type implements by itself. */
  #interfacesOf(type: GraphQLObjectType | GraphQLInterfaceType) {
    const interfaces = type.getInterfaces().filter((one) => !isBorrowed(one) || !this.#isStored(type));
    return interfaces.map((one) => (isBorrowed(one) ? one.name : this.#interfaceRef(one)));
  }

  #addScalar(type: GraphQLScalarType): void {
    if (isSpecifiedScalarType(type)) return;
    // A scalar without functions passes values as they are, which a device can do too.
    const isPlain = !this.#scope.maps.has(type);
    const { name, serialize, parseValue, parseLiteral, coerceInputValue, coerceInputLiteral, specifiedByURL } = type;
    const options = {
      ...described(type),
      serialize,
      parseValue,
      parseLiteral,
      ...(coerceInputLiteral && { coerceInputValue, coerceInputLiteral }),
      specifiedByURL,
      extensions: { isPlain },
    };
    if (isPlain && uploadNames.includes(name)) addUploadScalar(this.#builder, name);
    else this.#open.scalarType(name, options);
  }

  #addEnum(type: GraphQLEnumType): void {
    const values = byName(type.getValues(), (one) => ({ ...described(one), value: one.value }));
    this.#open.enumType(type.name, { ...described(type), values });
  }

  #addUnion(type: GraphQLUnionType): void {
    const types = type.getTypes().map((member) => this.#scope.maps.usualName(member));
    this.#open.unionType(type.name, { ...described(type), types });
  }

  #addInput(type: GraphQLInputObjectType): void {
    this.#open.inputType(type.name, {
      ...described(type),
      isOneOf: type.isOneOf,
      fields: (t) => byName(Object.values(type.getFields()), (one) => t.field(this.#input(one, t))),
    });
  }

  #addInterface(type: GraphQLInterfaceType): void {
    this.#open.interfaceType(this.#interfaceRef(type), {
      ...described(type),
      interfaces: this.#interfacesOf(type),
      fields: this.#fieldsOf(type),
    });
  }

  #addObject(type: GraphQLObjectType): void {
    const builder = this.#open;
    const { sdl, maps } = this.#scope;
    const isStored = this.#isStored(type);
    const fields = this.#fieldsOf(type, isStored ? fixedFields : []);
    const interfaces = this.#interfacesOf(type);
    const extensions = { isNamespace: maps.namespaces.has(type) };
    if (type === sdl.getQueryType()) builder.queryFields(fields);
    else if (type === sdl.getMutationType()) builder.mutationFields(fields);
    else if (type === sdl.getSubscriptionType()) builder.subscriptionFields(fields);
    else if (!isStored) builder.objectType(type.name, { ...described(type), interfaces, fields, extensions });
    else {
      builder.objectFields(type.name, fields);
      for (const one of interfaces) addInterface(builder, type.name, one);
    }
  }

  #fieldsOf(type: GraphQLObjectType | GraphQLInterfaceType, leftOut: readonly string[] = []) {
    const fields = ownFieldsOf(type).filter(({ name }) => !leftOut.includes(name));
    return (t: OutputFields): FieldMap => byName(fields, (field) => this.#field(field, t));
  }

  #field(field: GraphQLField<unknown, unknown>, t: OutputFields) {
    return t.field({
      ...described(field),
      resolve: defaultFieldResolver,
      ...this.#resolutions.get(field),
      type: this.#outputType(field.type, t),
      nullable: !isNonNullType(field.type),
      args: byName(field.args, (one) => t.arg(this.#input(one, t.arg))),
    });
  }

  #input(member: GraphQLArgument | GraphQLInputField, t: InputFields) {
    return {
      ...described(member),
      type: this.#inputType(member.type, t),
      required: isNonNullType(member.type),
      defaultValue: defaultOf(member),
    };
  }

  #outputType(type: GraphQLType, t: OutputFields): string | ListRef<AnyNames, Iterable<unknown>> {
    const nullable = getNullableType(type);
    if (!isListType(nullable)) return this.#scope.maps.usualName(nullable);
    return t.listRef(this.#outputType(nullable.ofType, t), { nullable: !isNonNullType(nullable.ofType) });
  }

  #inputType(type: GraphQLType, t: InputFields): string | InputListRef<AnyNames, unknown[]> {
    const nullable = getNullableType(type);
    if (!isListType(nullable)) return nullable.name;
    return t.listRef(this.#inputType(nullable.ofType, t), { required: isNonNullType(nullable.ofType) });
  }
}
