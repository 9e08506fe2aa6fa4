/** S42. The documents by which a site asks the decider of a key, and gets its answer. */
import type { UniqueKey } from '../../definitions/unique-keys.ts';
import type { Errand } from '../../replica/transaction.ts';
import { type Read, recordIn } from './deciders.ts';
import { idOfValues, type KeyValues } from './key-values.ts';

export const requestsCollection = '__keyRequests';
export const answersCollection = '__keyAnswers';

/** Concerns the block of one device. `owner` is a hash of its user and the sequence. */
export type BlockOrder = { readonly owner: string; readonly holder: string } & (
  | { readonly kind: 'fill' }
  | { readonly kind: 'spend'; readonly uses: readonly (readonly [number: number, id: string])[] }
);

/** Asks for the values of a key, for the next numbers of a sequence, or for a change of a block. */
export interface KeyRequest {
  readonly key: UniqueKey;
  /** With `count`: those of `per`. */
  readonly values: KeyValues;
  /** Of the numbers; 0 in a request for values. */
  readonly count: number;
  /** The document that gets the values, and then those that lose them in the same transaction. */
  readonly holders: readonly string[];
  /** Such a request has neither values nor a count. */
  readonly order?: BlockOrder | undefined;
}

export interface KeyAnswer {
  /** The id of the request. */
  readonly request: string;
  readonly isGranted: boolean;
  /** The first of the numbers. */
  readonly first: number;
  /** The result of an order. */
  readonly numbers: readonly number[];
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
  /** Reads the log to its end, and then calls `done`. It fails at a replica that is cut off. */
  catchUp(done: () => void): Errand;
}

/** A grant of values is named by the values, so that a rival finds it. Other answers are named by their request. */
export function answerTo(read: Read, request: string, { key, values }: KeyRequest): KeyAnswer | undefined {
  const stored = read(answersCollection, request) ?? read(answersCollection, idOfValues(key, values));
  const answer = stored && recordIn(stored);
  if (answer?.request !== request || !Number.isInteger(answer.first)) return undefined;
  const numbers = Array.isArray(answer.numbers) ? answer.numbers.map(Number) : [];
  return { request, isGranted: answer.isGranted === true, first: Number(answer.first), numbers };
}

/** A grant holds for as long as its request exists. */
export function isReserved(read: Read, key: UniqueKey, values: KeyValues): boolean {
  const grant = read(answersCollection, idOfValues(key, values));
  return grant !== undefined && read(requestsCollection, String(recordIn(grant).request)) !== undefined;
}
