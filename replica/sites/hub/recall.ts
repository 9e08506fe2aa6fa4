/**
 * Takes back from a spoke's copies what the hub has lost, if its operator has asked for that.
 *
 * The hub writes each lost entry again with its original time, so that it does not win over newer edits. It leaves out
 * the writes of other spokes, which send these themselves. It removes a document that the spoke lacks only in a
 * collection without a filter, because under a filter the document may just have left the scope.
 */
import { BadUserInputError, LogUnavailableError } from '../../../common/errors.ts';
import { documentLimits } from '../../../common/limits/documents.ts';
import { siteLimits } from '../../../common/limits/linked-sites.ts';
import { millisecondsOf } from '../../crdt/clock.ts';
import type { Delta, DocumentName, Numbers, WireOperation } from '../../crdt/delta.ts';
import { documentExists, updatedAt } from '../../crdt/document.ts';
import type { DocumentState } from '../../crdt/document-node.ts';
import { compareDots, naming } from '../../crdt/observed.ts';
import { isRemnant } from '../../crdt/unsettled.ts';
import type { Origin, Time } from '../../crdt/version.ts';
import type { Steps } from '../../environment/turns.ts';
import { sha1 } from '../../log/sealed.ts';
import { contextAfter, spokeOf } from '../../names/spoke-names.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import { isMissedIfLost, recallsCollection } from '../../values/collections.ts';
import { appendDirectly, type HubSite } from '../connection/site.ts';
import { notesOn } from '../departures.ts';
import type { ListedDocument, Message } from '../messages.ts';
import type { SpokeAttachments } from './attachments.ts';
import { type Histories, type LostOperation, lostPart } from './lost-part.ts';
import type { Scope } from './scope.ts';

export interface RecallParts {
  readonly site: HubSite;
  readonly prefix: Prefix;
  readonly spoke: string;
  readonly scope: Scope;
  readonly attachments: SpokeAttachments;
}

interface LostWrite {
  readonly time: Time;
  readonly operations: WireOperation[];
}

export class Recall {
  readonly #parts: RecallParts;
  readonly #origin: Origin;

  /** Undefined unless the operator has lately asked for the copies of this spoke. */
  static of(parts: RecallParts): Recall | undefined {
    const asked = parts.prefix.state(recallsCollection, parts.spoke);
    if (!documentExists(asked)) return undefined;
    const age = Math.abs(parts.site.timers.now() - millisecondsOf(updatedAt(asked)));
    return age < siteLimits.acceptanceMilliseconds ? new Recall(parts) : undefined;
  }

  private constructor(parts: RecallParts) {
    this.#parts = parts;
    this.#origin = parts.site.newOrigin();
  }

