/** One mutation operation as a transaction: requests that run now over a private view, and again at commit. */

import { type NotUniqueError, PayloadTooLargeError, TransactionConflictError } from '../common/errors.ts';
import { documentLimits } from '../common/limits/documents.ts';
import type { Checks } from './checks.ts';
import type { DocumentName, Intent } from './crdt/delta.ts';
import type { DocumentState } from './crdt/document-node.ts';
import type { Stamp } from './crdt/stamp.ts';
import type { Earlier, Time } from './crdt/version.ts';
import type { UpdateOperation, WriteStrategy } from './crdt/writes.ts';
import type { Timers } from './environment/timers.ts';
import type { Steps } from './environment/turns.ts';
import type { Token } from './names/causality-token.ts';
import type { Filter } from './query/filters/filter.ts';
import type { DocumentReader } from './query/indexes/document-reader.ts';
import type { SortedIndex } from './query/indexes/sorted-index.ts';
import type { StoredDocument } from './query/stored-document.ts';
import type { Path } from './values/keypath.ts';
import type { ValueObject } from './values/value.ts';
import type { ReplacedValue } from './values/value-digests.ts';

/** Whether definitions declare a counter at a path: a number written there becomes a counter if nothing is shown. */
export type CounterPaths = (path: Path) => boolean;

/**
 * Describes a backdated transaction: its client made the writes earlier, and had not seen all that the replica has
 * (W1).
 */
export interface EarlierWrite {
  /** What the client had seen. Undefined: all that was written up to `writtenAt`. */
  readonly basedOn: Token | undefined;
  /** The collections that `basedOn` speaks for; undefined for all. */
  readonly collections?: readonly string[] | undefined;
  /** Speaks for the other collections. Undefined: of those, the client had seen all up to `writtenAt`. */
  readonly lastContact?: Token | undefined;
  /** Whether the client was online when it wrote. `writtenAt` then speaks for the documents that it never loaded. */
  readonly wasInContact?: boolean | undefined;
  /** By collection, a space and id: the documents that the client had last seen under a token of their own. */
  readonly shown?: ReadonlyMap<string, Token> | undefined;
  /** The values that a device showed where the write replaces them. */
  readonly replaced?: ReplacedValues | undefined;
  /**
   * The further tokens and clients whose writes the user had seen, for the dependents of a removal. Undefined: all that
   * was written up to `writtenAt`.
   */
  readonly seen?: { readonly tokens: readonly Token[]; readonly clients: readonly string[] } | undefined;
  /** Whole milliseconds since 1970. Undefined, or in the future: now. */
  readonly writtenAt: number | undefined;
  /** 16 hex digits: a hash of the client and of its principal. Undefined: the write has no predecessors. */
  readonly client: string | undefined;
  /** Whether `client` stands for all devices of a subject. The write then covers none that has a later time. */
  readonly isDefaultClient: boolean;
  /** An integer that rises from each write of a named client to its next. No site's clock has a say in it. */
  readonly order?: number | undefined;
  /** At a hub or a spoke, the client's earlier writes may still be at another site. */
  readonly isAtLinkedSite?: boolean | undefined;
  /** Whether the replica lacks a version that the client had seen, and may still get it. Removals are refused then. */
  readonly isBaseToCome?: boolean | undefined;
  /** Learns of each document that a run looks up by its id, also of a missing one. */
  readonly onRead?: (collection: string, id: string) => void;
  /** Learns of each erased document whose values the write has. */
  readonly onErased?: (name: DocumentName) => void;
}

export interface ReplacedValues {
  /** By collection, a space and id. */
  readonly byRow: ReadonlyMap<string, readonly ReplacedValue[]>;
  /** The document without the fields that the user may not read; undefined if the user may not read it. */
  visiblePartOf(document: StoredDocument): StoredDocument | undefined;
}

