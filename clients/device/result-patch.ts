/** Brings a result up to date by its changed documents, if no change has added, removed or moved a document. */
import type { Answered } from './engine-types.ts';
import { Execution, type Memory, type PlacedDocument } from './execution.ts';
import { type Ground, LocalReader } from './reader.ts';
import { type Changes, Reads } from './reads.ts';
import { sameJson } from './results.ts';

/** A complete answer of a query, with what it was made from. */
export interface Patchable {
  readonly answer: Answered;
  /** Those that lie within no other document. */
  readonly documents: readonly PlacedDocument[];
  readonly reads: Reads;
}

export interface PatchOptions {
  readonly changes: Changes;
  /** The round into which `Reads.survives` has taken the reads that these changes do not touch. */
  readonly round: number;
  readonly ground: Ground;
  readonly memory: Memory;
}

/** @returns undefined if the query must run again @throws {Paused} */
export function patchedResult(
  former: Patchable,
  { changes, round, ground, memory }: PatchOptions,
): Patchable | undefined {
  if (changes.rearranges(former.reads)) return undefined;
  const reader = new LocalReader(ground);
  reader.reads = new Reads(round);
  const execution = new Execution(reader, memory);
  const reads = former.reads.withoutParts(round);
  const documents: PlacedDocument[] = [];
  const changed: PlacedDocument[] = [];
  for (const placed of former.documents) {
    const { collection, id } = placed.typed.document;
    const isOutdated = changes.names(id) || (placed.reads ?? reads).round !== round;
    const present = isOutdated ? execution.again(placed, ground.version.rows(collection).get(id)) : placed;
    if (present === undefined) return undefined;
    documents.push(present);
    if (present.reads) reads.parts.push(present.reads);
    if (isOutdated && !sameJson(present.data, placed.data)) changed.push(present);
  }
  return { answer: changed.length > 0 ? withDocuments(former.answer, changed) : former.answer, documents, reads };
}

/** Copies each list and object on the way to a document once, and shares all others. */
function withDocuments({ result }: Answered, documents: readonly PlacedDocument[]): Answered {
  const data = { ...result.data };
  const copies = new Set<object>();
  for (const { path, data: shown } of documents) {
    let parent: object = data;
    for (const key of path.slice(0, -1)) {
      const child = Reflect.get(parent, key);
      if (!copies.has(child)) Reflect.set(parent, key, Array.isArray(child) ? [...child] : { ...child });
      parent = Reflect.get(parent, key);
      copies.add(parent);
    }
    Reflect.set(parent, path.at(-1) ?? '', shown);
  }
  return { kind: 'answered', result: { data } };
}
