/** Judges a transaction over the prefix, and over what the transactions before it in its entry have left. */
import { holds } from '../../crdt/conditions.ts';
import { isCounterCondition, keepsMinimums } from '../../crdt/counter-conditions.ts';
import type { Delta, DocumentName, WireOperation } from '../../crdt/delta.ts';
import type { DocumentState } from '../../crdt/document-node.ts';
import type { Placed, Position, Writer } from '../../crdt/version.ts';
import type { Steps } from '../../environment/turns.ts';
import { isLateWrite, tombstoneId, tombstonesCollection } from '../../erasure/tombstones.ts';
import type { ChangedRecord } from './changes-ahead.ts';
import { DocumentMap } from './document-map.ts';
import { wasVoid } from './rulings.ts';
import type { States } from './states.ts';

/** Says which documents already contain the effects up to a position. */
export interface Contained {
  covers(collection: string, id: string, position: Position): boolean;
}

const byDocument = (written: Delta['operations']): DocumentMap<readonly WireOperation[]> =>
  new DocumentMap(written.map(({ collection, id, operations }) => [collection, id, operations]));

export class EarlierInEntry {
  readonly states = new DocumentMap<ChangedRecord>();
  readonly keys = new Set<string>();
  hasErasures: boolean;
  readonly #prefix: States;

  constructor(prefix: States) {
    this.#prefix = prefix;
    this.hasErasures = prefix.hasErasures === true;
  }

  state(collection: string, id: string): DocumentState | undefined {
    const earlier = this.states.get(collection, id);
    return earlier ? earlier.state : this.#prefix.state(collection, id);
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
        return wasVoid(this.#prefix, log, position) === true;
      const { collection, id } = condition;
      const state = this.state(collection, id);
      const isMet = isCounterCondition(condition)
        ? keepsMinimums(condition, state, written?.get(collection, id) ?? [], writer)
        : holds(condition, state, writer);
      if (!isMet) return true;
    }
    return false;
  }

  /**
   * Whether the loaded chunk of a document, or of its tombstone, is newer than the position. A newer tombstone may have
   * replaced an older one, which had dropped writes (X3).
   */
  #isAhead(name: DocumentName, position: Position, contained: Contained): boolean {
    if (contained.covers(name.collection, name.id, position)) return true;
    const id = this.hasErasures && tombstoneId(name);
    return (
      id !== false &&
      contained.covers(tombstonesCollection, id, position) &&
      this.state(tombstonesCollection, id) !== undefined
    );
  }
}
