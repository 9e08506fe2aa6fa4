/**
 * Linked sites: one hub, and spokes that each hold a part of its documents, their scope. A spoke keeps its writes in a
 * backlog until the hub confirms them, and gets the hub's states as refreshes. Its cursor names the hub's state that it
 * has, and its end of the connection is the bridge. See docs/internals/invariants.md, "Linked sites".
 */

import type { DocumentName } from './crdt/delta.ts';
import type { Head } from './crdt/version.ts';
import type { Filter } from './query/filters/filter.ts';
import type { StoredDocument } from './query/stored-document.ts';
import type { Path } from './values/keypath.ts';
import type { Value } from './values/value.ts';
import type { DocumentVersion, ServerWrites } from './versions.ts';

/** An open connection between two sites. It delivers whole messages in order, until it ends. */
export interface SiteSocket {
  send(message: Uint8Array): void;
  close(): void;
}

/** The end of a connection inside a replica. */
export interface SiteConnection {
  /** Takes the next message of the other site. */
  receive(message: Uint8Array): void;
  /** Ends the connection, and closes its socket. Idempotent. */
  end(problem?: string): void;
  /** Settles with a line for the operator; undefined if nothing went wrong. Never rejects. */
  readonly ended: Promise<string | undefined>;
}

/** S1. One collection of a scope. */
export interface SharedCollection {
  readonly collection: string;
  /** Reads only the document's own fields. Undefined for all documents. */
  readonly filter: Filter | undefined;
  readonly mayWrite: boolean;
  /** With it, the hub stores no such collection, and derives the documents as it sends them. */
  readonly shadows?: Shadows;
}

/**
 * Shadows are reduced copies that a spoke gets in place of the documents of another collection which match a filter,
 * but are outside its scope.
 */
export interface Shadows {
  readonly collection: string;
  readonly filter: Filter;
  /** What shadows depend on besides their documents. If it changes, the spoke compares them all. */
  readonly basis?: string;
  /** Those of a document's shadow, which has its id. Without any, the document has no shadow. */
  fieldsOf(document: StoredDocument): readonly (readonly [string, Value])[];
}

/** S21. What a hub must know about the attachments of one spoke. */
export interface AttachmentChecks {
  /** Whether the fields of a record are valid, and make its id. */
  isRecord(document: StoredDocument): boolean;
  /** A text that the spoke can only have from the hub; undefined if the hub has no key for it. */
  receiptFor(attachment: string): string | undefined;
}

/** A spoke whose token the caller has verified. */
export interface Spoke {
  /** 1 to 32 of [A-Za-z0-9_-]. */
  readonly name: string;
  readonly scope: readonly SharedCollection[];
  /** Without them, it can use only the attachments that its scope has. */
  readonly attachments?: AttachmentChecks;
}

/** What a spoke has last told its hub of itself. Nothing checks that it is true. */
export interface SpokeReport {
  readonly state: Bridge['state'];
  /** Its transactions that the hub has not confirmed. */
  readonly backlog: number;
  /** The age of the oldest of them, or the time of a message there and back if that is longer. */
  readonly lagMilliseconds: number;
  /** By how much its clock is at least ahead of this one; negative if it is behind. */
  readonly clockAheadSeconds: number;
}

export interface SpokeStatus {
  readonly name: string;
  readonly connectedAtMilliseconds: number;
  /** False while it compares its documents with the hub's. */
  readonly isFollowing: boolean;
  /** The documents that wait to be sent to it. */
  readonly waitingDocuments: number;
  /** Undefined until it has answered a `probe`. */
  readonly report: SpokeReport | undefined;
}

/** The collections that any kind of spoke may write, whether or not such a spoke is connected. */
export interface HubCollections {
  /** By collection, the keypaths that the filters of scopes test. None is within another. */
  readonly testedPaths: ReadonlyMap<string, readonly Path[]>;
  /** S60. The same for all collections that any kind of spoke reads. A collection without a filter has no keypaths. */
  readonly sharedPaths: ReadonlyMap<string, readonly Path[]>;
  /** The collections whose removals have consequences for other documents. */
  readonly withDependents: ReadonlySet<string>;
  /** Tells which writes after a version came from the hub's sinks and migrations, and not from people. */
  serverWritesSince?(version: DocumentVersion): ServerWrites;
}

/** The replica as a part of a hub. */
export interface Spokes {
  /** Set it before the first write. Undefined at a site that is no hub. */
  collections?: HubCollections | undefined;
  /** @throws {BadUserInputError} the name is not one of a spoke */
  accept(spoke: Spoke, socket: SiteSocket): SiteConnection;
  /**
   * S21. Whether a document of the spoke's scope gives it the bytes of an attachment.
   * @param through is looked at first
   */
  mayFetch(spoke: Spoke, attachment: string, through: DocumentName): Promise<boolean>;
  /** Those that are connected to this replica. */
  readonly connected: readonly SpokeStatus[];
  /** Asks those for a new `report` whose last one is old. */
  probe(): void;
}

/** What every replica of a spoke knows from its log. */
export interface HubStatus {
  /** The name of this spoke. */
  readonly name: string;
  /** The collections of its scope. */
  readonly shared: readonly string[];
  /** The state of the hub that the spoke shows; undefined before the first refresh. */
  readonly cursor: Head | undefined;
  /** False before the first refresh, and while a large one is installed in parts. */
  readonly isWhole: boolean;
  /**
   * The last comparison (S10), and how many documents differed although neither site had written to them, which means a
   * fault.
   */
  readonly comparison: { readonly atMilliseconds: number; readonly differences: number } | undefined;
  /** From the oldest transaction on that the hub has not confirmed. */
  readonly backlog: { readonly transactions: number; readonly bytes: number };
}

export interface BridgeOptions {
  /** Whether documents that the site had before their collection was shared go to the hub. */
  readonly adopts?: boolean | undefined;
}

export interface Bridge extends SiteConnection {
  readonly state: 'CONNECTING' | 'PAUSED' | 'COMPARING' | 'FOLLOWING';
  /** True until the spoke shows what the hub has written before this connection. It may be `FOLLOWING` earlier. */
  readonly isCatchingUp?: boolean;
  /** As in `SpokeReport`, once the hub has told it; 0 until then. */
  readonly clockAheadSeconds: number;
  /** What waits for the operator although the connection lasts. */
  readonly problem?: string | undefined;
}

/** The replica as a part of a spoke. Its name must be one that `replicaNameAt` has made. */
export interface Hub {
  /** Undefined if the site was never linked. */
  readonly status: HubStatus | undefined;
  /** Whether the hub shares a collection with this site. */
  shares(collection: string): boolean;
  /** Undefined unless the hub shares only a part of the collection. */
  filterOf(collection: string): Filter | undefined;
  /** The age of the oldest transaction that the hub has not confirmed; 0 if there is none. */
  backlogAgeMilliseconds(): number;
  /** Syncs over a connection to the hub until that ends. */
  bridge(socket: SiteSocket, options?: BridgeOptions): Bridge;
  /** S15. Lets the link go on, although the hub has lost writes. It holds until the next refresh, or for an hour. */
  acceptLoss(): Promise<void>;
}
