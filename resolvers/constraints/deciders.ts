/**
 * One site decides each value of a unique key. The hub records which spoke decides a part of a key, and decides all
 * other values itself.
 */
import type { KeyField, UniqueKey } from '../../definitions/unique-keys.ts';
import { documentValue } from '../../replica/crdt/document.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { DocumentWriter } from '../../replica/transaction.ts';
import type { Path } from '../../replica/values/keypath.ts';
import type { Value, ValueObject } from '../../replica/values/value.ts';
import { idOfValues } from './key-values.ts';

export const keysCollection = '__sharedKeys';
export const partsCollection = '__keyParts';

/** The name of the hub among those of its spokes. */
export const hubSite = '';

/** A hash of the value in each field that can divide a key; empty for a field that a part leaves open. */
export type Tags = readonly string[];

export type SharedKey = {
  /** For each way in which spokes divide the key: the places of the fields that they fix. */
  readonly divisions: readonly (readonly number[])[];
  /** Only for the minimums of a collection: the fields that scopes fix. The list only grows at its end. */
  readonly paths?: readonly Path[];
};

/** The values of a key that agree in the fields which the scope of a spoke fixes. */
export type Part = {
  readonly key: string;
  readonly tags: Tags;
  /** For operators: the key, and the fixed values. */
  readonly collection: string;
  readonly fields: readonly string[];
  readonly fixed: readonly (readonly [field: string, value: Value])[];
  /** The spokes whose scopes fix the part, the earliest first. */
  readonly spokes: readonly string[];
  readonly site: string;
  /** During a hand-over, the site that decides once `site` has released the part. Until then no site does. */
  readonly next: string | null;
  /** Counts the changes of `site`. */
  readonly term: number;
  /** Whether an operator has given the part to the hub. */
  readonly isKept: boolean;
};

/** A part that the hub decides until it appoints a spoke. */
export const vacantPart = (named: Pick<Part, 'key' | 'tags' | 'collection' | 'fields' | 'fixed'>): Part => ({
  ...named,
  spokes: [],
  site: hubSite,
  next: null,
  term: 0,
  isKept: false,
});

export type Read = (collection: string, id: string) => StoredDocument | undefined;

/** Reads documents on condition that they stay as they are (C1). */
export const requiring =
  (writer: DocumentWriter): Read =>
  (collection, id) => {
    writer.require(collection, id);
    return writer.stored(collection, id);
  };

/** The cast holds for the records that only the hub writes. Records of spokes need a check of each field. */
export const recordIn = <Fields extends ValueObject = ValueObject>({ state }: StoredDocument) =>
  documentValue(state) as Fields;

export const putRecord = (writer: DocumentWriter, collection: string, id: string, fields: ValueObject): void =>
  void writer.upsert(collection, id, fields, 'MERGE', () => false);

export const idOfKey = (key: UniqueKey): string => idOfValues(key, []);

export const idOfPart = (tags: Tags): string => tags.join('.');

/** It leaves out the open fields, so it stays the same when the key gets further ones. */
export const idOfMinimumPart = (tags: Tags): string => idOfPart(tags.filter((tag) => tag !== ''));

/** All numbers of a sequence have the same decider. */
export const dividingFields = ({ fields, isSequence }: UniqueKey): readonly KeyField[] =>
  isSequence ? fields.slice(0, -1) : fields;

export const tagsOf = (key: UniqueKey, values: readonly (Value | undefined)[]): Tags =>
  dividingFields(key).map((_, place) => {
    const value = values[place];
    return value === undefined ? '' : idOfValues(key, [place, value]);
  });

export interface Decider {
  readonly site: string;
  /** Whether the part is being handed over to another site, so that nobody decides it now. */
  readonly isLeaving: boolean;
}

/**
 * A spoke has only the records of its own parts, so it takes the hub for the decider of all others.
 * @returns undefined if the hub has no record of the key
 */
export function deciderOf(read: Read, key: string, tags: Tags): Decider | undefined {
  const shared = read(keysCollection, key);
  if (shared === undefined) return undefined;
  const { divisions, paths } = recordIn<SharedKey>(shared);
  for (const places of divisions) {
    if (paths && places.some((place) => !tags[place])) continue;
    const fixed = tags.map((tag, place) => (places.includes(place) ? tag : ''));
    const stored = read(partsCollection, paths ? idOfMinimumPart(fixed) : idOfPart(fixed));
    const part = stored && recordIn<Part>(stored);
    if (part && part.site !== hubSite) return { site: part.site, isLeaving: part.next !== null };
  }
  return { site: hubSite, isLeaving: false };
}

export const isDecider = (decider: Decider | undefined, site: string): boolean =>
  decider?.site === site && !decider.isLeaving;
