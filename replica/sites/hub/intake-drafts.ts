/** The hub's documents as the writes of one message leave them to the writes after them. */
import type { Delta, DocumentName, DocumentOperations } from '../../crdt/delta.ts';
import { applyOperations } from '../../crdt/document.ts';
import type { DocumentState } from '../../crdt/document-node.ts';
import type { Writer } from '../../crdt/version.ts';
import { DeltaWriter } from '../../crdt/writers.ts';
import { DocumentMap } from '../../state/prefix/document-map.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import type { Transition } from '../departures.ts';
import type { StateReader } from '../records.ts';

export class IntakeDrafts implements StateReader {
  readonly #prefix: Prefix;
  readonly #drafts = new DocumentMap<Transition>();
  #writes = 0;

  constructor(prefix: Prefix) {
    this.#prefix = prefix;
  }

  state(collection: string, id: string): DocumentState | undefined {
    const draft = this.#drafts.get(collection, id);
    return draft ? draft.state : this.#prefix.state(collection, id);
  }

  /** Places the transaction after the log's head, and after the writes before it. */
  writerOf(delta: Delta): Writer {
    const { ancestry, head } = this.#prefix;
    return new DeltaWriter(delta, ancestry, { log: head.log, position: head.position + ++this.#writes });
  }

  transitionBy({ collection, id, operations }: DocumentOperations, writer: Writer): Transition {
    const former = this.state(collection, id);
    return { former, state: applyOperations(former, operations, writer) };
  }

  keep({ collection, id }: DocumentName, transition: Transition): void {
    this.#drafts.set(collection, id, transition);
  }
}
