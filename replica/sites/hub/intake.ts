/** S6 to S8, S20. Turns the writes of a spoke into transactions for the hub's log. */
import { MalformedBytesError, PayloadTooLargeError } from '../../../common/errors.ts';
import { limits } from '../../../common/limits.ts';
import { decodeDelta } from '../../codec/delta-codec.ts';
import { millisecondsOf, timeAt } from '../../crdt/clock.ts';
import type { Delta, DocumentName } from '../../crdt/delta.ts';
import { applyOperations, documentExists } from '../../crdt/document.ts';
import type { DocumentState } from '../../crdt/document-node.ts';
import { DeltaWriter } from '../../crdt/writers.ts';
import type { Steps } from '../../environment/turns.ts';
import { isOrigin } from '../../log/ids.ts';
import { DocumentMap } from '../../state/prefix/document-map.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import { SizeCheck } from '../../transactions/size-check.ts';
import type { Message } from '../messages.ts';
import { contextAfter, spokeOf } from '../names.ts';
import type { SpokeAttachments } from './attachments.ts';
import { refusal } from './refusals.ts';
import type { Scope } from './scope.ts';

export interface Intake {
  readonly prefix: Prefix;
  readonly spoke: string;
  readonly scope: Scope;
  readonly attachments: SpokeAttachments;
  readonly now: number;
}

const refusedBefore = 'the hub had refused it before its log went back';
const keyIsTaken =
  'a different request has used its idempotency key at another site: give each request a key of its own';

interface WrittenDocument extends DocumentName {
  readonly state: DocumentState | undefined;
}

/** What the writes of a message leave to those after them. */
interface Earlier {
  readonly drafts: DocumentMap<WrittenDocument>;
  /** By idempotency key. */
  readonly fingerprints: Map<string, string>;
}

/** Leaves out those that the log has. @throws {MalformedBytesError} @throws {UnknownFormatError} */
export function* judged(intake: Intake, push: Message<'push'>): Steps<readonly Delta[]> {
  const { prefix, attachments } = intake;
  const earlier: Earlier = { drafts: new DocumentMap(), fingerprints: new Map() };
  const deltas: Delta[] = [];
  const records = new Map(push.records.map((record) => [record.id, record]));
  const refused = new Set(push.refused);
  for (const [index, bytes] of push.deltas.entries()) {
    const delta = cleaned(decodeDelta(bytes), intake);
    const { origin, number, context, time, idempotency } = delta;
    if (number <= (prefix.origins.get(origin) ?? 0)) continue;
    const counted = idempotency && fingerprintOf(idempotency.key, prefix, earlier);
    const isVoid = counted !== undefined && counted === idempotency?.fingerprint;
    const known = refused.has(index) ? refusedBefore : counted === undefined || isVoid ? undefined : keyIsTaken;
    const added = known ?? (yield* attachments.additionsTo(delta, records));
    const outcome =
      typeof added === 'string' ? added : ((yield* reasonToRefuse(intake, delta, earlier, isVoid)) ?? added);
    if (typeof outcome !== 'string')
      deltas.push(outcome.length === 0 ? delta : { ...delta, operations: [...delta.operations, ...outcome] });
    // S8. Its request has counted. An operator who found a record of it would write it a second time.
    else if (isVoid) deltas.push({ origin, number, context, time, operations: [] });
    else deltas.push(refusal(intake, delta, outcome));
  }
  return deltas;
}

/** S8. That of the request which counts for a key; undefined if the key is free. */
const fingerprintOf = (key: string, { idempotencyKeys }: Prefix, { fingerprints }: Earlier): string | undefined =>
  fingerprints.get(key) ?? idempotencyKeys.find(key)?.fingerprint;

/** Keeps only what a spoke may say. */
function cleaned(delta: Delta, { spoke, now }: Intake): Delta {
  const { origin, number, operations, idempotency, author, subject, observed } = delta;
  if (!isOrigin(origin) || spokeOf(origin) !== spoke || delta.refresh || operations.length === 0)
    throw new MalformedBytesError(`the spoke ${spoke} sent what is no write of its own`);
  // S20
  const time = millisecondsOf(delta.time) > now + limits.clockDriftMilliseconds ? timeAt(now) : delta.time;
  const earlier = delta.earlier && { ...delta.earlier, time: Math.min(delta.earlier.time, time) };
  const context = contextAfter(delta.context.numberBefore);
  return { origin, number, context, time, operations, idempotency, author, subject, earlier, observed };
}

/** @param earlier takes the effects of the transaction, unless it is refused or void */
function* reasonToRefuse(
  { prefix, scope }: Intake,
  delta: Delta,
  earlier: Earlier,
  isVoid: boolean,
): Steps<string | undefined> {
  if (delta.operations.length > limits.transactionDocuments) return 'it writes to too many documents';
  const writer = new DeltaWriter(delta, prefix.ancestry, undefined);
  const sizes = new SizeCheck();
  const written: WrittenDocument[] = [];
  const formerOf = ({ collection, id }: DocumentName) =>
    (earlier.drafts.get(collection, id) ?? { state: prefix.state(collection, id) }).state;
  for (const touched of delta.operations) {
    yield;
    const { collection, id, operations } = touched;
    const named = `document ${JSON.stringify(id)} of collection ${JSON.stringify(collection)}`;
    if (!scope.get(collection)?.mayWrite)
      return `the spoke may not write to the collection ${JSON.stringify(collection)}`;
    if (id === '' || Buffer.byteLength(id) > limits.idBytes) return 'a document has an id that no write can give it';
    const former = formerOf(touched);
    const state = applyOperations(former, operations, writer);
    const judge = documentExists(former) ? former : state;
    if (documentExists(judge) && !scope.has(touched, judge))
      return `${named} is outside the scope of the spoke${judge === former ? '' : ', or was removed at the hub'}`;
    try {
      sizes.add(collection, id, { operations, former, state });
    } catch (error) {
      if (error instanceof PayloadTooLargeError) return error.message;
      throw error;
    }
    written.push({ collection, id, state });
  }
  if (isVoid) return undefined;
  for (const document of written) earlier.drafts.set(document.collection, document.id, document);
  if (delta.idempotency) earlier.fingerprints.set(delta.idempotency.key, delta.idempotency.fingerprint);
  return undefined;
}
