/** S42. The decider answers the requests of other sites, in transactions that compete with its own writes. */
import type { Steps } from '../../replica/environment/turns.ts';
import type { DocumentWriter } from '../../replica/transaction.ts';
import { carryOut } from './blocks.ts';
import { claim, claimants, isHeld } from './claims.ts';
import { deciderOf, idOfKey, isDecider, putRecord, type Read, requiring, tagsOf } from './deciders.ts';
import { answersCollection, answerTo, isReserved, type KeyRequest, requestsCollection } from './key-requests.ts';
import { idOfValues } from './key-values.ts';
import { raiseLastNumber } from './last-numbers.ts';
import { RunIndexes } from './run-indexes.ts';

export interface StoredRequest extends KeyRequest {
  readonly id: string;
  /** The site that asks. */
  readonly from: string;
}

export const isDue = (read: Read, site: string, request: StoredRequest): boolean =>
  read(requestsCollection, request.id) !== undefined &&
  answerTo(read, request.id, request) === undefined &&
  isDecider(deciderOf(read, idOfKey(request.key), tagsOf(request.key, request.values)), site);

/** Leaves a request open while its values are reserved for another. @throws {UnbuiltIndexError} */
export function* answerAll(writer: DocumentWriter, site: string, requests: readonly StoredRequest[]): Steps<void> {
  const [indexes, read] = [new RunIndexes(writer), requiring(writer)];
  for (const request of requests) {
    yield;
    if (!isDue(read, site, request)) continue;
    const { id, from, key, values, count, order } = request;
    const about = { request: id, from, key: idOfKey(key), tags: tagsOf(key, values) };
    const answer = (name: string, isGranted: boolean, first = 0) =>
      putRecord(writer, answersCollection, name, { ...about, isGranted, first });
    if (order) {
      const numbers = carryOut({ writer, indexes, isShared: true, isRemote: true }, key, order);
      putRecord(writer, answersCollection, id, { ...about, isGranted: true, first: 0, numbers });
    } else if (count > 0) {
      const first = indexes.sequence(key, values, true).grant(count);
      raiseLastNumber(writer, key, values, first + count - 1);
      answer(id, true, first);
    } else if (isTaken(writer, indexes, request)) answer(id, false);
    else if (!isReserved(read, key, values)) {
      voidRivals(writer, indexes, request);
      answer(idOfValues(key, values), true);
    }
  }
  indexes.endNumbering();
}

function isTaken(writer: DocumentWriter, indexes: RunIndexes, { key, values, holders }: KeyRequest): boolean {
  const isRival = (id: string) => !holders.includes(id);
  const candidates = [...claimants(writer, key, values), ...indexes.idsWith(key, values)];
  return indexes.shadowsWith(key, values).some(isRival) || isHeld(writer, key, values, candidates.filter(isRival));
}

/**
 * Writes the claim or last number that a transaction of this site with the same values requires, so that such a
 * transaction is void (C3).
 */
function voidRivals(writer: DocumentWriter, indexes: RunIndexes, { key, values, holders }: KeyRequest): void {
  if (key.isSequence) {
    const [per, number] = [values.slice(0, -1), Number(values.at(-1))];
    indexes.sequence(key, per, true).continueAfter(number);
    raiseLastNumber(writer, key, per, number);
  } else claim(writer, { key, id: String(holders[0]), values }, undefined);
}
