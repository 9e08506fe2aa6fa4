/** Adds the types and fields of an SDL to the Pothos builder, as an app would in `extend`. */
import type { FieldMap, InputFieldMap } from '@pothos/core';
import {
  type GraphQLArgument,
  type GraphQLEnumType,
  type GraphQLInputField,
  type GraphQLInterfaceType,
  type GraphQLNamedType,
  type GraphQLObjectType,
  type GraphQLScalarType,
  type GraphQLType,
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
import type { Builder } from '../builder/builder.ts';
import { addInterface } from '../builder/views.ts';
import { defaultOf } from '../graphql-versions.ts';
import { addUploadScalar } from '../upload-scalar.ts';
import { type FieldScope, fixedFields, type Resolutions } from './field-resolvers.ts';

/** Pothos finds types by name at run time, but the compiler knows only the names of the built-in ones. */
const unchecked = (value: unknown) => value as never;

interface FieldFactory {
  field(options: never): unknown;
  listRef(type: never, options: never): unknown;
}

interface OutputFactory extends FieldFactory {
  readonly arg: ((options: never) => unknown) & Pick<FieldFactory, 'listRef'>;
}

/** What graphql-upload and Yoga call the scalar of files. */
const uploadNames: readonly string[] = ['Upload', 'File'];

type InputMember = GraphQLArgument | GraphQLInputField;

const described = ({
  description,
  astNode,
}: Pick<GraphQLNamedType, 'description'> & { readonly astNode?: unknown }) => ({
  description: description ?? undefined,
  astNode: astNode ?? undefined,
});

const byName = <Member extends { readonly name: string }>(members: readonly Member[], of: (one: Member) => unknown) =>
  Object.fromEntries(members.map((member) => [member.name, of(member)]));

export class PothosTypes {
  readonly #builder: Builder;
  readonly #scope: FieldScope;
  readonly #resolutions: Resolutions;
  /** In the interfaces of a collection's type, the name `Node` would mean the built-in one. */
  readonly #interfaceRef = memoized(({ name }: GraphQLInterfaceType) => this.#builder.interfaceRef<object>(name));

  constructor(builder: Builder, scope: FieldScope, resolutions: Resolutions) {
    this.#resolutions = resolutions;
    this.#builder = builder;
    this.#scope = scope;
  }

  add(type: GraphQLNamedType): void {
    const builder = this.#builder;
    const name = unchecked(type.name);
    if (isSpecifiedScalarType(type)) return;
    if (isScalarType(type)) this.#addScalar(type);
    else if (isEnumType(type)) this.#addEnum(type);
    else if (isObjectType(type)) this.#addObject(type);
    else if (isInterfaceType(type))
      builder.interfaceType(this.#interfaceRef(type), this.#withFields(type, this.#fieldsOf(type)));
    else if (isInputObjectType(type)) {
      const fields = (t: FieldFactory) => this.#inputs(Object.values(type.getFields()), t, (one) => t.field(one));
      builder.inputType(name, unchecked({ ...described(type), isOneOf: type.isOneOf, fields }));
    } else {
      const types = type.getTypes().map((member) => this.#scope.maps.usualName(member));
      builder.unionType(name, unchecked({ ...described(type), types }));
    }
  }

  #addScalar(type: GraphQLScalarType): void {
    // A scalar without functions passes values as they are, which a device can do too.
    const isPlain = !this.#scope.maps.has(type);
    if (isPlain && uploadNames.includes(type.name)) return void addUploadScalar(this.#builder, type.name);
    const { serialize, parseValue, parseLiteral, specifiedByURL } = type;
    const options = { ...described(type), serialize, parseValue, parseLiteral, specifiedByURL };
    this.#builder.scalarType(unchecked(type.name), unchecked({ ...options, extensions: { isPlain } }));
  }

  #addEnum(type: GraphQLEnumType): void {
    const values = byName(type.getValues(), (one) => ({
      ...described(one),
      value: one.value,
      deprecationReason: one.deprecationReason ?? undefined,
    }));
    this.#builder.enumType(type.name, unchecked({ ...described(type), values }));
  }

  #addObject(type: GraphQLObjectType): void {
    const builder = this.#builder;
    const { sdl, definitions } = this.#scope;
    const isStored = definitions.collections.some((one) => one.type === type.name);
    const fields = this.#fieldsOf(type, isStored ? fixedFields : []);
    if (type === sdl.getQueryType()) builder.queryFields(fields);
    else if (type === sdl.getMutationType()) builder.mutationFields(fields);
    else if (type === sdl.getSubscriptionType()) builder.subscriptionFields(fields);
    else if (!isStored) builder.objectType(unchecked(type.name), this.#withFields(type, fields));
    else {
      builder.objectFields(unchecked(type.name), fields);
      for (const one of type.getInterfaces()) addInterface(builder, type.name, this.#interfaceRef(one));
    }
  }

  #withFields(type: GraphQLObjectType | GraphQLInterfaceType, fields: (t: OutputFactory) => FieldMap) {
    return unchecked({ ...described(type), interfaces: type.getInterfaces().map(({ name }) => name), fields });
  }

  #fieldsOf(type: GraphQLObjectType | GraphQLInterfaceType, left: readonly string[] = []) {
    const fields = Object.values(type.getFields()).filter(({ name }) => !left.includes(name));
    return (t: OutputFactory): FieldMap => {
      const made = byName(fields, (field) => {
        const options = {
          ...described(field),
          ...this.#resolutions.get(field),
          type: this.#typeOf(field.type, t),
          nullable: !isNonNullType(field.type),
          deprecationReason: field.deprecationReason ?? undefined,
          args: this.#inputs(field.args, t.arg, t.arg),
        };
        return t.field(unchecked(options));
      });
      return unchecked(made);
    };
  }

  #inputs(members: readonly InputMember[], t: Pick<FieldFactory, 'listRef'>, make: (options: never) => unknown) {
    const made = byName(members, (member) => {
      const options = {
        ...described(member),
        type: this.#typeOf(member.type, t),
        required: isNonNullType(member.type),
        defaultValue: defaultOf(member),
        deprecationReason: member.deprecationReason ?? undefined,
      };
      return make(unchecked(options));
    });
    const inputs: InputFieldMap = unchecked(made);
    return inputs;
  }

  #typeOf(type: GraphQLType, t: Pick<FieldFactory, 'listRef'>): unknown {
    const nullable = getNullableType(type);
    if (!isListType(nullable)) return this.#scope.maps.usualName(nullable);
    // Lists of inputs read `required`, and lists of outputs `nullable`.
    const required = isNonNullType(nullable.ofType);
    return t.listRef(unchecked(this.#typeOf(nullable.ofType, t)), unchecked({ required, nullable: !required }));
  }
}
