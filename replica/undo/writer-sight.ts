/**
 * What the writer of a later version had seen. Few versions keep their causal context, so the entries that a write
 * has left or dropped decide next, and times decide last.
 */
import { millisecondsOf } from '../crdt/clock.ts';
import { nodeAt } from '../crdt/node.ts';
import { compareDots } from '../crdt/observed.ts';
import { isRestored } from '../crdt/originals.ts';
import type { Stamp } from '../crdt/stamp.ts';
import type { Writer } from '../crdt/version.ts';
import type { Write } from '../crdt/written-paths.ts';
import { spokeOf } from '../names/spoke-names.ts';
import type { StoredDocument } from '../query/stored-document.ts';
import type { DocumentVersion } from '../versions.ts';
import { isShownByToken } from './recorded-token.ts';
import { type MaybeNode, registerStamps } from './restoration.ts';
import { isOfClient } from './restored-stamps.ts';

const hasDot = (stamps: readonly Stamp[], dot: Stamp): boolean => stamps.some((one) => compareDots(one, dot) === 0);

/** Whoever edits a document has seen its creation. Default data counts as seen. */
export const isSeenByAll = (stamp: Stamp, root: MaybeNode): boolean =>
  stamp.isDefault || (!isRestored(stamp) && hasDot(root?.map?.presence ?? [], stamp));

/** Whether the stamp of a write proves that its writer had seen an entry: both are of one client or replica. */
export function follows(write: Stamp, entry: Stamp): boolean {
  if (isRestored(write)) return false;
  if (write.isEarlier) return write.client !== undefined && isOfClient(entry, write.client);
  return write.origin === entry.origin && write.number > entry.number;
}

/** Decodes the states of a version once, for any number of questions. */
export class WriterSight {
  readonly version: DocumentVersion;
  readonly document: StoredDocument | undefined;
  readonly before: MaybeNode;
  readonly after: MaybeNode;
  /** The dot of the version's transaction. Undefined if it removed the document. */
  readonly dot: Stamp | undefined;
  readonly #writer: Writer | undefined;

  constructor(version: DocumentVersion) {
    const state = version.stateAfter();
    this.version = version;
    this.#writer = version.sight()?.writer;
    this.document = version.documentOf(state);
    this.before = version.stateBefore()?.root;
    this.after = state?.root;
    this.dot = state?.lastStamp;
  }

  wrote(stamp: Stamp): boolean {
    return this.dot !== undefined && compareDots(stamp, this.dot) === 0;
  }

  /** Whether the writer had seen an entry that was gone when its write arrived. Undefined if none can tell. */
  hadSeen(stamp: Stamp): boolean | undefined {
    if (isSeenByAll(stamp, this.before)) return true;
    // S3. A spoke's write covers each entry that it has dropped there.
    if (this.#writer && !this.#writer.earlier && !isRestored(stamp)) return this.#writer.covers(stamp);
    if (this.#hasDroppedNothing) return false;
    const recorded = this.#recorded(stamp);
    if (recorded !== undefined) return recorded;
    const { writtenAt, time } = this.version;
    if (millisecondsOf(stamp.time) > writtenAt) return false;
    return this.dot && writtenAt === time && follows(this.dot, stamp) ? true : undefined;
  }

  /** Whether the writer may have lacked versions from before an earlier version. */
  wasBehind({ dot, version }: WriterSight): boolean {
    const isShown = this.#writer && dot && isShownByToken(this.#writer, dot);
    return isShown === undefined ? this.version.writtenAt < version.time : !isShown;
  }

  /** S3. An ordinary write of a spoke lacks its context only if it has dropped no entry there. */
  get #hasDroppedNothing(): boolean {
    const { isFromHub, undoes, time, writtenAt } = this.version;
    const isOrdinary = !isFromHub && undoes === undefined && writtenAt === time;
    return isOrdinary && !this.#writer && Boolean(this.dot && spokeOf(this.dot.origin));
  }

  /** Whether the writer made a write without knowing of an earlier version. */
  hadMissed(earlier: WriterSight, { kind, path }: Write): boolean {
    if (this.version.undoes !== undefined) return false;
    const found = kind === 'increment' ? [] : registerStamps(nodeAt(this.before, path));
    const left = registerStamps(nodeAt(this.after, path));
    const mistaken = found.find((stamp) => earlier.wrote(stamp));
    // H24. A write also drops a restored entry if it had seen only the original.
    if (mistaken && (hasDot(left, mistaken) || !isRestored(mistaken))) return hasDot(left, mistaken);
    const isOwn = ({ client }: Stamp) => client !== undefined && client === this.dot?.client;
    const dropped = found.filter((stamp) => stamp !== mistaken && !hasDot(left, stamp));
    if (dropped.some((stamp) => !stamp.isDefault && !isOwn(stamp))) return false;
    // A writer who knew that the map was gone would have made it again.
    const parent = kind === 'makeMap' ? path : path.slice(0, -1);
    const isBare = nodeAt(this.after, parent)?.map?.hasPresence === false;
    if (isBare && nodeAt(earlier.before, parent)?.map?.hasPresence) return true;
    const hasSeen = earlier.dot && this.#recorded(earlier.dot);
    if (hasSeen !== undefined) return !hasSeen;
    // A device knows its own writes before a server does.
    const { author, writtenAt, time } = earlier.version;
    return this.version.writtenAt < (author === this.version.author ? writtenAt : time);
  }

  /** Undefined unless the version has a causal context that can tell. */
  #recorded(stamp: Stamp): boolean | undefined {
    const writer = this.#writer;
    if (writer?.earlier === undefined) return writer && (writer.covers(stamp) || isShownByToken(writer, stamp));
    const { client } = writer.earlier;
    // W1. A client has seen its own former writes.
    return (client !== undefined && isOfClient(stamp, client)) || isShownByToken(writer, stamp);
  }
}
