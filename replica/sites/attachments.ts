/** S21. The records of attachments, as they travel with writes and documents. */
import type { DocumentOperations } from '../crdt/delta.ts';
import { documentValue } from '../crdt/document.ts';
import type { DocumentState } from '../crdt/document-node.ts';
import { attachmentsIn, type Value } from '../values/value.ts';
import type { Message } from './messages.ts';

export type PushedRecord = Message<'push'>['records'][number];

/** The attachments that a write puts into a document, whether or not they win. */
export const attachmentsPutIn = ({ operations }: DocumentOperations): readonly string[] =>
  operations.flatMap((operation) => (operation.kind === 'assign' ? [...attachmentsIn(operation.value)] : []));

/** Only what makes the attachment's id, its detected type, and the hub's receipt. */
export function pushedRecord(id: string, state: DocumentState): PushedRecord {
  const { sha256, size, filename, contentType, detectedType, metadata, receipt } = documentValue(state);
  const textOf = (value: Value | undefined) => (typeof value === 'string' ? value : undefined);
  return {
    ...{ id, sha256: textOf(sha256) ?? '', size: typeof size === 'number' ? size : 0, filename: textOf(filename) },
    ...{ contentType: textOf(contentType) ?? '', metadata: textOf(metadata) ?? '', receipt: textOf(receipt) },
    ...(typeof detectedType === 'string' && { detectedType }),
  };
}

export const fieldsOf = ({ id: _, ...fields }: PushedRecord): readonly (readonly [string, Value])[] =>
  Object.entries(fields).flatMap(([key, value]) => (value === undefined ? [] : [[key, value] as const]));
