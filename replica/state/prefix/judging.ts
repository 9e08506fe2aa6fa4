/** Judges a transaction over the prefix, and over what the transactions before it in its entry have left. */
import { holds } from '../../crdt/conditions.ts';
import { isCounterCondition, keepsMinimums } from '../../crdt/counter-conditions.ts';
import type {
  Condition,
  CounterCondition,
  Delta,
  DocumentName,
  UnchangedCondition,
  WireOperation,
} from '../../crdt/delta.ts';
import type { DocumentState } from '../../crdt/document-node.ts';
import { isQueryCondition, type QueryCondition } from '../../crdt/query-conditions.ts';
import type { Placed, Position, Writer } from '../../crdt/version.ts';
import type { Steps } from '../../environment/turns.ts';
import { isLateWrite, tombstoneId, tombstonesCollection } from '../../erasure/tombstones.ts';
import type { KnownMarks } from '../../history/known-marks.ts';
import type { ChangedRecord } from './changes-ahead.ts';
import { DocumentMap } from './document-map.ts';
import type { PrefixDocuments } from './prefix-documents.ts';
import type { RecentHistory } from './recent-history.ts';
import { wasVoid } from './rulings.ts';
import { Summaries } from './summaries.ts';

interface JudgedPrefix {
  readonly documents: PrefixDocuments;
  readonly marks: KnownMarks;
  readonly recent: RecentHistory;
}

/** Says which documents already contain the effects up to a position. */
export interface Contained {
  covers(collection: string, id: string, position: Position): boolean;
  coversAny(position: Position): boolean;
}

type Written = DocumentMap<readonly WireOperation[]>;

const byDocument = (written: Delta['operations']): Written =>
  new DocumentMap(written.map(({ collection, id, operations }) => [collection, id, operations]));

export class EarlierInEntry {
  readonly states = new DocumentMap<ChangedRecord>();
  readonly keys = new Set<string>();
  hasErasures: boolean;
  readonly #prefix: JudgedPrefix;

  constructor(prefix: JudgedPrefix) {
    this.#prefix = prefix;
    this.hasErasures = prefix.documents.hasErasures;
  }

  state(collection: string, id: string): DocumentState | undefined {
    const earlier = this.states.get(collection, id);
    return earlier ? earlier.state : this.#prefix.documents.state(collection, id);
  }

  isLate(name: DocumentName, writer: Writer): boolean {
    return this.hasErasures && isLateWrite(this, name, writer);
  }

  /**
   * Whether a condition fails (C1). If a loaded document is newer than the position, the snapshot has the outcome
   * instead (C5).
   */
  *fails(
    { conditions = [], operations }: Pick<Delta, 'conditions' | 'operations'>,
    writer: Writer,
    { log, position }: Placed,
    contained?: Contained,
  ): Steps<boolean> {
    const written = conditions.some(isCounterCondition) ? byDocument(operations) : undefined;
    for (const condition of conditions) {
      if (condition !== conditions[0]) yield;
      if (contained && this.#isAhead(condition, position, contained))
        return wasVoid(this.#prefix.documents, log, position) === true;
      const isMet = isQueryCondition(condition)
        ? yield* this.#isAsSeen(condition, writer)
        : this.#isMet(condition, written, writer);
      if (!isMet) return true;
    }
    return false;
  }

  #isMet(condition: UnchangedCondition | CounterCondition, written: Written | undefined, writer: Writer): boolean {
    const { collection, id } = condition;
    const state = this.state(collection, id);
    return isCounterCondition(condition)
      ? keepsMinimums(condition, state, written?.get(collection, id) ?? [], writer)
      : holds(condition, state, writer);
  }

  *#isAsSeen(condition: QueryCondition, writer: Writer): Steps<boolean> {
    // This measure counts only writes that are new to the writer, so it would miss one that a rollback has taken away.
    if (condition.measure.kind === 'unseen' && writer.mayHaveBeenVoid) return false;
    const summaries = new Summaries(condition, (dot) => dot.log === writer.log && !writer.covers(dot));
    return (yield* this.#summaryOf(condition, summaries)) === condition.expected;
  }

  /**
   * C60. Usually only the documents that changed since the writer's position are tested. A replica that has just
   * started lacks them, and after a rollback that position is of another history. The query then runs over the whole
   * state, which gives the same number.
   */
  *#summaryOf(condition: QueryCondition, summaries: Summaries): Steps<number> {
    const { documents, marks, recent } = this.#prefix;
    const { collection, position, mark } = condition;
    const named = summaries.ofNamed((id) => this.state(collection, id));
    if (named !== undefined) return named;
    const formers = marks.at(position)?.startsWith(mark) ? recent.since(collection, position) : undefined;
    let summary = formers ? condition.logged : yield* summaries.in(documents);
    for (const [id, [{ state: before }]] of formers ?? [])
      summary = summaries.moved(summary, { id, before, after: documents.state(collection, id) });
    for (const [id, { state: after }] of this.states.ofCollection(collection))
      summary = summaries.moved(summary, { id, before: documents.state(collection, id), after });
    return summary;
  }

  /**
   * Whether the loaded chunk of a document, or of its tombstone, is newer than the position. A newer tombstone may have
   * replaced an older one, which had dropped writes (X3).
   */
  #isAhead(condition: Condition, position: Position, contained: Contained): boolean {
    if (isQueryCondition(condition)) return contained.coversAny(position);
    if (contained.covers(condition.collection, condition.id, position)) return true;
    const id = this.hasErasures && tombstoneId(condition);
    return (
      id !== false &&
      contained.covers(tombstonesCollection, id, position) &&
      this.state(tombstonesCollection, id) !== undefined
    );
  }
}