/** What the client of an earlier write knew of a document. */
export interface SeenDocument {
  has(stamp: Stamp): boolean;
  /** Whether the client has written an entry, but had not got it back from the server. */
  isUnconfirmed(stamp: Stamp): boolean;
  /** Without such entries. Undefined if no history reaches back. */
  state(): DocumentState | undefined;
  /** Whether the client is known to have got an entry from the server. */
  hasReceived?(stamp: Stamp): boolean;
  /** Whether `migrate` has moved a value out of a top-level field, in any document of the collection. */
  isVacated?(key: string): boolean;
}

/**
 * Whether a client's token shows a document that another client has removed since.
 * - `possible`: the token lacks a removal, of which no history tells more.
 * - `unknown`: the site has forgotten the removals that followed the token.
 */
export type MissedRemoval = 'missed' | 'possible' | 'unknown' | 'none';

/** Answers for the client of an earlier write about documents and values that the transaction does not find. */
export interface MissedRemovals {
  /** Whether the document was erased before the client heard of that. */
  hasMissedErasure(name: DocumentName): boolean;
  /** Whether the document is erased, or will be with an owner. */
  isErased(name: DocumentName): boolean;
  /**
   * Reports a write to an erased document. Call it before the write is judged.
   * @see EarlierWrite.onErased
   */
  noteWrite(name: DocumentName, write: 'edit' | 'upsert'): void;
  missedRemovalOf(name: DocumentName, subject: string | undefined): MissedRemoval;
  /** The document as its last removal found it. Undefined if there was none, or if no history reaches back. */
  removedDocument(name: DocumentName): StoredDocument | undefined;
  /** Like `removedDocument`, but it may have only these top-level fields, which the replica remembers for longer. */
  removedFields(name: DocumentName, fields: readonly string[]): StoredDocument | undefined;
  seenOf(document: StoredDocument): SeenDocument;
  /** Whether a missing document may exist at a linked site, as this one knows of no removal. */
  mayBeElsewhere(name: DocumentName): boolean;
  /** Whether the client last saw the document under a token of another linked site. */
  wasShownElsewhere(name: DocumentName): boolean;
}

export interface RemoveOptions {
  /** R1. Whatever stays is a remnant, even if the client had not seen the creation of the document. */
  readonly endsCreation?: boolean;
  /** In a site with history, the removal of a missing document is written too, so that an undo finds it. */
  readonly evenIfMissing?: boolean;
}

/** S42. Fetches from another site what a run of a transaction lacks. */
export interface Errand {
  /** Whatever it throws refuses the transaction. */
  run(timers: Timers): Promise<void>;
  /** Called after `run`, when the commit has its outcome. */
  end(): void;
}

export interface Undoing {
  /** The transaction that is taken back. The completion of a removal has none (H35). */
  readonly undoes?: string;
  /** H24. The time and the client that the undo's writes are stamped with. */
  readonly earlier: Earlier;
  /** The error that the client gets if a restored value is taken. */
  explain?(error: NotUniqueError): Error;
}

