/**
 * The server's values for one query. Each is keyed by its nearest enclosing document and its response path from there,
 * so it stays with the document when that moves within a list.
 */
import type { GraphQLFormattedError } from 'graphql';
import { identityKey } from '../../../common/identity-key.ts';
import type { DocumentKey } from '../../../replica/query/indexes/document-reader.ts';
import { attachmentsCollection } from '../../../replica/values/collections.ts';
import { decodeGlobalId } from '../../../resolvers/global-ids.ts';
import type { Selection } from './selection.ts';

export type Data = Record<string, unknown>;
export type ResponsePath = readonly (string | number)[];

/** Where a value stands. It stays the same if its document moves within a list. */
export interface Address {
  /** Undefined outside all documents. */
  readonly owner: DocumentKey | undefined;
  /** Of the owner. @see Selection.place */
  readonly place: string;
  /** From the owner to the value. */
  readonly path: ResponsePath;
}

export const keyOfAddress = ({ owner, place, path }: Address): string =>
  `${place} ${path.join('.')} ${owner?.collection ?? ''} ${owner?.id ?? ''}`;

export interface ServerValues {
  /** Undefined if the server has given no such value. @throws {NotSyncedError} it has not named the documents there */
  at(address: Address): unknown;
}

/**
 * A value as it is stored. The documents in it are reduced to their ids, as far as the device can show them from its
 * rows.
 */
export interface KeptValue {
  readonly key: string;
  readonly value: unknown;
  readonly owner: DocumentKey | undefined;
  /** All that the server's value contained. */
  readonly documents: readonly DocumentKey[];
}

/** Stands in the place of a null that errors have caused. Their paths begin at that place. */
export class Failure {
  readonly errors: GraphQLFormattedError[] = [];
}

export const isData = (value: unknown): value is Data => typeof value === 'object' && value !== null;

export const stubOf = (document: Data): Data => ({ [identityKey]: document[identityKey] });

export const isStub = (document: Data): boolean => Object.keys(document).every((key) => key === identityKey);

export interface Identity extends DocumentKey {
  /** False for an attachment, and for a document of the generic API. */
  readonly isTyped: boolean;
}

/** The value of a field that is selected under its own name. */
export const selectedIn = (object: Data, selection: Selection, name: string): unknown =>
  selection.members.get(name)?.nodes[0]?.name.value === name ? object[name] : undefined;

export function identityOf(object: Data): Identity | undefined {
  const id = object[identityKey];
  if (typeof id !== 'string') return undefined;
  if (id.startsWith('attachment_')) return { collection: attachmentsCollection, id, isTyped: false };
  const name = decodeGlobalId(id);
  return name && { collection: name.collection, id: name.id, isTyped: name.view === 'typed' };
}

/** Visits the objects in a value, outer objects first. */
export function eachObject(value: unknown, selection: Selection, visit: (object: Data, at: Selection) => void): void {
  if (selection.isLeaf || !isData(value) || value instanceof Failure) return;
  if (Array.isArray(value)) {
    for (const item of value) eachObject(item, selection, visit);
    return;
  }
  visit(value, selection);
  for (const [key, member] of selection.members) eachObject(value[key], member, visit);
}

/** Copies a value, with each object converted after its members. @param known has the results of earlier calls */
export function mapObjects(
  value: unknown,
  selection: Selection | undefined,
  convert: (copy: Data, at: Selection) => Data,
  known: WeakMap<object, unknown>,
): unknown {
  if (selection === undefined || selection.isLeaf || !isData(value)) return value;
  if (known.has(value)) return known.get(value);
  if (Array.isArray(value)) {
    known.set(
      value,
      value.map((item) => mapObjects(item, selection, convert, known)),
    );
  } else {
    const copy = { ...value };
    for (const key in copy) copy[key] = mapObjects(copy[key], selection.members.get(key), convert, known);
    known.set(value, convert(copy, selection));
  }
  return known.get(value);
}
