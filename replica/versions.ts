/** The history of documents, as a site with the option `history` keeps it. */
import type { DocumentName, WireOperation } from './crdt/delta.ts';
import type { DocumentNode, DocumentState } from './crdt/document-node.ts';
import type { Writer } from './crdt/version.ts';
import type { Write } from './crdt/written-paths.ts';
import type { EventChange, SinkSelection } from './events.ts';
import type { StoredDocument } from './query/stored-document.ts';
import type { Path } from './values/keypath.ts';
import { dayMilliseconds } from './values/time-zones.ts';

/** The history is a sink of this name, which definitions cannot give. */
export const historySink = '__history';

export const historySelection = ({
  days,
  bytes,
}: {
  readonly days: number;
  readonly bytes: number;
}): SinkSelection => ({
  ...{ name: historySink, collections: undefined, before: true, isPulled: true },
  ...{ keptMilliseconds: Math.ceil(days * dayMilliseconds), keptBytes: bytes },
});

/** H35. The author of the transactions that complete removals. Any other author is a hash. */
export const completionAuthor = '0000000000000001';

/**
 * An undo that has no value to restore logs an empty removal at this key, so that the history records it. No version or
 * event lists the key.
 */
export const emptyUndoKey = '__undo';

export type Removal = Extract<WireOperation, { kind: 'remove' }>;

/** H35. What a transaction had seen, and its removals in one document. Those of an undo are left out. */
export interface VersionSight {
  readonly writer: Writer;
  /** `replaced` has the dots that a client had seen, and that were gone when its removal arrived. */
  readonly removals: readonly (Removal & { readonly replaced?: Removal['observed'] })[];
}

/** What one transaction did to one document. */
export interface DocumentVersion extends DocumentName {
  /** Rises in the order of the log, and is the same at every replica of the site. */
  readonly number: number;
  /** The id of the transaction's events. A spoke's write has the same id at the hub. */
  readonly transaction: string;
  /** The number of the transaction's first version, and how many versions it has. */
  readonly firstNumber: number;
  readonly documents: number;
  /** When a server took the write, in milliseconds since 1970. */
  readonly time: number;
  /** When the client made the write: before `time` for an offline edit. */
  readonly writtenAt: number;
  /** A hash of the principal, as `Replica.commit` got it. */
  readonly author: string | undefined;
  readonly subject: string | undefined;
  /** The transaction that this version takes back. */
  readonly undoes: string | undefined;
  /** Own code wrote a part of the transaction without the rules of its author. */
  readonly asAdmin: boolean;
  /** A refresh brought the change to this spoke, so only the hub knows its transactions and authors. */
  readonly isFromHub: boolean;
  readonly kind: EventChange['kind'];
  /** The operations in their order, also those that lost. A creation has none: it wrote all of `after`. */
  readonly writes: readonly Write[];
  /** The document as the log had it just before the transaction, and just after. Each call decodes it. */
  before(): StoredDocument | undefined;
  after(): StoredDocument | undefined;
  /** D14. Their states without implied values: an undo restores only what was stored. */
  stateBefore(): DocumentState | undefined;
  stateAfter(): DocumentState | undefined;
  /** The document that readers get for such a state. */
  documentOf(state: DocumentState | undefined): StoredDocument | undefined;
  /** True for the removal of a document that was already gone. Only undos read such a version. */
  readonly isIdle: boolean;
  /** Whether one of its removals has left entries that the writer had not seen. */
  readonly isOutlived: boolean;
  /** Kept only for a removal that has not taken a whole document, and for a spoke's undo or overwrite. */
  sight(): VersionSight | undefined;
}

export interface HistoryStatus {
  readonly versions: number;
  readonly bytes: number;
  readonly keptMilliseconds: number;
  readonly keptBytes: number;
  /** The history lacks no write from this time on. */
  readonly completeSince: number;
}

/**
 * Has what the log has, so neither staged nor journaled transactions. An erased document has no versions.
 * Lists are lazy, cost what is taken from them, and may be read over several turns.
 * Each read may throw a StoreUnavailableError: the index is being built, or the replica has loaded another state.
 */
export interface Versions {
  /** Undefined if the site keeps no history. All lists are empty then. */
  status(): HistoryStatus | undefined;
  /** Newest first. @param below only versions with a lower number */
  ofDocument(document: DocumentName, below?: number): Iterable<DocumentVersion>;
  /** Like `ofDocument`, for the versions that have removed the document. */
  removalsOf(document: DocumentName, below?: number): Iterable<DocumentVersion>;
  /** Like `ofDocument`, for the versions that have a `sight`. */
  withSight(document: DocumentName, below?: number): Iterable<DocumentVersion>;
  /** Like `ofDocument`, for the versions that undos have made. */
  undosIn(document: DocumentName, below?: number): Iterable<DocumentVersion>;
  /** H35. Whether a later version of the same document is a completion. */
  hasCompletionAfter(version: DocumentVersion): boolean;
  /** Oldest first: the later versions of the same document that are completions. */
  completionsAfter(version: DocumentVersion): Iterable<DocumentVersion>;
  /** Oldest first: the versions of undos, and those with `isOutlived`. @param number not within an undo */
  undosAndOutlivedAfter(number: number): Iterable<DocumentVersion>;
  /** Newest first. */
  ofCollection(collection: string, kind?: DocumentVersion['kind'], below?: number): Iterable<DocumentVersion>;
  /** Oldest first: the later versions of the same document. */
  laterThan(version: DocumentVersion): Iterable<DocumentVersion>;
  /**
   * A document as it was just before a version or, if it did not exist then, as it was created next.
   * @returns `unknown` if the document was erased since
   */
  documentAt(document: DocumentName, number: number): StoredDocument | undefined | 'unknown';
  /** In the order of the transaction's documents. Undefined if the transaction is unknown, or partly dropped. */
  ofTransaction(transaction: string): Iterable<DocumentVersion> | undefined;
  /** The `firstNumber` of a transaction. Its time tells it from a request that has used its idempotency key again. */
  firstNumberOf(transaction: string, time: number): number | undefined;
  /** Newest first: the ids of the transactions that took a transaction back. */
  undosOf(transaction: string): Iterable<string>;
  /** Newest first: all versions whose `time` is at least this. */
  since(milliseconds: number, below?: number): Iterable<DocumentVersion>;
  /** Whether a version took the attachment out of a document, so that an undo would need it. */
  hasAttachment(id: string): boolean;
}

/** What an undo must know of a collection's definition to tell the server's writes from people's. */
export interface ServerWrites {
  /** Whether each write sets a keypath, so that its later value is nothing to report. */
  isStamp(path: Path): boolean;
  /** Whether the server gives a keypath its value, at the creation or at each write. */
  isSetByServer(path: Path): boolean;
  /** Whether the handler of a sink has made a later version. */
  isOfSink(version: DocumentVersion): boolean;
  /** The stored tree of a document, as today's `migrate` would leave it. */
  migrated(document: StoredDocument | undefined): DocumentNode | undefined;
}
