/**
 * Counts what an operation keeps in memory until it is answered, as estimated for this process: an object takes
 * more than its JSON. Otherwise one operation with many aliases, or long pages of large documents, could fill the
 * memory of the server.
 */
import type { GraphQLResolveInfo } from 'graphql';
import { PayloadTooLargeError } from '../common/errors.ts';
import { limits } from '../common/limits.ts';
import { Tally } from '../replica/crdt/memory.ts';
import { memoryOf } from '../replica/values/memory-costs.ts';
import type { Value } from '../replica/values/value.ts';
import { countFields } from './selection.ts';

/** Shorter lists are not counted: together, the fields of an operation take little more than its text. */
const countedItems = 100;

export class RequestMemory {
  #bytes = 0;
  #behindSets = 0;

  /** @throws {PayloadTooLargeError} */
  retain(bytes: number): void {
    this.#bytes += bytes;
    if (this.#bytes <= limits.operationMemoryBytes) return;
    const remedy = 'ask for shorter pages, for fewer fields, or in several operations';
    throw new PayloadTooLargeError('the result, in memory,', undefined, limits.operationMemoryBytes, remedy);
  }

  /** @throws {PayloadTooLargeError} */
  retainValue(value: Value): void {
    const tally = new Tally();
    tally.addValue(value);
    this.retain(tally.memoryBytes);
  }

  /** Counts the documents that a set of references names, before they are read. @throws {PayloadTooLargeError} */
  retainBehindSet(documents: number): void {
    this.#behindSets += documents;
    if (this.#behindSets <= limits.documentsBehindSets) return;
    const [what, remedy] = [
      'what the result shows behind sets',
      'ask for their ids, for shorter pages, or for fewer levels',
    ];
    throw new PayloadTooLargeError(what, undefined, limits.documentsBehindSets, remedy, 'documents');
  }

  /** Counts the objects that a list becomes. @param info of its field @throws {PayloadTooLargeError} */
  retainList(items: number, info: GraphQLResolveInfo): void {
    if (items >= countedItems) this.retain(items * countFields(info) * memoryOf.key);
  }
}
