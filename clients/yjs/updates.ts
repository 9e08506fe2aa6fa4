/** Yjs updates: as text, checked, merged, and compared with a document. */
import * as Y from 'yjs';

export function toBase64(bytes: Uint8Array): string {
  let binary = '';
  // A call takes only so many arguments.
  for (let at = 0; at < bytes.length; at += 8_192) binary += String.fromCharCode(...bytes.subarray(at, at + 8_192));
  return btoa(binary);
}

export function fromBase64(text: string): Uint8Array {
  const binary = atob(text);
  const bytes = new Uint8Array(binary.length);
  for (let at = 0; at < binary.length; at += 1) bytes[at] = binary.charCodeAt(at);
  return bytes;
}

/**
 * Yjs integrates an update while it reads it, and one that fails halfway leaves the document broken. So nothing is
 * applied that has not been read to its last byte.
 * @returns undefined unless the value is an update in base64
 */
export function updateIn(value: unknown): Uint8Array | undefined {
  if (typeof value !== 'string') return undefined;
  try {
    const update = fromBase64(value);
    return isWellFormed(update) ? update : undefined;
  } catch {
    return undefined;
  }
}

function isWellFormed(update: Uint8Array): boolean {
  let reader: { readonly pos: number } | undefined;
  class Decoder extends Y.UpdateDecoderV1 {
    constructor(...[rest]: ConstructorParameters<typeof Y.UpdateDecoderV1>) {
      super(rest);
      reader = rest;
    }
  }
  const { structs, ds } = Y.decodeUpdateV2(update, Decoder);
  const deletions = [...ds.clients.values()].flat();
  return reader?.pos === update.length && structs.every(isPossible) && deletions.every(({ len }) => len > 0);
}

/** Yjs waits for what an item needs of other clients, but takes for granted what it needs of its own. */
function isPossible(struct: Y.AbstractStruct): boolean {
  const { client, clock } = struct.id;
  const needed = struct instanceof Y.Item ? [struct.origin, struct.rightOrigin, struct.parent] : [];
  return struct.length > 0 && needed.every((id) => !(id instanceof Y.ID) || id.client !== client || id.clock < clock);
}

/** One update with the effect of all. In groups, as `mergeUpdates` sorts all its inputs at each step. */
export function merged(updates: readonly Uint8Array[]): Uint8Array {
  const group = 16;
  if (updates.length <= group) return Y.mergeUpdates([...updates]);
  const groups = Array.from({ length: Math.ceil(updates.length / group) }, (_, at) => at * group);
  return merged(groups.map((at) => Y.mergeUpdates(updates.slice(at, at + group))));
}

/** A new document with these updates. @param gc whether it drops deleted content */
function documentOf(updates: readonly Uint8Array[], gc: boolean): Y.Doc {
  const doc = new Y.Doc({ gc });
  doc.transact(() => {
    for (const update of updates) Y.applyUpdate(doc, update);
  });
  return doc;
}

/** Like `merged`, without deleted content. What still waits for a missing update is kept. */
export const collected = (updates: readonly Uint8Array[], gc: boolean): Uint8Array =>
  Y.encodeStateAsUpdate(documentOf(updates, gc));

/**
 * What a document has beyond these updates, without the deleted content that it keeps for undoing.
 * @returns undefined if that is nothing
 */
export function beyond(doc: Y.Doc, updates: readonly Uint8Array[]): Uint8Array | undefined {
  const known = documentOf(updates, doc.gc);
  if (Y.equalSnapshots(Y.snapshot(known), Y.snapshot(doc))) return undefined;
  return Y.encodeStateAsUpdate(documentOf([Y.encodeStateAsUpdate(doc)], doc.gc), Y.encodeStateVector(known));
}

export const isEmpty = (doc: Y.Doc): boolean => doc.store.clients.size === 0;

/**
 * The update that fills an empty document. Its client id is a hash of its content, so all who fill a text in the
 * same way make the same update, which counts once. A fixed id would give different contents the same ids, and Yjs
 * would never converge.
 * @returns undefined if `fill` writes nothing
 */
export function initialUpdate(fill: (doc: Y.Doc) => void): Uint8Array | undefined {
  const filledAs = (clientID: number) => {
    const doc = new Y.Doc();
    doc.clientID = clientID;
    fill(doc);
    return isEmpty(doc) ? undefined : Y.encodeStateAsUpdate(doc);
  };
  const content = filledAs(0);
  // FNV-1a
  return content && filledAs(content.reduce((hash, byte) => Math.imul(hash ^ byte, 0x01000193) >>> 0, 0x811c9dc5));
}

/** The characters that an update inserts, with a line break wherever the writer went to another place. */
export function typedIn(update: Uint8Array): string {
  const pieces: string[] = [];
  let last: Y.ID | null = null;
  for (const struct of Y.decodeUpdate(update).structs) {
    if (!(struct instanceof Y.Item && struct.content instanceof Y.ContentString)) continue;
    if (last !== null && !Y.compareIDs(struct.origin, last)) pieces.push('\n');
    pieces.push(struct.content.str);
    last = struct.lastId;
  }
  return pieces.join('');
}

export const deletedLength = (update: Uint8Array): number =>
  [...Y.decodeUpdate(update).ds.clients.values()].flat().reduce((sum, { len }) => sum + len, 0);

/** After a remote change, Yjs deletes marks of rich text that have no effect, in a transaction of its own. */
export function onlyTidiesFormats(transaction: Y.Transaction): boolean {
  const { origin, beforeState, afterState, deleteSet } = transaction;
  if (origin !== null || [...afterState].some(([client, clock]) => beforeState.get(client) !== clock)) return false;
  let isTidying = true;
  Y.iterateDeletedStructs(transaction, deleteSet, (struct) => {
    isTidying &&= struct instanceof Y.Item && struct.content instanceof Y.ContentFormat;
  });
  return isTidying;
}
