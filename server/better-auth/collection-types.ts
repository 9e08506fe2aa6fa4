/** What the compiler knows of the collections that follow from Better Auth's options. */
import type { FieldDefinitions } from '../../definitions/definitions.ts';
import type { CollectionSource } from '../../definitions/language.ts';
import type { Rules } from '../../definitions/rule-language.ts';

/** Who reads one collection. Only Better Auth and the admin write. */
export interface AuthRules {
  readonly read?: Rules<FieldDefinitions> | undefined;
  /** Who of the readers gets its versions; by default, nobody. */
  readonly history?: Rules<FieldDefinitions> | undefined;
  /** Who of the readers sees a field; by default, all. */
  readonly fields?: Readonly<Record<string, Rules<FieldDefinitions>>> | undefined;
}

type Of<Kind, Names extends string> = { readonly [Name in Names]: { readonly kind: Kind } };

type ReferenceTo<Options, Key extends string, Name extends string = Key> = {
  readonly [Field in Name]: { readonly kind: 'reference'; readonly to: `${Singular<Options, Key>}s` };
};

interface BuiltInFields<Options> {
  user: Of<'string', 'name' | 'email' | 'image'> & Of<'boolean', 'emailVerified'> & Of<'dateTime', 'updatedAt'>;
  organization: Of<'string', 'name' | 'slug' | 'logo' | 'metadata'>;
  member: Of<'string', 'role'> & ReferenceTo<Options, 'organization'> & ReferenceTo<Options, 'user'>;
  invitation: Of<'string', 'email' | 'role' | 'status'> &
    Of<'dateTime', 'expiresAt'> &
    ReferenceTo<Options, 'organization'> &
    ReferenceTo<Options, 'user', 'inviter'>;
  team: Of<'string', 'name'> & ReferenceTo<Options, 'organization'>;
  teamMember: ReferenceTo<Options, 'team'> & ReferenceTo<Options, 'user'>;
  organizationRole: Of<'string', 'role' | 'permission'> & ReferenceTo<Options, 'organization'>;
}

type ModelKey = keyof BuiltInFields<unknown>;

/** The member of each type in a union that surely has it. */
type At<Type, Key extends string> = Type extends { readonly [Name in Key]: infer Value } ? Value : never;
type KeysOf<Type> = Type extends unknown ? keyof Type & string : never;

type Plugins<Options> = Options extends { readonly plugins: readonly (infer Plugin)[] } ? Plugin : never;
type Schemas<Options> = At<Plugins<Options>, 'schema'>;
type ModelOptions<Options, Key extends string> = At<Options | At<At<Plugins<Options>, 'options'>, 'schema'>, Key>;

type Singular<Options, Key extends string, Given = At<ModelOptions<Options, Key>, 'modelName'>> = [Given] extends [
  never,
]
  ? Key
  : Given extends `${infer Stem}s`
    ? Stem
    : Given & string;

type TypeName<Name extends string> = Name extends `${infer First}_${infer Rest}`
  ? `${Capitalize<First>}${TypeName<Rest>}`
  : Capitalize<Name>;

interface FieldsByType {
  number: { readonly kind: 'float' };
  boolean: { readonly kind: 'boolean' };
  date: { readonly kind: 'dateTime' };
  'string[]': { readonly kind: 'list'; readonly of: { readonly kind: 'string' } };
  'number[]': { readonly kind: 'list'; readonly of: { readonly kind: 'float' } };
}

type FieldOf<Type> = Type extends keyof FieldsByType ? FieldsByType[Type] : { readonly kind: 'string' };
type AddedFields<Attributes> = { readonly [Name in KeysOf<Attributes>]: FieldOf<At<At<Attributes, Name>, 'type'>> };

type AllFields<Options, Key extends ModelKey> = BuiltInFields<Options>[Key] &
  Of<'dateTime', 'createdAt'> &
  AddedFields<
    | At<ModelOptions<Options, Key>, 'additionalFields'>
    | (Key extends 'user' ? At<At<Schemas<Options>, Key>, 'fields'> : never)
  >;

export type AuthFields<Options, Key extends ModelKey> = {
  readonly [Name in keyof AllFields<Options, Key>]: AllFields<Options, Key>[Name];
};

/** The secret collections are left out, so that no resolver or sink names one by mistake. */
export type AuthCollections<Options> = {
  readonly [Key in ModelKey & ('user' | KeysOf<Schemas<Options>>) as `${Singular<Options, Key>}s`]: CollectionSource<
    AuthFields<Options, Key>,
    TypeName<Singular<Options, Key>>
  >;
};
