/** The version of a document, as text and keys. See docs/internals/formats.md, "System collections". */

import { historyLimits } from '../../common/limits/history.ts';
import { encodeDocument } from '../codec/document-codec.ts';
import { namedAttachments } from '../crdt/attachments.ts';
import { millisecondsOf } from '../crdt/clock.ts';
import type { Delta } from '../crdt/delta.ts';
import type { DocumentState } from '../crdt/document-node.ts';
import { sizeOfDocument } from '../crdt/memory.ts';
import { reverseDelta } from '../crdt/reverse-delta.ts';
import { eventIdOf, hashedId, idDigits, nameOf } from '../names/event-id.ts';
import { sortStrings } from '../values/value.ts';
import { completionAuthor, type DocumentVersion } from '../versions.ts';
import { fromText, readFlag, readOneOf, readOptional, toText, writeOptional } from './binary-text.ts';
import { type AppliedChange, isIdle, kindOf, kinds } from './event-codec.ts';
import { versionKeys } from './version-index.ts';
import { encodeSight } from './version-sight.ts';

export interface StoredVersion
  extends Omit<
    DocumentVersion,
    | 'number'
    | 'firstNumber'
    | 'before'
    | 'after'
    | 'stateBefore'
    | 'stateAfter'
    | 'documentOf'
    | 'sight'
    | 'isOutlived'
    | 'isIdle'
  > {
  /** Among the versions of its transaction. */
  readonly index: number;
  readonly isErased: boolean;
  /** The encoded document before the change; empty if there was none. */
  readonly former: Uint8Array;
  /** Whether `former` is only a reverse delta. */
  readonly isPart: boolean;
  readonly encodedSight: Uint8Array | undefined;
}

export interface EncodedVersion {
  readonly text: string;
  /** Distinct and ascending. */
  readonly keys: readonly string[];
}

const writeKinds = ['assign', 'makeMap', 'makeCounter', 'increment', 'remove'] as const;
const sightTag = 1;
const nothing = new Uint8Array();

export function encodeVersions(delta: Delta, changes: readonly AppliedChange[]): readonly EncodedVersion[] {
  const { author, subject, undoes } = delta;
  const transaction = eventIdOf(delta);
  return changes.map((change, index) => {
    const { collection, id, before, isErased } = change;
    const kind = isIdle(change) && change.operations.every(({ path }) => path.length > 0) ? 'updated' : kindOf(change);
    const keys = attachmentsTakenBy(change).map(versionKeys.attachment);
    if (!isIdle(change)) keys.push(versionKeys.collection(collection, kind));
    keys.push(versionKeys.document(change));
    if (isErased) keys.push(versionKeys.erasure(change));
    if (kind === 'removed' && !isIdle(change)) keys.push(versionKeys.removal(change));
    const sight = encodeSight(delta, change);
    if (sight) keys.push(versionKeys.sight(change));
    if (index === 0) keys.push(versionKeys.transaction(transaction));
    if (index === 0 && undoes !== undefined) keys.push(versionKeys.undo(undoes));
    if (undoes !== undefined) keys.push(versionKeys.undoIn(change));
    if (author === completionAuthor) keys.push(versionKeys.completion(change));
    if (undoes === undefined ? sight?.isOutlived : index === 0) keys.push(versionKeys.undoOrOutlived);
    const part = partToStore(delta, change);
    const text = encodeVersion({
      transaction,
      index,
      documents: changes.length,
      time: millisecondsOf(delta.time),
      // An undo is backdated only so that it loses conflicts.
      writtenAt: millisecondsOf((undoes ? undefined : delta.earlier?.time) ?? delta.time),
      author,
      subject,
      undoes,
      asAdmin: delta.asAdmin === true,
      isFromHub: delta.refresh !== undefined,
      isErased,
      collection,
      id,
      kind,
      writes: kind === 'created' ? [] : change.operations,
      isPart: part !== undefined,
      former: before ? encodeDocument(part ?? before) : nothing,
      encodedSight: sight?.bytes,
    });
    return { text, keys };
  });
}

/**
 * The reverse delta to store, or undefined for the whole document. Some versions of a large document are whole, to
 * bound the deltas that a read applies. A hash picks them, so all replicas pick the same, and no client can.
 */
function partToStore(delta: Delta, { before, after, operations }: AppliedChange): DocumentState | undefined {
  const { wholeTextBytes, wholeEvery } = historyLimits;
  if (!before || !after || delta.refresh || sizeOfDocument(before).textBytes <= wholeTextBytes) return undefined;
  const lot = Number.parseInt(hashedId(`${nameOf(delta)} ${delta.time}`).slice(0, 6), 16);
  return lot % wholeEvery === 0 ? undefined : reverseDelta(before, operations);
}

const attachmentsTakenBy = ({ before, after }: AppliedChange): readonly string[] => {
  const taken = before ? namedAttachments(before, after) : [];
  return taken.length > 1 ? sortStrings([...new Set(taken)]) : taken;
};

/** The version of an erased document. It keeps only what lets readers find the other versions of the transaction. */
export const erasedVersion = (version: StoredVersion, keys: readonly string[]): EncodedVersion => ({
  text: encodeVersion({
    ...version,
    ...{ isErased: true, author: undefined, subject: undefined, writes: [], isPart: false, former: nothing },
    encodedSight: undefined,
  }),
  keys: keys.filter((key) => !key.startsWith(versionKeys.attachment(''))),
});

const encodeVersion = (version: StoredVersion): string =>
  toText((writer) => {
    writer.hex(version.transaction);
    writer.varint(version.index);
    writer.varint(version.documents);
    writer.varint(version.time);
    writer.varint(version.writtenAt);
    writeOptional(writer, version.author);
    writeOptional(writer, version.subject);
    writeOptional(writer, version.undoes);
    writer.byte(Number(version.asAdmin));
    writer.byte(Number(version.isFromHub));
    writer.byte(Number(version.isErased));
    writer.text(version.collection);
    writer.text(version.id);
    writer.byte(kinds.indexOf(version.kind));
    writer.varint(version.writes.length);
    for (const { kind, path } of version.writes) {
      writer.byte(writeKinds.indexOf(kind));
      writer.varint(path.length);
      for (const key of path) writer.string(key);
    }
    writer.byte(Number(version.isPart));
    writer.sized(version.former);
    if (version.encodedSight === undefined) return;
    writer.byte(sightTag);
    writer.sized(version.encodedSight);
  });

/** @throws {MalformedBytesError} @throws {UnknownFormatError} */
export const decodeVersion = (text: string): StoredVersion =>
  fromText(text, 'a version', (reader) => ({
    transaction: reader.hex(idDigits / 2),
    index: reader.varint(),
    documents: reader.varint(),
    time: reader.varint(),
    writtenAt: reader.varint(),
    author: readOptional(reader),
    subject: readOptional(reader),
    undoes: readOptional(reader),
    asAdmin: readFlag(reader),
    isFromHub: readFlag(reader),
    isErased: readFlag(reader),
    collection: reader.text(),
    id: reader.text(),
    kind: readOneOf(reader, kinds),
    writes: reader.list(2, () => ({
      kind: readOneOf(reader, writeKinds),
      path: reader.list(1, () => reader.string()),
    })),
    isPart: readFlag(reader),
    former: reader.sized(),
    encodedSight: reader.skips(sightTag) ? reader.sized() : undefined,
  }));
