/** The fields of a collection, as a running server tells them. */

import { isRecord } from '../../common/is-record.ts';
import { storedKey as keyAmong } from '../../definitions/names.ts';
import { distinct, isMember, memberOfKey } from '../../replica/values/sets.ts';

export interface Field {
  /** A newer server may know more kinds than this command. */
  readonly kind: string;
  /** The present name of a field that documents store under its former one. */
  readonly renamed?: string | undefined;
  readonly interimNames?: readonly string[] | undefined;
  /** Of a string, such as `email`. */
  readonly format?: string | undefined;
  /** Whether it is a sequence with `reserve`, whose numbers serve as integer ids. */
  readonly reserves?: boolean | undefined;
  /** Of a collection: whether an import must reject the documents that have undefined fields. */
  readonly isClosed?: boolean | undefined;
  /** Of a collection: the keys of its unique fields and combinations. */
  readonly uniqueKeys?: readonly { readonly keys: readonly string[]; readonly ignoresCase: boolean }[] | undefined;
  readonly values?: readonly string[] | undefined;
  readonly of?: Field | undefined;
  readonly fields?: Readonly<Record<string, Field>> | undefined;
}

/** The path at which a server tells them. */
export const fieldsPath = (collection: string): string => `api/v1/collections/${encodeURIComponent(collection)}/fields`;

export const idDefinition: Field = { kind: 'id' };

/** The definition of what an object of this field has under a key. */
export function memberOf(field: Field | undefined, key: string): Field | undefined {
  if (field?.kind === 'mapOf') return field.of;
  return field?.fields !== undefined && Object.hasOwn(field.fields, key) ? field.fields[key] : undefined;
}

/** The key under which documents store the field that clients know by this name. */
export const storedKey = (field: Field | undefined, name: string): string => keyAmong(field?.fields ?? {}, name);

/** Equal for `First Name`, `first_name` and `firstName`. */
export const looseName = (name: string): string => name.toLowerCase().replace(/[\s_-]/g, '');

/** `post` for `postId`, `postID` and `post_id`; undefined for other names. */
export const withoutId = (name: string): string | undefined => /^(.+?)(?:Id|ID|_id)$/.exec(name)?.[1];

/** `postId`, `postID` and `post_id` fill the reference `post`, unless the object has it. Other keys stay. */
export function keyOrReference(map: Field | undefined, key: string, object: object): string {
  const name = withoutId(key);
  if (name === undefined || Object.hasOwn(object, name)) return key;
  if (memberOf(map, storedKey(map, key)) !== undefined) return key;
  return memberOf(map, storedKey(map, name))?.kind === 'reference' ? name : key;
}

export function withoutCounters(field: Field, value: unknown): unknown {
  if ((field.kind !== 'map' && field.kind !== 'mapOf') || !isRecord(value)) return value;
  return Object.fromEntries(
    Object.entries(value).flatMap(([key, member]) => {
      const inner = memberOf(field, key);
      return inner?.kind === 'counter' ? [] : [[key, inner ? withoutCounters(inner, member) : member]];
    }),
  );
}

/** A value of the generic API, with a list in the place of each set. What is no set stays as it is. */
export function withSetsAsLists(field: Field | undefined, value: unknown): unknown {
  if (!isRecord(value)) return value;
  if (field?.kind === 'map')
    return Object.fromEntries(
      Object.entries(value).map(([key, member]) => [key, withSetsAsLists(memberOf(field, key), member)]),
    );
  if (field?.kind !== 'setOf') return value;
  const members = Object.keys(value).map((key) => (value[key] === true ? memberOfKey(key) : undefined));
  return members.every(isMember) ? distinct(members) : value;
}

export const hasSets = (field: Field | undefined): boolean =>
  field?.kind === 'setOf' || Object.values(field?.fields ?? {}).some(hasSets);