  /** Goes on until nothing is left: a write is void if the copy of another spoke came first, which may be older. */
  async take(copies: Message<'copies'>): Promise<void> {
    const { site, prefix } = this.#parts;
    const triedKeys = new Set<string>();
    for (;;) {
      const deltas = await site.turns.inBackground(this.#deltasFor(copies, triedKeys));
      if (deltas.length === 0) return;
      if (!(await appendDirectly(site, prefix, deltas)))
        throw new LogUnavailableError('the log did not take the copies of a spoke', true);
    }
  }

  *#deltasFor({ documents, known, records }: Message<'copies'>, triedKeys: Set<string>): Steps<readonly Delta[]> {
    const { site, prefix, attachments } = this.#parts;
    const histories = this.#histories(known);
    const recordsById = new Map(records.map((record) => [record.id, record]));
    const deltas: Delta[] = [];
    for (const document of documents) {
      yield;
      const { collection, id } = document;
      const time = site.clock.tick();
      for (const write of writesOf(this.#lostIn(document, histories), time)) {
        const key = keyOfWrite(document, write, time);
        if (triedKeys.has(key)) continue;
        triedKeys.add(key);
        const numberBefore = (prefix.origins.get(this.#origin) ?? 0) + deltas.length;
        const delta: Delta = {
          ...{ origin: this.#origin, number: numberBefore + 1, context: contextAfter(numberBefore), time },
          operations: [{ collection, id, operations: write.operations }],
          earlier: { time: Math.min(write.time, time), client: undefined },
          idempotency: { key, fingerprint: '00000000', results: undefined },
        };
        const added = yield* attachments.additionsTo(delta, recordsById);
        if (typeof added === 'string') throw new BadUserInputError('takeBackCopies', added);
        deltas.push({ ...delta, operations: [...delta.operations, ...added] });
      }
      if (deltas.length >= siteLimits.pushTransactions) break;
    }
    return deltas;
  }

  #lostIn(document: ListedDocument, histories: Histories): readonly LostOperation[] {
    const { prefix, scope } = this.#parts;
    const { collection, id, listed } = document;
    if (!isMissedIfLost(collection) || id === '' || Buffer.byteLength(id) > documentLimits.idBytes) return [];
    const held = prefix.state(collection, id);
    if (typeof listed === 'string') return scope.has(document, held) ? [...lostPart(undefined, held, histories)] : [];
    const isWanted =
      !documentExists(held) || scope.has(document, held) || isRemnant(held) || haveOneCreator(held, listed);
    if (!isWanted || !scope.has(document, listed)) return [];
    const lost = [...lostPart(listed, held, histories)];
    const isWhole = documentExists(held) && !isRemnant(held);
    return lost.length === 0 || isWhole ? lost : [...this.#withheldCreation(document, listed, histories), ...lost];
  }

  /**
   * The creation entry that the hub left out when it treated the spoke's upsert as an edit. A removal would have left a
   * note.
   */
  #withheldCreation(document: DocumentName, copy: DocumentState, histories: Histories): readonly LostOperation[] {
    const { site, prefix } = this.#parts;
    const isNoted = site.hubCollections()?.testedPaths.get(document.collection)?.length;
    const upsert = copy.root.map?.presence.find((dot) => spokeOf(dot.origin) && histories.fateOf(dot) === 'logged');
    if (!upsert || !isNoted || notesOn(prefix, document).length > 0) return [];
    return [{ operation: naming([], { kind: 'makeMap', path: [], isDefault: false }), time: upsert.time }];
  }

  /** The spoke has sent its backlog, so what the hub still lacks of its writes is lost. */
  #histories(known: Numbers): Histories {
    const { prefix, spoke } = this.#parts;
    return {
      isKnownToSpoke: ({ origin, number }) => number <= (known.get(origin) ?? 0),
      fateOf({ origin, number }) {
        if (prefix.wentOnWithout(origin, number)) return 'lost';
        if (number <= (prefix.origins.get(origin) ?? 0)) return 'logged';
        return (spokeOf(origin) ?? spoke) === spoke ? 'lost' : 'awaited';
      },
      hasGap: (origin) => prefix.skipped.some((skipped) => skipped.origin === origin),
    };
  }
}

const haveOneCreator = (a: DocumentState, b: DocumentState): boolean =>
  (a.root.map?.presence ?? []).some((dot) => b.root.map?.presence.some((other) => compareDots(dot, other) === 0));

/** One write for each time, oldest first. Each increment stands alone, so that all spokes give it the same key. */
function writesOf(lost: readonly LostOperation[], now: Time): readonly LostWrite[] {
  const oldest = lost.reduce((least, { time }) => Math.min(least, time || now), now);
  const byTime = new Map<Time, LostWrite>();
  const increments: LostWrite[] = [];
  for (const { operation, time: written = now } of lost) {
    // Default data has the time 0, and came with the creation.
    const time = written || oldest;
    if (operation.kind === 'increment') increments.push({ time, operations: [operation] });
    else if (byTime.has(time)) byTime.get(time)?.operations.push(operation);
    else byTime.set(time, { time, operations: [operation] });
  }
  return [...byTime.values(), ...increments].sort((a, b) => a.time - b.time);
}

/** M26. Spokes that return the same write at once give it the same idempotency key. */
function keyOfWrite({ collection, id }: DocumentName, { time, operations }: LostWrite, now: Time): string {
  const parts = operations.map((operation) =>
    operation.kind === 'increment'
      ? [operation.path, operation.birth, operation.before]
      : [operation.path, operation.kind, operation.observed, time === now ? 0 : time],
  );
  return sha1(JSON.stringify(['recall', collection, id, parts])).slice(0, 32);
}
