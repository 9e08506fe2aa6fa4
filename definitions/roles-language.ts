/** The type of the option `roles`, which accepts only the names of fitting fields. */

/** The names of the fields whose definitions have a shape; any name if the compiler does not know the fields. */
type NamesOf<Fields, Shape> = string extends keyof Fields
  ? string
  : { [Name in keyof Fields & string]: Fields[Name] extends Shape ? Name : never }[keyof Fields & string];

type RoleName = { readonly kind: 'string' | 'enumeration' };

type FieldNames<Fields> = {
  /** The field with the user's id: a string, an id, a reference, or `_id`. */
  readonly subject:
    | '_id'
    | NamesOf<Fields, { readonly kind: 'string' | 'id' | 'reference' }>
    | `${NamesOf<Fields, { readonly kind: 'reference' }>}Id`;
  /** A string or an enumeration, or a list or set of them. */
  readonly role: NamesOf<Fields, RoleName | { readonly kind: 'list' | 'setOf'; readonly of: RoleName }>;
};

export type RolesSource<Sources extends Readonly<Record<string, { readonly fields: unknown }>>> = {
  [Name in keyof Sources & string]: { readonly collection: Name } & FieldNames<Sources[Name]['fields']>;
}[keyof Sources & string];
