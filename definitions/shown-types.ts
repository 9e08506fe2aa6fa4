/** A definition as the API shows it, in `Collection.definition`. It imports nothing, so that the console can use it. */

export type Json = null | boolean | number | string | readonly Json[] | { readonly [key: string]: Json };

export type FieldKind =
  | 'string'
  | 'id'
  | 'enumeration'
  | 'int'
  | 'int64'
  | 'uint64'
  | 'float'
  | 'decimal'
  | 'boolean'
  | 'date'
  | 'dateTime'
  | 'counter'
  | 'attachment'
  | 'reference'
  | 'list'
  | 'setOf'
  | 'map'
  | 'mapOf'
  | 'json';

/** By the keys under which documents store them, in the order of the definition. */
export type ShownFields = { readonly [key: string]: ShownField };

/** An option that the definition does not give is left out. */
export type ShownField = {
  readonly kind: FieldKind;
  /** The present name of a field that documents store under its former one. */
  readonly renamed?: string;
  /** The names between these two, if it was renamed more than once. */
  readonly interimNames?: readonly string[];
  /** Of a sequence with `reserve`. */
  readonly reserves?: boolean;
  /** Of an enumeration. */
  readonly values?: readonly string[];
  /** Of a list, a set or a mapOf. */
  readonly of?: ShownField;
  /** Of a map. */
  readonly fields?: ShownFields;
  readonly description?: string;
  readonly deprecated?: string;
  readonly required?: boolean;
  readonly default?: Json;
  readonly unique?: boolean;
  readonly collation?: string;
  readonly expires?: boolean;
  readonly min?: Json;
  readonly max?: Json;
  readonly scale?: number;
  readonly minLength?: number;
  readonly maxLength?: number;
  /** With its slashes and flags. */
  readonly pattern?: string;
  readonly format?: 'email' | 'url';
  /** Of a reference: the collection of its targets. */
  readonly to?: string;
  readonly reverse?: string;
  readonly onRemove?: 'clear' | 'removeDependents';
  readonly mustExist?: boolean;
  readonly serverValue?: ShownServerValue;
};

export type ShownServerValue = { readonly on: 'create' | 'write' } & (
  | { readonly source: 'now' }
  | { readonly source: 'claim'; readonly claim: string }
  | { readonly source: 'sequence'; readonly per: readonly string[] }
);

/** Indexes, keys and the search name fields by their keypaths in the generic API. */
export type ShownDefinition = {
  readonly type: string;
  readonly description?: string;
  readonly fields: ShownFields;
  /** The declared ones, and those that unique keys, references and rules need. */
  readonly indexes: readonly (readonly string[])[];
  readonly unique: readonly (readonly string[])[];
  /** Those of `unique` that ignore the case of their strings. */
  readonly ignoreCase?: readonly (readonly string[])[];
  /** Empty without a text index. */
  readonly search: readonly string[];
  readonly strict: boolean;
  readonly api: boolean;
  readonly migrate?: true;
};
