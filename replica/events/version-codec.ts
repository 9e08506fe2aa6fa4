/** The version of a document, as text and keys. docs/internals/history.md, section "Records". */
import { encodeDocument } from '../codec/document-codec.ts';
import { namedAttachments } from '../crdt/attachments.ts';
import { millisecondsOf } from '../crdt/clock.ts';
import type { Delta } from '../crdt/delta.ts';
import { eventIdOf, idDigits } from '../event-id.ts';
import { sortStrings } from '../values/value.ts';
import type { DocumentVersion } from '../versions.ts';
import { fromText, readFlag, readOneOf, readOptional, toText, writeOptional } from './binary-text.ts';
import { type AppliedChange, kindOf, kinds } from './event-codec.ts';
import { versionKeys } from './version-index.ts';

export interface StoredVersion extends Omit<DocumentVersion, 'number' | 'before' | 'after'> {
  /** How many versions its transaction has. */
  readonly documents: number;
  readonly isErased: boolean;
  /** H2. The encoded document before the change; empty if there was none. */
  readonly former: Uint8Array;
}

export interface EncodedVersion {
  readonly text: string;
  /** Distinct and ascending. */
  readonly keys: readonly string[];
}

const writeKinds = ['assign', 'makeMap', 'makeCounter', 'increment', 'remove'] as const;
const nothing = new Uint8Array();

export function encodeVersions(delta: Delta, changes: readonly AppliedChange[]): readonly EncodedVersion[] {
  const { author, subject, undoes } = delta;
  const transaction = eventIdOf(delta);
  return changes.map((change, index) => {
    const { collection, id, before, isErased } = change;
    const kind = kindOf(change);
    const keys = attachmentsTakenBy(change).map(versionKeys.attachment);
    keys.push(versionKeys.collection(collection, kind), versionKeys.document(change));
    if (isErased) keys.push(versionKeys.erasure(change));
    if (index === 0) keys.push(versionKeys.transaction(transaction));
    if (index === 0 && undoes !== undefined) keys.push(versionKeys.undo(undoes));
    const text = encodeVersion({
      transaction,
      documents: changes.length,
      time: millisecondsOf(delta.time),
      writtenAt: millisecondsOf(delta.earlier?.time ?? delta.time),
      author,
      subject,
      undoes,
      isFromHub: delta.refresh !== undefined,
      isErased,
      collection,
      id,
      kind,
      writes: before ? change.operations : [],
      former: before ? encodeDocument(before) : nothing,
    });
    return { text, keys };
  });
}

const attachmentsTakenBy = ({ before, after }: AppliedChange): readonly string[] => {
  const taken = before ? namedAttachments(before, after) : [];
  return taken.length > 1 ? sortStrings([...new Set(taken)]) : taken;
};

/** H6. Keeps only what lets readers find the other versions of the transaction. */
export const erasedVersion = (version: StoredVersion, keys: readonly string[]): EncodedVersion => ({
  text: encodeVersion({
    ...version,
    ...{ isErased: true, author: undefined, subject: undefined, writes: [], former: nothing },
  }),
  keys: keys.filter((key) => !key.startsWith(versionKeys.attachment(''))),
});

const encodeVersion = (version: StoredVersion): string =>
  toText((writer) => {
    writer.hex(version.transaction);
    writer.varint(version.documents);
    writer.varint(version.time);
    writer.varint(version.writtenAt);
    writeOptional(writer, version.author);
    writeOptional(writer, version.subject);
    writeOptional(writer, version.undoes);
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
    writer.sized(version.former);
  });

/** @throws {MalformedBytesError} @throws {UnknownFormatError} */
export const decodeVersion = (text: string): StoredVersion =>
  fromText(text, 'a version', (reader) => ({
    transaction: reader.hex(idDigits / 2),
    documents: reader.varint(),
    time: reader.varint(),
    writtenAt: reader.varint(),
    author: readOptional(reader),
    subject: readOptional(reader),
    undoes: readOptional(reader),
    isFromHub: readFlag(reader),
    isErased: readFlag(reader),
    collection: reader.text(),
    id: reader.text(),
    kind: readOneOf(reader, kinds),
    writes: reader.list(2, () => ({
      kind: readOneOf(reader, writeKinds),
      path: reader.list(1, () => reader.string()),
    })),
    former: reader.sized(),
  }));