/** Reads and writes the transaction's private view. Reads include its own writes. */
export interface DocumentWriter extends DocumentReader {
  /** The time of this run. Its writes get it, unless they were made earlier. */
  readonly time: Time;
  /** Whether the transaction was made earlier. */
  readonly isEarlier: boolean;
  /** Undefined for an ordinary transaction. */
  readonly sight?: MissedRemovals | undefined;
  /** Takes the reads of an app's own code, which must still be true at the transaction's place in the log. */
  readonly checks: Checks;
  /**
   * Makes ordinary writes, even in a backdated transaction (W4): they replace all current values, and get `time`.
   * Writes to system collections always do.
   */
  asOfNow<Result>(write: () => Result): Result;
  /**
   * The document as it would be if each write of this run had won all its conflicts (W4). Undefined if that is what
   * `get` returns, or if nothing would be left.
   */
  asIfWon(collection: string, id: string): StoredDocument | undefined;
  /** Whether a dependent of a removed document has a write at these paths that the client had not seen. */
  hasUnseen(collection: string, id: string, paths: readonly Path[]): boolean;
  /** Takes back the upserts, updates and removals that `write` has made if it throws. Its conditions stay. */
  atomically<Result>(write: () => Result): Result;
  /** Calls `check` after the last request, if this run is the one that is committed. Whatever it throws refuses it. */
  atCommit(check: () => void): void;
  /** Does `work` after the last request of this run, before the checks. It may write, and call `require`. */
  atEnd(work: () => Steps<void>): void;
  /** This run is not committed. If it passes all checks, the commit does the errand, and runs the requests again. */
  postpone(errand: Errand): void;
  /**
   * C1. The transaction counts only if the document, at the transaction's place in the log, is as this run finds it
   * without its own writes: absent, or unchanged. Otherwise the requests run again over the newer state, and what they
   * throw then reaches the caller. A replica that is cut off refuses the transaction.
   *
   * Call it before you read the document, with `stored`: such transactions then go to the log together.
   */
  require(collection: string, id: string): void;
  /**
   * Like `require`, and the document must be as a token shows it, apart from this run's own writes.
   * @throws {PreconditionFailedError} @throws {TokenUnreachableError}
   */
  requireUnchanged(collection: string, id: string, token: Token): void;
  /**
   * Whether this site may give a document its values at these paths, if the hub appoints no decider for them. A
   * spoke may in a shared collection only if its filter fixes one of them.
   */
  decides(document: StoredDocument, paths: readonly Path[]): boolean;
  /** Like `index`, as the log has it now: with evicted documents, and without writes that are not in the log. */
  loggedIndex(collection: string, path: Path): SortedIndex | undefined;
  /** The document with which an upsert merges. It is shown, or was evicted here. */
  stored(collection: string, id: string): StoredDocument | undefined;
  /**
   * @param defaults are written as default data if the document does not exist
   * @throws {TypeMismatchError} @throws {TransactionConflictError} this transaction has removed the document
   */
  upsert(
    collection: string,
    id: string,
    fields: ValueObject,
    strategy: WriteStrategy,
    isCounter: CounterPaths,
    defaults?: ValueObject,
  ): StoredDocument;
  /** @throws {DocumentNotFoundError} @throws {TypeMismatchError} */
  update(
    collection: string,
    id: string,
    operations: readonly UpdateOperation[],
    isCounter: CounterPaths,
  ): StoredDocument;
  /**
   * Removes a document. In a backdated transaction, the values that the client had not seen stay.
   * @returns false if the document does not exist
   * @throws {TransactionConflictError} this transaction has upserted it
   */
  remove(collection: string, id: string, options?: RemoveOptions): boolean;
  /** Merges an operation that another site has judged. The document need not exist. */
  redo(collection: string, id: string, intent: Intent): void;
  /**
   * Makes this run an undo, as of now. It may have no other writes.
   * @returns what to call after the undo's last write @throws {BadUserInputError}
   */
  beginUndo(undoing: Undoing): () => void;
  /** Like `redo`, for an undo: unique keys hold. @returns undefined if no document is left */
  restore(collection: string, id: string, intents: readonly Intent[]): StoredDocument | undefined;
  /** @see Delta.asAdmin */
  noteAdmin(): void;
  /** Whether this run has removed the document, whatever is left of it. */
  isRemoved(collection: string, id: string): boolean;
  /** Takes effect after commit, on this replica only. False if the document does not exist. */
  evict(collection: string, id: string): boolean;
}

/** A document that a transaction writes to, as it was before and as the transaction leaves it. */
export interface DocumentChange {
  readonly collection: string;
  readonly before: StoredDocument | undefined;
  readonly after: StoredDocument | undefined;
}

/**
 * Judges each change of a transaction just before the commit. Whatever it throws refuses the transaction.
 * @param reader shows all writes of the transaction
 */
export type CommitCheck = (
  change: DocumentChange,
  reader: DocumentReader & Pick<DocumentWriter, 'asIfWon' | 'isRemoved' | 'checks'>,
) => void;

