/**
 * What the people of a schedule did and saw. Times are true milliseconds, whatever a machine's clock says.
 * Each write also creates a receipt with its number, which everybody may read. So the receipts in an answer tell
 * exactly which writes that answer includes.
 */

export type Receipts = ReadonlySet<number>;

/** A collection and an id: `charts/c1`. */
export type Name = string;
export const collectionOf = (document: Name): string => document.slice(0, document.indexOf('/'));
export const idOf = (document: Name): string => document.slice(document.indexOf('/') + 1);

/** `parent` has the name of the document whose removal also removes this document. */
export const registers = ['parent', 'role', 'title', 'body', 'diagnosis', 'fee', 'photo'] as const;
/** Each increment of `visits` is another power of two, so the counter reads as the set of its increments. */
export const fields = [...registers, 'tags', 'visits'] as const;
export type Field = (typeof fields)[number];
export const isRegister = (field: Field): boolean => field !== 'tags' && field !== 'visits';

export interface Change {
  readonly kind: 'set' | 'add' | 'discard' | 'clear' | 'remove' | 'erase';
  readonly document: Name;
  /** Undefined for a change of the whole document. */
  readonly field?: Field;
  readonly value?: string;
  /** Only the answer tells whether the write has reached this document, and the answer was lost. */
  readonly isInDoubt?: boolean;
}

/** A server was about to commit a write. Retries can cause several arrivals. */
export interface Arrival {
  /** When the write was made. */
  readonly askedAt?: number;
  readonly at: number;
  readonly receipts: Receipts;
  /** The server had committed this write before. */
  readonly isRepeated?: boolean;
}

export type Outcome = 'unknown' | 'accepted' | 'failed';

export interface Undo {
  readonly at: number;
  readonly isAtSpoke: boolean;
  outcome: Outcome;
  refusal?: string | undefined;
  acceptedAt?: number;
}

/** The last answer that a query of the app received. */
export interface View {
  readonly screen: Screen;
  /** False if the device may have received later versions of these rows, as after the user has left the page. */
  readonly isLatest: boolean;
}

/** What a user can have seen at one moment. It comes from the app's results, and never from scopes or tokens. */
export interface Sight {
  /** The first view is the home page. */
  readonly views: readonly [View, ...View[]];
  /** When the device's line last delivered anything. */
  readonly contactAt: number;
}

export interface Queued {
  /** At the call of the mutation, or when its form called `basedOn()`. */
  readonly before: Sight;
  /** When the mutation resolved. Results that arrived during the call may count as seen. */
  after: Sight | undefined;
  /** Set if the write has no `basedOn`, and its line was not cut at the call. The list grows during the schedule. */
  readonly lineResetTimes: readonly number[] | undefined;
}

export interface Write {
  readonly number: number;
  readonly user: string;
  readonly device: string | undefined;
  readonly isAtSpoke: boolean;
  readonly at: number;
  /** False if the device cannot know the true time of the write. */
  hasTrueTime: boolean;
  /** A `guarded` mutation updates its row only if it finds the row. */
  readonly form: 'upsert' | 'update' | 'guarded' | 'filter' | 'custom' | 'removal' | 'erasure' | 'invalid';
  changes: readonly Change[];
  /** Undefined if the write went straight to a server. */
  queued: Queued | undefined;
  /** Set if the device's storage failed during the call, and the result does not say that the device has queued it. */
  mayBeFromMemory?: boolean;
  readonly arrivals: Arrival[];
  outcome: Outcome;
  /** The code of the failure, or of the entry in `status.refused`. */
  refusal?: string;
  /** It stays `asked` if the tab ends before `cancel()` resolves. */
  cancellation?: 'asked' | 'done' | 'too late';
  /** The undo, then the undo of that undo, and so on. */
  readonly undos: Undo[];
  /** When the admin saw that this erasure had left the state `REMOVING`. */
  sweptAt?: number;
}

/** By field, the members or increments, or else the shown value and then the values of its conflict. */
export type Row = Readonly<Record<Field, readonly string[]>>;

/** One answer to a query. */
export interface Screen {
  readonly reader: string;
  readonly user: string;
  /** Set if a device answered, whose unsent writes show too. */
  readonly device: string | undefined;
  readonly at: number;
  /** When the request was made. Undefined for a watch. */
  readonly askedAt?: number;
  /** All lines work, and all jobs are done. */
  readonly isSettled: boolean;
  readonly receipts: Receipts;
  /** The writes that this reader has made or shown before. */
  readonly known: Receipts;
  readonly rows: ReadonlyMap<Name, Row>;
  /** Whether the query asks for the document. */
  readonly asksFor: (document: Name) => boolean;
  /** The documents with generated ids that custom mutations leave. Undefined if the query has none. */
  readonly slips: readonly { readonly _id: string; readonly number: number }[] | undefined;
}

/** One answer to `history`. */
export interface Versions {
  readonly screen: Screen;
  readonly document: Name;
  readonly rows: readonly Row[];
}

/** One answer with the leaflets of the first shelves. */
export interface Shelves {
  readonly reader: string;
  readonly at: number;
  readonly count: number;
  readonly editions: ReadonlySet<number>;
  readonly titles: ReadonlySet<string>;
}

/** The unique values and files that a storage has in the end. */
export interface Holding {
  readonly place: string;
  /** Undefined for a server. */
  readonly user: string | undefined;
  readonly values: ReadonlySet<string>;
}

/** A user's storage in the end, or an answer that a user has received. */
export interface Searched {
  readonly place: string;
  /** When the user asked for it. The time of a storage is the end. */
  readonly at: number;
  readonly text: string;
}

/** From a fault of a device's storage until all its tabs have called the healed storage ready. */
export interface Outage {
  readonly from: number;
  until: number;
}

export interface Restore {
  readonly at: number;
  /** What the site had before its backup began. */
  readonly kept: Receipts;
}

/** What `status.lost` of a device has in the end. */
export interface Loss {
  readonly device: string;
  readonly isAtSpoke: boolean;
  readonly documents: ReadonlySet<Name>;
  readonly values: ReadonlySet<string>;
}

export class Journal {
  readonly writes: Write[] = [];
  readonly screens: Screen[] = [];
  readonly versions: Versions[] = [];
  readonly holdings: Holding[] = [];
  readonly restores: Restore[] = [];
  readonly outagesByDevice = new Map<string, readonly Outage[]>();
  readonly losses: Loss[] = [];
  readonly shelves: Shelves[] = [];
  /** At each, the user gains or loses the role `billing`. */
  readonly roleChanges: { readonly user: string; readonly at: number }[] = [];
  /** The writes that a firewall does not let pass. */
  readonly blocked = new Set<number>();
  /** Until then, members read all drafts among the leaflets. */
  firstRuleChangeAt = Number.POSITIVE_INFINITY;
  /** `autoSync` stores the answer to `history`, and with it the former values of the document. */
  readonly keptHistories: { readonly user: string; readonly document: Name }[] = [];
  /** The device that has added each file. */
  readonly addersByFile = new Map<string, string>();
  /** Until then, each server had its site's whole log. */
  firstOutageAt = Number.POSITIVE_INFINITY;
  /** Until then, all readers of a document may have its `resetCode`. */
  fieldRemovedAt = Number.POSITIVE_INFINITY;
  readonly searched: Searched[] = [];
  /** The receipts that the sink has got. */
  readonly delivered = new Set<number>();
}

export interface Fault {
  /** The broken promise. A shorter story counts only if it breaks the same promise. */
  readonly kind: string;
  readonly text: string;
}
