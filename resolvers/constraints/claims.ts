/**
 * A transaction that gives a document the values of a unique key writes a claim: a system document that is named by
 * these values, and names their holder. Its condition on the claim makes it void if a rival comes first in the log
 * (C3).
 *
 * Values are taken only while a document has them. A claim or an index names the candidates, and the document itself
 * decides. So a removal needs no condition, and documents from before the key need no claims.
 */
import { NotUniqueError } from '../../common/errors.ts';
import { namesOf, type UniqueKey } from '../../definitions/unique-keys.ts';
import { valueAt } from '../../replica/crdt/document.ts';
import type { DocumentWriter } from '../../replica/transaction.ts';
import { hasOnly, holds, idOfValues, type KeyValues } from './key-values.ts';

export const claimsCollection = '__unique';

const holderPath = ['holder'];

/** A document, and values that it has or had in a key. */
export interface Holding {
  readonly key: UniqueKey;
  readonly id: string;
  readonly values: KeyValues;
}

/** @param others at least all documents that hold the values @throws {NotUniqueError} */
export function checkFree(writer: DocumentWriter, { key, id, values }: Holding, others: Iterable<string>): void {
  const rivals = [...others].filter((other) => other !== id);
  if (isHeld(writer, key, values, rivals)) throw new NotUniqueError(key.collection, id, namesOf(key));
}

export function isHeld(writer: DocumentWriter, key: UniqueKey, values: KeyValues, ids: readonly string[]): boolean {
  for (const id of ids) {
    if (holds(writer.stored(key.collection, id), key, values)) return true;
    // The write by which it lost the values may not be in the log yet.
    writer.require(key.collection, id);
  }
  return false;
}

/** The holder that the claim names, on condition that the claim stays as it is. */
export function claimants(writer: DocumentWriter, key: UniqueKey, values: KeyValues): readonly string[] {
  return holdersIn(writer, idOfValues(key, values));
}

function holdersIn(writer: DocumentWriter, claimId: string): readonly string[] {
  writer.require(claimsCollection, claimId);
  const claim = writer.stored(claimsCollection, claimId);
  return claim === undefined ? [] : [String(valueAt(claim.state, holderPath))];
}

/**
 * @param indexed the documents that have the values in the log; undefined if this document had them already, as
 *   duplicates from before the key stay writable
 * @throws {NotUniqueError}
 */
export function claim(writer: DocumentWriter, holding: Holding, indexed: Iterable<string> | undefined): void {
  const claimId = idOfValues(holding.key, holding.values);
  const holders = holdersIn(writer, claimId);
  if (indexed) checkFree(writer, holding, [...holders, ...indexed]);
  writer.upsert(claimsCollection, claimId, { holder: holding.id }, 'MERGE', () => false);
}

/** Removes the claim of a former holder. It drops only what it has seen (M2), so a concurrent claim stays. */
export function release(writer: DocumentWriter, { key, id, values }: Holding): void {
  const claimId = idOfValues(key, values);
  const claim = writer.stored(claimsCollection, claimId);
  if (claim !== undefined && hasOnly(claim, holderPath, id)) writer.remove(claimsCollection, claimId);
}
