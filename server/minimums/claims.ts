/** What a write needs from the decider of a document, and what that site has granted to other writes. */

import { hash } from 'node:crypto';
import { plus } from '../../common/amounts.ts';
import { type DocumentName, keyOf } from '../../replica/crdt/delta.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { DocumentWriter } from '../../replica/transaction.ts';
import { formatKeypath, type Path } from '../../replica/values/keypath.ts';
import { isValueObject, type Value } from '../../replica/values/value.ts';
import { putRecord, recordIn } from '../../resolvers/constraints/deciders.ts';
import { answersCollection, requestsCollection } from '../../resolvers/constraints/key-requests.ts';

export type Amount = { readonly path: Path; readonly amount: number; readonly min: number };

/** Some amounts of a document's counters, or the whole document, of which no other write may then take anything. */
export type Claim = readonly Amount[] | 'whole';

export interface Grant {
  /** The id of the request. The grant holds for as long as that exists. */
  readonly request: string;
  readonly claim: Claim;
}

/** Undefined if the value is no claim. Another site has written it. */
export function claimIn(value: Value | undefined): Claim | undefined {
  if (value === 'whole') return value;
  return Array.isArray(value) && value.every(isAmount) ? value : undefined;
}

function isAmount(value: Value): value is Amount {
  if (!isValueObject(value)) return false;
  const { path, amount, min } = value;
  const isPath = Array.isArray(path) && path.every((key) => typeof key === 'string');
  return isPath && typeof amount === 'number' && amount > 0 && typeof min === 'number';
}

/** By keypath. */
export function totalsOf(claims: readonly Claim[]): ReadonlyMap<string, number> {
  const totals = new Map<string, number>();
  for (const { path, amount } of claims.flatMap((claim) => (claim === 'whole' ? [] : claim))) {
    const key = formatKeypath(path);
    totals.set(key, plus(totals.get(key) ?? 0, amount));
  }
  return totals;
}

/** Whether a write that was granted one claim may take the other. */
export function covers(granted: Claim, needed: Claim): boolean {
  if (granted === 'whole' || needed === 'whole') return granted === 'whole';
  const totals = totalsOf([granted]);
  return needed.every(({ path, amount }) => amount <= (totals.get(formatKeypath(path)) ?? 0));
}

/** Names a document in answers, which may outlast it, without its id. */
export const hashOfDocument = (name: DocumentName): string => hash('sha256', keyOf(name), 'base64url').slice(0, 22);

/** The grants that hold, as one run of a transaction sees them. Only requests that are under way have answers. */
export class Grants {
  readonly #byDocument = new Map<Value | undefined, Grant[]>();

  constructor(writer: DocumentWriter) {
    for (const answer of writer.all(answersCollection)) this.#read(answer, writer);
  }

  on(document: DocumentName): readonly Grant[] {
    return this.#byDocument.size === 0 ? [] : (this.#byDocument.get(hashOfDocument(document)) ?? []);
  }

  add(document: DocumentName, grant: Grant): void {
    this.#add(hashOfDocument(document), grant);
  }

  #read(answer: StoredDocument, writer: DocumentWriter): void {
    const { document, granted } = recordIn(answer);
    const claim = claimIn(granted);
    if (claim && writer.stored(requestsCollection, answer.id)) this.#add(document, { request: answer.id, claim });
  }

  #add(document: Value | undefined, grant: Grant): void {
    const grants = this.#byDocument.get(document) ?? [];
    grants.push(grant);
    this.#byDocument.set(document, grants);
  }
}

/** Never leaves its site. Documents share its 64 records by a digit of their hash, so that it stays small. */
const versionsCollection = '__minimumVersions';

const versionOf = (document: DocumentName): string => hashOfDocument(document).slice(0, 1);

/** The transaction is void if this site grants something of the document first, or moves it to another decider. */
export function requireNoNewGrant(writer: DocumentWriter, document: DocumentName): void {
  writer.require(versionsCollection, versionOf(document));
}

/** Voids the later transactions that have called `requireNoNewGrant` without having seen this one. */
export function voidRivals(writer: DocumentWriter, document: DocumentName): void {
  requireNoNewGrant(writer, document);
  putRecord(writer, versionsCollection, versionOf(document), { time: writer.time });
}
