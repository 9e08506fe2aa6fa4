/**
 * The bytes that travel in a site and rest in its snapshots, as earlier versions wrote them. A codec that writes other bytes, or
 * does not read these, cuts a replica off from its site.
 */

import { describe, expect, it } from 'vitest';
import { decodeChunk, encodeChunk } from '../../../replica/codec/chunk-codec.ts';
import { decodeBatch, decodeDelta } from '../../../replica/codec/delta-codec.ts';
import { decodeDocument, encodeDocument } from '../../../replica/codec/document-codec.ts';
import { decodeKeyBlock } from '../../../replica/codec/idempotency-codec.ts';
import { decodeIndexRecord, encodeIndexRecord } from '../../../replica/codec/index-codec.ts';
import { conflictsOf, documentValue, stampsInNode, touchPosition } from '../../../replica/crdt/document.ts';
import type { DocumentState } from '../../../replica/crdt/document-node.ts';
import { withoutPlaces } from '../../../replica/crdt/restamp.ts';
import { decodeStoredChunk, encodeStoredChunk } from '../../../replica/log/chunk.ts';
import { decodeEntry, encodeEntry } from '../../../replica/log/entry.ts';
import { decodeManifest, encodeManifest } from '../../../replica/log/manifest.ts';
import { packMarks, unpackMarks } from '../../../replica/log/mark-block.ts';
import { decodeRun, encodeRun } from '../../../replica/log/run.ts';
import { decodeToken, encodeToken } from '../../../replica/names/causality-token.ts';
import * as link from '../../../replica/sites/messages.ts';
import { decodeHeartbeat, encodeHeartbeat } from '../../../replica/sync/heartbeat.ts';
import { decodeMessage, encodeMessage } from '../../../uploads/transfer/messages.ts';
import { encodeDelta } from '../encoders.ts';
import { backfillDelta } from './backfill-values.ts';
import { earlierDelta, earlierState, earlierVoidedState } from './earlier-values.ts';
import { golden } from './golden.ts';
import {
  factsOfSpoke,
  linkMessages,
  messagesWithMarks,
  pageWithDocument,
  spokeFacts,
  spokeRecords,
} from './link-values.ts';
import { checkedDelta } from './query-values.ts';
import { observingDelta, refreshDelta } from './sites-values.ts';
import {
  authoredDelta,
  conditionalDelta,
  deltas,
  entryIn,
  heartbeat,
  keyBlock,
  keyedChunk,
  keyedDelta,
  log,
  manifest,
  messages,
  newestIndexRecords,
  partToken,
  plainToken,
  spokeToken,
  state,
  storedChunk,
  voidedState,
} from './values.ts';

interface Format {
  /** Undefined for a format that is only read. */
  readonly write?: () => Uint8Array;
  readonly read: (bytes: Uint8Array) => unknown;
  readonly value: unknown;
}

const factsOf = (document: DocumentState) => ({
  value: documentValue(document),
  lastWriter: { ...document.lastWriter },
  position: touchPosition(document, log),
  conflicts: conflictsOf(document),
});
const facts = factsOf(state);
const cellsIn = ({ root }: DocumentState) => root.map?.get('likes')?.counter?.cells;
/** In the former format the last writer has no position of its own: it takes that of the newest entry. */
const formerFacts = { ...facts, lastWriter: { origin: 'y', number: 7 } };
const chunkFacts = (records: readonly { collection: string; id: string; state: DocumentState }[]) =>
  records.map(({ collection, id, state: document }) => ({ collection, id, ...factsOf(document) }));
const storedChunkFacts = (bytes: Uint8Array) => {
  const { records, ...rest } = decodeStoredChunk(bytes);
  return { ...rest, records: chunkFacts(records) };
};
const factsOfStored = { ...storedChunk, records: chunkFacts(storedChunk.records) };
const [first] = deltas;
const ofEntry = (format: number, delta = first) => {
  const entry = entryIn(format, delta);
  return {
    write: () => encodeEntry(entry),
    read: (bytes: Uint8Array) => {
      const { body, ...head } = decodeEntry(bytes);
      return { head, deltas: decodeBatch(head, body) };
    },
    value: { head: (({ body: _, ...head }) => head)(entry), deltas: [delta] },
  };
};