/** The requests of a transaction. */
export type Requests = Pick<Transaction, 'requestInSteps' | 'requestMany' | 'checks' | 'verify' | 'refresh'>;

/** The possible results of a request, which are compared between its two runs. */
export type RequestResult = StoredDocument | readonly (StoredDocument | string)[];

/**
 * Must only read and write through the writer, as it runs again at commit.
 * @param newId generates a document id; returns the same ids in each run
 */
export type Request<Result extends RequestResult> = (writer: DocumentWriter, newId: () => string) => Result;

/** Like a request, in steps. */
export type RequestInSteps<Result extends RequestResult> = (
  writer: DocumentWriter,
  newId: () => string,
) => Steps<Result>;

/** A request about the documents that a filter selects. @param ids in their order */
export type RequestOfMany<Item, Writer = DocumentWriter> = (
  writer: Writer,
  ids: readonly string[],
) => Steps<readonly Item[]>;

/** The ids of at least all documents of a collection that differ between the two runs of a request. */
export type ChangedIds = (collection: string) => readonly string[];

/**
 * Reads the filter of a request about many documents; undefined for all documents. Called once in each run.
 * @param changedIds undefined in the first run
 */
export type FilterOfMany<Reader> = (reader: Reader, changedIds: ChangedIds | undefined) => Steps<Filter | undefined>;

export interface Transaction {
  /** Shows the staged state and the transaction's own writes. Selections of the response are read from it. */
  readonly reader: DocumentReader;
  /**
   * Runs a request over the private view, and keeps it for the run at commit, so it must have no effects except through
   * the writer. When the operation is executed once more after the commit, requests do not run: they return the results
   * recorded at commit, in the order of the calls.
   */
  requestInSteps<Result extends RequestResult>(run: RequestInSteps<Result>): Steps<Result>;
  /** Does a request of one step at once. */
  request<Result extends RequestResult>(run: Request<Result>): Result;
  /** Like `requestInSteps`, about the documents that match a filter. */
  requestMany<Item extends StoredDocument | string>(
    collection: string,
    filterIn: FilterOfMany<DocumentWriter>,
    run: RequestOfMany<Item>,
  ): Steps<readonly Item[]>;
  /** Those of the first run. Undefined if the requests have run already, at the commit. */
  readonly checks: Checks | undefined;
  /**
   * For reads by code that does not run again. Calls `verify` in each later run, at this place among the requests. What
   * it throws refuses the transaction.
   */
  verify(verify: (writer: DocumentWriter) => Steps<void>): void;
  /**
   * Moves a transaction that has no requests yet to the present version, with this replica's undecided writes. Its
   * first run then has the results that it will commit, even after its resolver has awaited something. Later runs show
   * the same `time` as the first, which that resolver may have read in a `createdAt`.
   */
  refresh(): void;
  /**
   * Call it if the first run has failed.
   * @returns whether it has seen undecided writes. The failure may then be as void as they are.
   * @throws {StoreUnavailableError} it has made checks at a replica that is cut off, and so may be out of date
   */
  isFailureInDoubt(): boolean;
  /**
   * Releases the version that is read. Must be called in the end, also after a commit; uncommitted writes are dropped.
   */
  close(): void;
}

/** @param documents so many that an operation writes to, at least @throws {PayloadTooLargeError} */
export function checkDocumentCount(documents: number): void {
  if (documents <= documentLimits.transactionDocuments) return;
  const remedy = 'write to fewer at once, in several operations, as `npx tideline update` does';
  const what = 'what this operation writes';
  throw new PayloadTooLargeError(what, undefined, documentLimits.transactionDocuments, remedy, 'documents');
}

export function removedAndUpserted(collection: string, id: string): TransactionConflictError {
  return new TransactionConflictError(
    `document ${JSON.stringify(id)} of ${JSON.stringify(collection)} is both removed and upserted in one operation: send two`,
    { isLasting: true },
  );
}
