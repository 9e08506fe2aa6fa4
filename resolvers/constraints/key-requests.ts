/** S42, S43. The documents by which a site asks the decider of a key, and gets its answer. */
import type { UniqueKey } from '../../definitions/unique-keys.ts';
import type { Errand } from '../../replica/transaction.ts';
import { type Read, recordIn } from './deciders.ts';
import { idOfValues, type KeyValues } from './key-values.ts';

export const requestsCollection = '__keyRequests';
export const answersCollection = '__keyAnswers';

/** Asks for the values of a key, or for the next numbers of a sequence. */
export interface KeyRequest {
  readonly key: UniqueKey;
  /** With `count`: those of `per`. */
  readonly values: KeyValues;
  /** Of the numbers; 0 in a request for values. */
  readonly count: number;
  /** The document that gets the values, and then those that lose them in the same transaction. */
  readonly holders: readonly string[];
}

export interface KeyAnswer {
  /** The id of the request. */
  readonly request: string;
  readonly isGranted: boolean;
  /** The first of the numbers. */
  readonly first: number;
}

/** What a run of a transaction lacks. */
export interface Wanted {
  readonly requests: readonly (KeyRequest & { readonly decider: string })[];
  /** Values that this site decides, and has granted to a write whose outcome it does not know yet. */
  readonly reserved: readonly Pick<KeyRequest, 'key' | 'values'>[];
  answered(request: KeyRequest, answer: KeyAnswer): void;
}

/** This site among linked sites. */
export interface OwnSite {
  /** Undefined if it is neither hub nor spoke. */
  readonly name: string | undefined;
  errandFor(wanted: Wanted): Errand;
}

/** A grant of values is named by the values, so that a rival finds it. Other answers are named by their request. */
export function answerTo(read: Read, request: string, { key, values }: KeyRequest): KeyAnswer | undefined {
  const stored = read(answersCollection, request) ?? read(answersCollection, idOfValues(key, values));
  const answer = stored && recordIn(stored);
  if (answer?.request !== request || !Number.isInteger(answer.first)) return undefined;
  return { request, isGranted: answer.isGranted === true, first: Number(answer.first) };
}

/** S43. A grant holds for as long as its request exists. */
export function isReserved(read: Read, key: UniqueKey, values: KeyValues): boolean {
  const grant = read(answersCollection, idOfValues(key, values));
  return grant !== undefined && read(requestsCollection, String(recordIn(grant).request)) !== undefined;
}
