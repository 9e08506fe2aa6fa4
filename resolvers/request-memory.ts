/**
 * Counts what an operation keeps in memory until it is answered, as estimated for this process: an object takes
 * more than its JSON. Otherwise one operation with nested lists, many aliases or long pages of large documents could
 * fill the memory of the server, and so could several that each stay below the limit.
 */
import { GraphQLError } from 'graphql';
import { PayloadTooLargeError, ServerBusyError } from '../common/errors.ts';
import { heapBytes } from '../common/heap.ts';
import { documentLimits } from '../common/limits/documents.ts';
import { operationLimits } from '../common/limits/operations.ts';
import type { DocumentState } from '../replica/crdt/document-node.ts';
import { storedState } from '../replica/crdt/implied.ts';
import { knownBytesOf, sizeOfDocument, Tally } from '../replica/crdt/memory.ts';
import { documentRoom } from '../replica/query/document-room.ts';
import type { Hold, StoredDocument } from '../replica/query/stored-document.ts';
import type { Value } from '../replica/values/value.ts';

const mostResultBytes = Math.min(
  operationLimits.operationMemoryBytes,
  Math.floor(heapBytes * operationLimits.resultHeapShare),
);
const mostSharedResultBytes = Math.floor(heapBytes * operationLimits.sharedResultHeapShare);
const mostWrittenBytes = Math.floor(heapBytes * operationLimits.writtenHeapShare);

/** What the operations that run side by side take. All servers of a process have one heap. */
const shared = {
  /** Those that are making a result, oldest first. */
  results: new Set<RequestMemory>(),
  resultBytes: 0,
  writtenBytes: 0,
  /** A cached document is in memory once, however many results hold it. So only the first counts it here. */
  documents: new WeakSet<DocumentState>(),
};

const shorterPages = 'ask for shorter pages';

/** The executions that were refused for the sake of others, and run again one after the other. */
const repeated: { ended: Promise<unknown>; running?: RequestMemory | undefined } = { ended: Promise.resolve() };

export class RequestMemory {
  #bytes = 0;
  #behindSets = 0;
  #writtenBytes = 0;
  #sharesWrites = false;
  /** The execution and the fields that wait for a later turn. The result is in memory until the last has ended. */
  #waiting = 0;
  #released: PromiseWithResolvers<void> | undefined;
  /** What the result may take beyond the limit. */
  #grantedBytes = 0;
  /** Set once the result has no more room. */
  #stop: GraphQLError | undefined;
  #documents: Hold | undefined;
  /** The part of `#bytes` that held documents take. They have a limit of their own. */
  #documentBytes = 0;
  /** The `find`s that are under way. */
  #finds: { readonly hold: Hold; count: number } | undefined;

  /** Why the whole operation has failed; undefined while its result has room. */
  get refusal(): Error | undefined {
    return this.#stop?.originalError;
  }

