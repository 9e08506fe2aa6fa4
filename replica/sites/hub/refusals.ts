/** S7. The records of refused writes, and how many of them a hub keeps for one spoke. */
import { siteLimits } from '../../../common/limits/linked-sites.ts';
import { millisecondsOf } from '../../crdt/clock.ts';
import type { Delta, DocumentName, DocumentOperations } from '../../crdt/delta.ts';
import { valueAt } from '../../crdt/document.ts';
import type { Steps } from '../../environment/turns.ts';
import type { AttachmentRight } from '../../hub-records/owed-attachments.ts';
import {
  partCharacters,
  partId,
  refusedPartsCollection,
  storedContent,
  storedRights,
} from '../../hub-records/refused-writes.ts';
import { refusalId } from '../../names/spoke-names.ts';
import { everything } from '../../query/filters/selection.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import { refusedCollection } from '../../values/collections.ts';
import type { Value } from '../../values/value.ts';
import { attachmentsPutIn } from '../attachments.ts';
import { matchesIn } from '../connection/site.ts';
import { assigning } from '../records.ts';

/** Of a reason or a subject, which repeat what the spoke sent. */
const longestText = 1_000;

type Refuser = Readonly<{ spoke: string; now: number }>;

/** The number of the transaction, with a record of its content in place of its operations. */
export function refusal(
  { spoke, now }: Refuser,
  delta: Delta,
  reason: string,
  rights: ReadonlyMap<string, AttachmentRight>,
): Delta {
  const { origin, number, context, time } = delta;
  const { writes, parts } = storedContent(delta);
  const said = { reason: reason.slice(0, longestText), subject: delta.subject?.slice(0, longestText) ?? null };
  const fields = {
    ...{ spoke, ...said, writtenAt: millisecondsOf(time), refusedAt: Math.floor(now), writes },
    ...(parts.length > 0 && { parts: parts.length, attachments: attachmentsIn(delta) }),
    ...(rights.size > 0 && { attachmentRights: storedRights(rights) }),
  };
  const id = refusalId(delta);
  const record = { collection: refusedCollection, id, operations: assigning(Object.entries(fields)) };
  const rest = parts.map((text, index) => ({
    collection: refusedPartsCollection,
    id: partId(id, index),
    operations: assigning([['text', text]]),
  }));
  return { origin, number, context, time, operations: [record, ...rest] };
}

/**
 * The record of creations that were dropped because of an erasure. It has no values, and an id of its own, as the
 * transaction's other documents may take effect.
 */
export function droppedCreations(
  refuser: Refuser,
  delta: Delta,
  documents: readonly DocumentName[],
): readonly DocumentOperations[] {
  if (documents.length === 0) return [];
  const names = documents.map(({ collection, id }) => `${collection} ${JSON.stringify(id)}`).join(', ');
  const reason = `the hub has dropped its writes to erased documents (${documents.length}), with their later edits and dependents. If they were meant for new documents, repeat them at the hub: ${names}`;
  const { operations } = refusal(refuser, { ...delta, subject: undefined, operations: [] }, reason, new Map());
  return operations.map((record) => ({ ...record, id: `${record.id}:erased` }));
}

/**
 * The record that tells the operator of writes that may repeat a request which the hub has forgotten. It has no values,
 * and stands for all such writes of one origin. Refusing them would block all sales of a long outage.
 */
export function doubtfulRequests(refuser: Refuser, delta: Delta, untilMilliseconds: number): DocumentOperations[] {
  const until = new Date(untilMilliseconds).toISOString();
  const reason = `the hub has taken writes that were made before ${until}, but no longer has the idempotency keys of that time. A mutation that a device sent to two sites may have counted twice: check the counters that this spoke changes`;
  const { operations } = refusal(refuser, { ...delta, subject: undefined, operations: [] }, reason, new Map());
  return operations.map((record) => ({ ...record, id: `${delta.origin}:0:keys` }));
}

const attachmentsIn = ({ operations }: Delta): string =>
  [...new Set(operations.flatMap(attachmentsPutIn))].join(' ').slice(0, partCharacters);

/** The characters of content for which a field of a record stands. */
function charactersOf(field: string | undefined, value: Value | undefined): number {
  if (field === 'parts') return Number(value ?? 0) * partCharacters;
  return field === 'writes' ? String(value).length : 0;
}

export class Refusals {
  readonly #prefix: Prefix;
  readonly #spoke: string;
  /** Undefined before the first refusal. It may be too high, as the operator dismisses some. */
  #kept: { count: number; characters: number } | undefined;

  constructor(prefix: Prefix, spoke: string) {
    this.#prefix = prefix;
    this.#spoke = spoke;
  }

  /** S22. @returns false if some of the transactions are refusals, and the hub has too many of the spoke's */
  *makeRoom(deltas: readonly Delta[]): Steps<boolean> {
    const refused = deltas
      .flatMap(({ operations }) => operations)
      .filter((one) => one.collection === refusedCollection);
    if (refused.length === 0) return true;
    if (this.#kept === undefined || this.#isFull) this.#kept = yield* this.#counted();
    if (this.#isFull) return false;
    this.#kept.count += refused.length;
    for (const operation of refused.flatMap(({ operations }) => operations))
      if (operation.kind === 'assign') this.#kept.characters += charactersOf(operation.path[0], operation.value);
    return true;
  }

  get #isFull(): boolean {
    const { count = 0, characters = 0 } = this.#kept ?? {};
    return count >= siteLimits.refusedWrites || characters >= siteLimits.refusedCharacters;
  }

  *#counted(): Steps<{ count: number; characters: number }> {
    const kept = { count: 0, characters: 0 };
    // Their ids begin with an origin, and a slash is the character after a dot.
    const range = { collection: refusedCollection, after: `${this.#spoke}.`, upTo: `${this.#spoke}/` };
    for (const documents of matchesIn(this.#prefix, range, everything)) {
      kept.count += documents.length;
      for (const { state } of documents)
        for (const field of ['writes', 'parts']) kept.characters += charactersOf(field, valueAt(state, [field]));
      yield;
    }
    return kept;
  }
}
