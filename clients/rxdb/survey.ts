/** Finds the documents that have unsent edits or conflicts. Both are in the storage, so each tab can tell by itself. */

import { deepEqual } from 'rxdb';
import { Lock } from '../connection/lock.ts';
import type { Conflict, Status } from '../connection/status.ts';
import { WritableStore } from '../connection/store.ts';
import { conflictsOf, isEdited, type Local } from './edits.ts';
import type { LocalCopy } from './local-copy.ts';

export interface SurveyOptions {
  readonly copy: LocalCopy;
  /** Gets the number of edited documents as its `waiting`. */
  readonly status: Status;
  readonly closed: AbortSignal;
  failed(error: unknown): void;
}

export class Survey {
  readonly conflicts = new WritableStore<ReadonlyMap<string, readonly Conflict[]>>(new Map());
  readonly #options: SurveyOptions;
  readonly #edited = new Set<string>();
  /** The events of several tabs come in any order, so documents that matter are read again. */
  #due = new Set<string>();
  #reading: ReadonlySet<string> = new Set();
  readonly #reads = new Lock();

  constructor(options: SurveyOptions) {
    const { copy, closed, failed } = options;
    this.#options = options;
    const writes = copy.writes.subscribe((documents) => this.#note(documents));
    closed.addEventListener('abort', () => writes.unsubscribe());
    const look = async (documents: ReadonlyMap<string, Local>) => {
      closed.throwIfAborted();
      this.#note(documents);
    };
    copy.scan(null, look).catch(failed);
  }

  /** Resolves once the stores show all writes of this tab so far. */
  get isCurrent(): Promise<void> {
    return this.#reads.settled();
  }

  #note(documents: ReadonlyMap<string, Local>): void {
    const wasIdle = this.#due.size === 0;
    for (const [id, local] of documents) {
      const mattered = this.#edited.has(id) || this.conflicts.get().has(id) || this.#reading.has(id);
      if (mattered || isEdited(local) || conflictsOf(local).length > 0) this.#due.add(id);
    }
    if (wasIdle && this.#due.size > 0) void this.#reads.run(() => this.#read().catch(this.#options.failed));
  }

  async #read(): Promise<void> {
    const { copy, status, closed } = this.#options;
    if (closed.aborted) return;
    const ids = this.#due;
    [this.#reading, this.#due] = [ids, new Set()];
    const documents = await copy.read([...ids]);
    const former = this.conflicts.get();
    let changed: Map<string, readonly Conflict[]> | undefined;
    for (const id of ids) {
      const local = documents.get(id) ?? { fields: null, known: undefined };
      if (isEdited(local)) this.#edited.add(id);
      else this.#edited.delete(id);
      const conflicts = conflictsOf(local);
      if (deepEqual(conflicts, former.get(id) ?? [])) continue;
      changed ??= new Map(former);
      if (conflicts.length > 0) changed.set(id, conflicts);
      else changed.delete(id);
    }
    this.#reading = new Set();
    this.conflicts.set(changed ?? former);
    status.set({ waiting: this.#edited.size });
  }
}