  /** Keeps a field of a refused result from doing its work. */
  checkRoom(): void {
    if (this.#stop) throw this.#stop;
  }

  /**
   * Merges and the first release have left documents above the limits. Their owner must read them to split them, so a
   * result has room for one of them besides.
   * @param document the one that the bytes show @throws {PayloadTooLargeError} @throws {ServerBusyError}
   */
  retain(bytes: number, document?: StoredDocument): void {
    if (this.#stop) return;
    this.#add(bytes);
    const resultBytes = this.#bytes - this.#documentBytes;
    if (document && resultBytes > documentLimits.documentMemoryBytes) {
      const { memoryBytes } = sizeOfDocument(document.state);
      if (memoryBytes > documentLimits.documentMemoryBytes)
        this.#grantedBytes = Math.max(this.#grantedBytes, memoryBytes);
    }
    if (resultBytes > mostResultBytes + this.#grantedBytes) {
      const remedy = 'ask for shorter pages, for fewer fields or levels, or in several operations';
      this.#refuse(new PayloadTooLargeError('the result, in memory,', undefined, mostResultBytes, remedy));
    }
    if (this.#isInTheWay) this.#refuse(new ServerBusyError());
  }

  /** One operation always goes on, so that large ones cannot all refuse each other. */
  get #isInTheWay(): boolean {
    if (shared.resultBytes <= mostSharedResultBytes || this.#bytes <= operationLimits.smallResultBytes) return false;
    const [oldest] = shared.results;
    return this.#waiting > 0 && (repeated.running ?? oldest) !== this;
  }

  /** Runs a refused and released execution again, with the right of way. */
  again<Result>(execute: () => Result | Promise<Result>): Promise<Result> {
    const executed = repeated.ended.then(() => {
      this.#bytes = this.#documentBytes = this.#behindSets = 0;
      this.#stop = this.#documents = undefined;
      repeated.running = this;
      return execute();
    });
    const giveWay = () => {
      repeated.running = undefined;
    };
    repeated.ended = executed.then(giveWay, giveWay);
    return executed;
  }

  /** Counts work that waits for a later turn. Meanwhile the result counts together with those of other operations. */
  retainUntil(ended: Promise<unknown>, bytes = 0): void {
    this.#add(bytes);
    if (this.#waiting++ === 0) {
      shared.results.add(this);
      shared.resultBytes += this.#bytes;
    }
    const release = () => {
      this.#add(-bytes);
      if (--this.#waiting > 0) return;
      shared.results.delete(this);
      shared.resultBytes -= this.#bytes;
      this.#released?.resolve();
    };
    ended.then(release, release);
  }

  /** Resolves once nothing waits; undefined if that is so now. Fields may outlast a failed execution. */
  released(): Promise<void> | undefined {
    if (this.#waiting === 0) return undefined;
    this.#released = Promise.withResolvers();
    return this.#released.promise;
  }

  #add(bytes: number): void {
    this.#bytes += bytes;
    if (this.#waiting > 0) shared.resultBytes += bytes;
  }

  #refuse(error: Error): never {
    // graphql-js makes no copy of an error that has a path, and a million fields may be under way.
    this.#stop = new GraphQLError(error.message, { path: [], originalError: error });
    throw error;
  }

  /** @throws {PayloadTooLargeError} */
  retainValue(value: Value, document?: StoredDocument): void {
    this.checkRoom();
    const tally = new Tally();
    tally.addValue(value);
    this.retain(tally.memoryBytes, document);
  }

  /**
   * Counts a document that the result keeps whole: in a list, or above a field that waits.
   * @throws {PayloadTooLargeError} @throws {ServerBusyError}
   */
  readonly hold: Hold = (document) => {
    const bytes = knownBytesOf(document.state);
    if (bytes === 0) return;
    this.checkRoom();
    this.#documents ??= documentRoom('a result', shorterPages, (error) => this.#refuse(error));
    this.#documents(document);
    const state = storedState(document.state);
    if (shared.documents.has(state)) return;
    shared.documents.add(state);
    this.#documentBytes += bytes;
    this.retain(bytes);
  };

  /** A `find` that runs alone has its own room, as a resolver may go through a collection and let each page go. */
  roomForFind(): Hold {
    return this.#finds?.hold ?? documentRoom('a find', shorterPages);
  }

  /** Runs a `find` that others may overlap. They share their room. */
  async amongFinds<Result>(find: () => Result | Promise<Result>): Promise<Result> {
    this.#finds ??= { hold: documentRoom('the finds that are under way', shorterPages), count: 0 };
    const finds = this.#finds;
    finds.count += 1;
    try {
      return await find();
    } finally {
      finds.count -= 1;
      if (finds.count === 0) this.#finds = undefined;
    }
  }

  /** Counts a write before it is made. @throws {PayloadTooLargeError} @throws {ServerBusyError} */
  retainWritten(bytes: number): void {
    this.#writtenBytes += bytes;
    if (this.#sharesWrites) shared.writtenBytes += bytes;
    if (this.#writtenBytes > mostWrittenBytes) {
      const remedy =
        'write fewer fields, members and words at once, or give the server a larger heap with NODE_OPTIONS=--max-old-space-size=MEGABYTES';
      throw new PayloadTooLargeError('what this operation writes, in memory,', undefined, mostWrittenBytes, remedy);
    }
    if (
      !this.#sharesWrites ||
      shared.writtenBytes <= mostWrittenBytes ||
      this.#writtenBytes <= operationLimits.smallWrittenBytes
    )
      return;
    // The other operations may run before this one has ended, and must not be refused too.
    shared.writtenBytes -= this.#writtenBytes;
    this.#writtenBytes = 0;
    throw new ServerBusyError();
  }

  /** Counts the writes together with those of other operations, until the result is disposed. */
  share(): Disposable {
    this.#sharesWrites = true;
    shared.writtenBytes += this.#writtenBytes;
    return {
      [Symbol.dispose]: () => {
        if (this.#sharesWrites) shared.writtenBytes -= this.#writtenBytes;
        this.#sharesWrites = false;
      },
    };
  }

  /** Counts the documents that a set of references names, before they are read. @throws {PayloadTooLargeError} */
  retainBehindSet(documents: number): void {
    this.checkRoom();
    this.#behindSets += documents;
    if (this.#behindSets <= operationLimits.documentsBehindSets) return;
    const [what, remedy] = [
      'what the result shows behind sets',
      'ask for their ids, for shorter pages, or for fewer levels',
    ];
    this.#refuse(new PayloadTooLargeError(what, undefined, operationLimits.documentsBehindSets, remedy, 'documents'));
  }
}