const earlierFacts = (document: DocumentState) => ({
  ...factsOf(document),
  cells: cellsIn(document),
  stamps: [document.lastStamp, ...stampsInNode(document.root)].map(({ time, client, isEarlier }) => [
    time,
    client,
    isEarlier,
  ]),
});
const ofEarlier = (document: DocumentState): Format => ({
  write: () => encodeDocument(document),
  read: (bytes) => earlierFacts(decodeDocument(bytes)),
  value: earlierFacts(document),
});

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

const formats: Readonly<Record<string, Format>> = {
  'delta 2, with every kind of value': { write: () => encodeDelta(first), read: decodeDelta, value: first },
  'delta 2, with a context that names others': {
    write: () => encodeDelta(deltas[1]),
    read: decodeDelta,
    value: deltas[1],
  },
  'entry 2 of batch 2': ofEntry(1),
  // No release wrote it: a batch 3 with an optional field that nobody knows.
  'entry 2 of batch 3': { read: ofEntry(2).read, value: ofEntry(1).value },
  'entry 2 of batch 3, with an idempotency key': ofEntry(2, keyedDelta),
  'delta 3, with an idempotency key and an author': {
    write: () => encodeDelta(authoredDelta),
    read: decodeDelta,
    value: authoredDelta,
  },
  'delta 3, with an idempotency key': { write: () => encodeDelta(keyedDelta), read: decodeDelta, value: keyedDelta },
  'delta 4, with conditions and a subject': {
    write: () => encodeDelta(conditionalDelta),
    read: decodeDelta,
    value: conditionalDelta,
  },
  'delta 4, made earlier': { write: () => encodeDelta(earlierDelta), read: decodeDelta, value: earlierDelta },
  'delta 4, with backfills': { write: () => encodeDelta(backfillDelta), read: decodeDelta, value: backfillDelta },
  'delta 4, with conditions on queries': {
    write: () => encodeDelta(checkedDelta),
    read: decodeDelta,
    value: checkedDelta,
  },
  'delta 4, of a spoke': { write: () => encodeDelta(observingDelta), read: decodeDelta, value: observingDelta },
  'delta 4, a refresh': { write: () => encodeDelta(refreshDelta), read: decodeDelta, value: refreshDelta },
  'entry 2 of batch 4': ofEntry(3, keyedDelta),
  'block of idempotency keys 1': { write: () => keyBlock, read: decodeKeyBlock, value: decodeKeyBlock(keyBlock) },
  ...Object.fromEntries(
    Object.entries(newestIndexRecords).map(([kind, record]): [string, Format] => [
      `record of an index 3, ${kind}`,
      { write: () => encodeIndexRecord(record), read: decodeIndexRecord, value: record },
    ]),
  ),
  'stored chunk 1, with idempotency keys': {
    write: () => encodeStoredChunk({ ...keyedChunk, end: 'NO_RANGE' }),
    read: (bytes) => ({
      ...decodeStoredChunk(bytes),
      keys: decodeStoredChunk(bytes).keys.map(({ bytes: block }) => hex(block)),
    }),
    value: { ...keyedChunk, end: 'NO_RANGE', keys: [hex(keyBlock)] },
  },
  'document 3': { write: () => encodeDocument(state), read: (bytes) => factsOf(decodeDocument(bytes)), value: facts },
  'document 4, with voids': {
    write: () => encodeDocument(voidedState),
    read: (bytes) => [factsOf(decodeDocument(bytes)), cellsIn(decodeDocument(bytes))],
    value: [factsOf(voidedState), cellsIn(voidedState)],
  },
  'document 5, with an earlier write': ofEarlier(earlierState),
  'document 6, with an earlier write and voids': ofEarlier(earlierVoidedState),
  'document 2': { read: (bytes) => factsOf(decodeDocument(bytes)), value: formerFacts },
  'chunk 2': {
    write: () => encodeChunk(storedChunk.records),
    read: (bytes) => chunkFacts(decodeChunk(bytes)),
    value: chunkFacts(storedChunk.records),
  },
  'chunk 3, with voids': {
    write: () => encodeChunk([{ collection: 'cars', id: 'vw', state: voidedState }]),
    read: (bytes) => chunkFacts(decodeChunk(bytes)),
    value: chunkFacts([{ collection: 'cars', id: 'vw', state: voidedState }]),
  },
  'chunk 4, with an earlier write': {
    write: () => encodeChunk([{ collection: 'cars', id: 'vw', state: earlierVoidedState }]),
    read: (bytes) => decodeChunk(bytes).map((record) => earlierFacts(record.state)),
    value: [earlierFacts(earlierVoidedState)],
  },
  'chunk 1': {
    read: (bytes) => chunkFacts(decodeChunk(bytes)),
    value: [{ collection: 'cars', id: 'vw', ...formerFacts }],
  },
  'stored chunk 1': {
    write: () => encodeStoredChunk({ ...storedChunk, end: 'NO_RANGE' }),
    read: storedChunkFacts,
    value: { ...factsOfStored, end: 'NO_RANGE' },
  },
  'stored chunk 1, with marks': {
    write: () => {
      const bytes = packMarks(Uint32Array.of(0xabcdef, 0xabcdef, 0x123456));
      return encodeStoredChunk({ ...keyedChunk, keys: [], marks: [{ number: 7, bytes }] });
    },
    read: (bytes) =>
      decodeStoredChunk(bytes).marks?.map((block) => [
        block.number,
        ...unpackMarks(Buffer.from(block.bytes)).slice(0, 4),
      ]),
    value: [[7, 0xabcdef, 0xabcdef, 0x123456, 0]],
  },
  'stored chunk 1, of a range': {
    write: () => encodeStoredChunk(storedChunk),
    read: storedChunkFacts,
    value: factsOfStored,
  },
  'manifest 1': { write: () => encodeManifest(manifest), read: decodeManifest, value: manifest },
  'run 1': { write: () => encodeRun([entryIn(1)]), read: decodeRun, value: [entryIn(1)] },
  'heartbeat 1': { write: () => encodeHeartbeat(heartbeat), read: decodeHeartbeat, value: heartbeat },
  'heartbeat 1, of a version that does not say what it reads': { read: decodeHeartbeat, value: heartbeat },
  'token 1': {
    write: () => Buffer.from(encodeToken(plainToken)),
    read: (bytes) => decodeToken(Buffer.from(bytes).toString(), 'after'),
    value: plainToken,
  },
  'token 1, of a spoke': {
    write: () => Buffer.from(encodeToken(spokeToken)),
    read: (bytes) => decodeToken(Buffer.from(bytes).toString(), 'after'),
    value: spokeToken,
  },
  'token 1, of a part of changes': {
    write: () => Buffer.from(encodeToken(partToken)),
    read: (bytes) => decodeToken(Buffer.from(bytes).toString(), 'after'),
    value: partToken,
  },
  ...Object.fromEntries(
    messages.map((message): [string, Format] => [
      `message about attachments 1, ${message.kind}${message.kind === 'chunk' ? ' with a checksum' : ''}`,
      { write: () => encodeMessage(message), read: decodeMessage, value: message },
    ]),
  ),
  ...Object.fromEntries(
    Object.values(linkMessages).map((message): [string, Format] => [
      `message of a link 1, ${message.kind}`,
      { write: () => link.encodeMessage(message), read: link.decodeMessage, value: message },
    ]),
  ),
  ...Object.fromEntries(
    messagesWithMarks.map((message): [string, Format] => [
      `message of a link 1, ${message.kind} with marks`,
      { write: () => link.encodeMessage(message), read: link.decodeMessage, value: message },
    ]),
  ),
  'message of a link 1, page with a document': {
    write: () => link.encodeMessage(pageWithDocument),
    read(bytes) {
      const page = link.decodeMessage(bytes);
      const listed = page.kind === 'page' ? page.documents[0]?.listed : undefined;
      return typeof listed === 'object' && [documentValue(listed), conflictsOf(listed), encodeDocument(listed)];
    },
    value: [facts.value, facts.conflicts, encodeDocument(withoutPlaces(state))],
  },
  'chunk 2, with the records of a spoke': {
    write: () => encodeChunk(spokeRecords()),
    read: (bytes) => factsOfSpoke(decodeChunk(bytes)),
    value: spokeFacts,
  },
};

describe('golden bytes', () => {
  it('exist for each format that is listed here, and for no other', () => {
    // Indexes of these formats are built again, which test/replica/lmdb/upgrades.test.ts shows.
    const names = Object.keys(golden.formats).filter((name) => !/^record of an index [12],/.test(name));
    expect(names.sort()).toEqual(Object.keys(formats).sort());
    expect(log).toHaveLength(32);
  });

  it.each(Object.entries(formats))('of %s are read', (name, { read, value }) => {
    expect(read(Buffer.from(golden.formats[name] ?? '', 'hex'))).toEqual(value);
  });

  it.each(Object.entries(formats).filter(([, { write }]) => write !== undefined))(
    'of %s are what is written',
    (name, { write }) => {
      expect(write && hex(write())).toBe(golden.formats[name]);
    },
  );
});
