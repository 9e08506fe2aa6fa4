/**
 * Turns the writes of a spoke into transactions for the hub's log. They keep their origins and numbers, so the log
 * skips a write that is sent again.
 */

import { MalformedBytesError, PayloadTooLargeError } from '../../../common/errors.ts';
import { documentLimits } from '../../../common/limits/documents.ts';
import { logLimits } from '../../../common/limits/log.ts';
import { decodeDelta } from '../../codec/delta-codec.ts';
import { millisecondsOf, timeAt } from '../../crdt/clock.ts';
import type { Delta, DocumentOperations, DotName } from '../../crdt/delta.ts';
import { applyOperations, documentExists } from '../../crdt/document.ts';
import type { Writer } from '../../crdt/version.ts';
import type { Steps } from '../../environment/turns.ts';
import { cascadeId, cascadesCollection } from '../../hub-records/pending-cascades.ts';
import { isOrigin } from '../../log/ids.ts';
import { contextAfter, spokeOf } from '../../names/spoke-names.ts';
import type { HubCollections } from '../../sites.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import { SizeCheck } from '../../transactions/size-check.ts';
import type { PushedRecord } from '../attachments.ts';
import { barring, departuresOf, type Transition } from '../departures.ts';
import type { Message } from '../messages.ts';
import { assigning } from '../records.ts';
import { withoutOrder } from '../requests/client-writes.ts';
import { SeenElsewhere } from '../requests/seen-elsewhere.ts';
import type { SpokeAttachments } from './attachments.ts';
import { withoutLateWrites } from './erased.ts';
import { IntakeDrafts } from './intake-drafts.ts';
import { IntakeRequests } from './intake-requests.ts';
import { rewritten, type SpokeWrite } from './moved-writes.ts';
import { droppedCreations, refusal } from './refusals.ts';
import type { Scope } from './scope.ts';
import { SpokeUndos } from './spoke-undos.ts';
import { WriteRights } from './write-rights.ts';

export interface Intake {
  readonly prefix: Prefix;
  readonly spoke: string;
  readonly scope: Scope;
  readonly attachments: SpokeAttachments;
  readonly collections: HubCollections | undefined;
  readonly now: number;
}

const refusedBefore = 'the hub had refused it before its log went back';
const keyIsTaken =
  'a different request has used its idempotency key at another site: give each request a key of its own';

type Written = DocumentOperations & Transition;

/** Leaves out those that the log has. @throws {MalformedBytesError} @throws {UnknownFormatError} */
export function* judged(intake: Intake, push: Message<'push'>): Steps<readonly Delta[]> {
  const judge = new Judge(intake, push.records);
  const refused = new Set(push.refused);
  const deltas: Delta[] = [];
  for (const [index, bytes] of push.deltas.entries()) {
    const delta = cleaned(decodeDelta(bytes), intake);
    if (delta.number > (intake.prefix.origins.get(delta.origin) ?? 0))
      deltas.push(yield* judge.verdictOn(delta, refused.has(index)));
  }
  return deltas;
}

/** Keeps only what a spoke may say. */
function cleaned(delta: Delta, { spoke, now }: Intake): Delta {
  const { origin, number, operations, idempotency, author, subject, observed, undoes, asAdmin } = delta;
  if (!isOrigin(origin) || spokeOf(origin) !== spoke || delta.refresh || operations.length === 0)
    throw new MalformedBytesError(`the spoke ${spoke} sent what is no write of its own`);
  // A time in the future is replaced. Idempotency keys and removals expire by the newest time in the log, so one wrong
  // clock would make the hub forget them early.
  const time = millisecondsOf(delta.time) > now + logLimits.clockDriftMilliseconds ? timeAt(now) : delta.time;
  const earlier = delta.earlier && { ...delta.earlier, time: Math.min(delta.earlier.time, time) };
  const context = contextAfter(delta.context.numberBefore);
  const signed = { author, subject, undoes, asAdmin };
  return { origin, number, context, time, operations, idempotency, earlier, observed, ...signed };
}

