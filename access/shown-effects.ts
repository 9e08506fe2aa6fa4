/**
 * What a queued custom mutation did on its device, as `extensions.device.effects` has it. The device makes this list,
 * and the server compares its own run with it (V140).
 */
import { sha256Hex } from '../common/sha256.ts';
import { valueAt } from '../replica/crdt/document.ts';
import type { DocumentKey } from '../replica/query/indexes/document-reader.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { jsonFromValue } from '../replica/values/json.ts';
import type { Path } from '../replica/values/keypath.ts';

/** Lets the server recognize a row that has the shown values already. */
export interface ShownValues {
  readonly paths: readonly Path[];
  /** Of the values at `paths`. A digest keeps the list short, and keeps copies of rows out of the outbox. */
  readonly digest: string;
  /** The keypaths that got the mutation's time. The server's clock differs, so any value there counts. */
  readonly times: readonly Path[];
}

/** The rows to which the mutation did the same. */
export interface RowEffect {
  readonly kind: 'change' | 'creation' | 'removal';
  readonly collection: string;
  readonly ids: readonly string[];
  /** Left out if no other write can have had this effect, as for an increment. */
  readonly values?: ShownValues | undefined;
  /** For a creation by an optimistic function: the shown rows to which the new rows refer. */
  readonly parents?: readonly DocumentKey[] | undefined;
  /** Whether an earlier optimistic function has made up these rows, so that the server may have other ids. */
  readonly isProvisional?: boolean | undefined;
}

export interface FieldEffects {
  /** Whether the device ran other code than the server does. */
  readonly isGuess: boolean;
  /** Empty if the device could not tell the effect. */
  readonly rows: readonly RowEffect[];
}

/** By the response key of a root field. */
export type ShownEffects = Readonly<Record<string, FieldEffects>>;

export function digestOf({ state }: StoredDocument, paths: readonly Path[]): string {
  const values = paths.map((path) => jsonFromValue(valueAt(state, path) ?? null));
  return sha256Hex(JSON.stringify(values)).slice(0, 16);
}

export function hasValues(document: StoredDocument, { paths, digest, times }: ShownValues): boolean {
  const hasTimes = times.every((path) => (valueAt(document.state, path) ?? null) !== null);
  return hasTimes && digestOf(document, paths) === digest;
}
