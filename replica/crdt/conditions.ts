/**
 * Conditions: a transaction counts only if certain documents are as its writer read them (C1).
 *
 * Why the last writer is not enough: it may be the writer's own earlier transaction, and a peer's may have entered the
 * log just before that one. Then the document has an entry that the writer did not see, or lacks one that it saw.
 */
import type { SeenState, UnchangedCondition } from './delta.ts';
import { documentExists, stampsInNode } from './document.ts';
import type { DocumentState } from './document-node.ts';
import type { Writer } from './version.ts';

/** @returns undefined if the document does not exist */
export function seenState(state: DocumentState | undefined): SeenState | undefined {
  if (!documentExists(state)) return undefined;
  const { origin, number } = state.lastWriter;
  return { origin, number, entries: stampsInNode(state.root).length };
}

/**
 * Whether a document is still as the writer read it (C1).
 * @param state the document just before the transaction
 */
export function holds({ seen }: UnchangedCondition, state: DocumentState | undefined, writer: Writer): boolean {
  if (!documentExists(state)) return seen === undefined;
  if (seen?.number !== state.lastWriter.number || seen.origin !== state.lastWriter.origin) return false;
  let entries = 0;
  for (const stamp of stampsInNode(state.root)) {
    if (!writer.covers(stamp)) return false;
    entries += 1;
  }
  return entries === seen.entries;
}