/** Serves the writes of one message. */
class Judge {
  readonly #intake: Intake;
  readonly #records: ReadonlyMap<string, PushedRecord>;
  readonly #drafts: IntakeDrafts;
  readonly #rights: WriteRights;
  readonly #undos: SpokeUndos;
  readonly #requests: IntakeRequests;

  constructor(intake: Intake, records: readonly PushedRecord[]) {
    const { prefix, spoke, scope } = intake;
    this.#intake = intake;
    this.#records = new Map(records.map((record) => [record.id, record]));
    this.#drafts = new IntakeDrafts(prefix);
    this.#undos = new SpokeUndos(prefix, this.#drafts, intake.collections);
    this.#requests = new IntakeRequests(intake, this.#drafts);
    const logs = [...prefix.closedLogs, prefix.head].map(({ log }) => log);
    this.#rights = new WriteRights(spoke, scope, this.#drafts, logs, intake.collections);
  }

  /** @returns the transaction that the log gets under the write's number */
  *verdictOn(sent: Delta, wasRefused: boolean): Steps<Delta> {
    const { spoke, prefix } = this.#intake;
    const { delta: plain, ordered } = withoutOrder(sent, spoke);
    const { delta, doubtful } = yield* withoutLateWrites(prefix, plain);
    const wasSeen = SeenElsewhere.ofDelta(delta, spoke)?.testAt(prefix);
    const write = { spoke, delta, ordered, wasSeen, writer: this.#drafts.writerOf(delta) };
    return extended(yield* this.#verdictOnRest(write, wasRefused), droppedCreations(this.#intake, delta, doubtful));
  }

  *#verdictOnRest(write: SpokeWrite, wasRefused: boolean): Steps<Delta> {
    const { delta, writer } = write;
    const first = this.#requests.firstRunOf(delta);
    if (first && first.fingerprint === delta.idempotency?.fingerprint)
      return yield* this.#secondRun(write, first, wasRefused);
    const refused = (reason: string) => this.#refusal(delta, reason, writer);
    if (wasRefused) return yield* refused(refusedBefore);
    if (first) return yield* refused(keyIsTaken);
    if (delta.operations.length > documentLimits.transactionDocuments)
      return yield* refused('it writes to too many documents');
    const files = yield* this.#intake.attachments.additionsTo(delta, this.#records);
    if (typeof files === 'string') return yield* refused(files);
    const edits = yield* this.#withEdits(yield* this.#undos.narrowed(delta, writer));
    const taken = yield* rewritten(this.#drafts, { ...write, delta: edits }, (moved) => moved.operations());
    const written = yield* this.#merged(taken, writer);
    if (typeof written === 'string') return yield* refused(written);
    const ofRequest = this.#drafted(yield* this.#requests.notesOfFirstRun(write, written), writer);
    for (const document of written) this.#drafts.keep(document, document);
    return extended(taken, [...files, ...ofRequest, ...(yield* this.#notesOf(written, writer, delta))]);
  }

  /**
   * The request has taken effect at another site, so this write adds nothing (S60). It loses its key, which the log may
   * have forgotten. It leaves no record of a refusal either, or an operator would write it a second time.
   */
  *#secondRun(write: SpokeWrite, first: DotName, wasRefused: boolean): Steps<Delta> {
    const { delta, writer } = write;
    const { origin, number, context, time, author, subject, earlier = { time, client: undefined } } = delta;
    const empty = { origin, number, context, time, author, subject, earlier, operations: [] };
    if (wasRefused || delta.operations.length > documentLimits.transactionDocuments) return empty;
    const { operations } = yield* rewritten(this.#drafts, write, (moved) => moved.operationsAfter(first));
    const notes = this.#drafted(yield* this.#requests.notesOfSecondRun(delta, first), writer);
    const written = yield* this.#merged({ ...empty, operations }, writer);
    if (typeof written === 'string') return extended(empty, notes);
    for (const document of written) this.#drafts.keep(document, document);
    return extended(empty, [...operations, ...notes, ...(yield* this.#notesOf(written, writer, empty))]);
  }

  /** @see WriteRights.asEdit */
  *#withEdits(delta: Delta): Steps<Delta> {
    const { prefix, spoke } = this.#intake;
    const hasSeenLost = [...(delta.observed ?? [])].some(
      ([origin, number]) => spokeOf(origin) !== spoke && number > (prefix.origins.get(origin) ?? 0),
    );
    const operations: DocumentOperations[] = [];
    for (const touched of delta.operations) {
      yield;
      const edit = this.#rights.asEdit(touched, hasSeenLost);
      if (edit === touched || edit.operations.length > 0) operations.push(edit);
    }
    return { ...delta, operations };
  }

  /** @returns the documents as the write leaves them, or the reason to refuse it */
  *#merged({ operations }: Delta, writer: Writer): Steps<readonly Written[] | string> {
    const sizes = new SizeCheck();
    const written: Written[] = [];
    for (const touched of operations) {
      yield;
      const { collection, id } = touched;
      if (!this.#intake.scope.get(collection)?.mayWrite)
        return `the spoke may not write to the collection ${JSON.stringify(collection)}`;
      if (id === '' || Buffer.byteLength(id) > documentLimits.idBytes)
        return 'a document has an id that no write can give it';
      const document = { ...touched, ...this.#drafts.transitionBy(touched, writer) };
      const reason = this.#rights.reasonToRefuse(touched, document);
      if (reason !== undefined) return reason;
      try {
        sizes.addMerged(collection, id, document, () => applyOperations(undefined, touched.operations, writer));
      } catch (error) {
        if (error instanceof PayloadTooLargeError) return error.message;
        throw error;
      }
      written.push(document);
    }
    return written;
  }

  /**
   * The hub's notes on a write: the values by which its documents were in a scope, and the removals whose `onRemove`
   * the hub must complete.
   */
  *#notesOf(written: readonly Written[], writer: Writer, delta: Delta): Steps<readonly DocumentOperations[]> {
    const { collections, prefix, now } = this.#intake;
    if (collections === undefined) return [];
    const departures = yield* departuresOf(
      collections,
      prefix.documents.implied,
      this.#drafts,
      written,
      (document) => document,
      now,
    );
    const notes = [...this.#drafted(departures, writer)];
    if (delta.undoes !== undefined) {
      const mayHaveCascaded = written.some(({ collection }) => collections.withDependents.has(collection));
      notes.push(...this.#undos.notesOf(delta.undoes, mayHaveCascaded));
      // The undo of a creation starts no cascade.
      if (!(yield* this.#undos.isRedo(delta))) return notes;
    }
    const cascades = written
      .filter(({ collection, former }) => collections.withDependents.has(collection) && documentExists(former))
      .filter(({ operations }) => operations.some(({ kind, path }) => kind === 'remove' && path.length === 0))
      .map(({ collection, id }) => ({
        collection: cascadesCollection,
        id: cascadeId({ collection, id }),
        operations: assigning(Object.entries({ collection, id, time: writer.time })),
      }));
    return [...notes, ...cascades];
  }

  /**
   * The transaction that takes the place of a refused write (S7). A refused creation also bars the spoke from editing
   * that id.
   */
  *#refusal(delta: Delta, reason: string, writer: Writer): Steps<Delta> {
    const { spoke, now, attachments } = this.#intake;
    const rights = yield* attachments.rightsIn(delta, this.#records);
    const created = delta.operations
      .slice(0, documentLimits.transactionDocuments)
      .filter((touched) => this.#rights.isCreation(touched));
    const bars = created.map((document) => barring(document, spoke, now));
    return extended(refusal(this.#intake, delta, reason, rights), this.#drafted(bars, writer));
  }

  #drafted(notes: readonly DocumentOperations[], writer: Writer): readonly DocumentOperations[] {
    for (const note of notes) this.#drafts.keep(note, this.#drafts.transitionBy(note, writer));
    return notes;
  }
}

const extended = (delta: Delta, more: readonly DocumentOperations[]): Delta =>
  more.length === 0 ? delta : { ...delta, operations: [...delta.operations, ...more] };
