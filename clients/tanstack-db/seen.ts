/**
 * What the user has seen of each row, and the conflicts that this state lists.
 *
 * A write is based on what was shown, not on what has arrived. TanStack DB holds the server's changes back while a
 * write is open, and a write that is shown again over newer rows hides their values.
 */
import { deepEquals, type SyncAppliedReceipt } from '@tanstack/db';
import type { Conflict } from '../connection/status.ts';
import { WritableStore } from '../connection/store.ts';
import { changesOf, type Path, valueAt } from './changes.ts';
import type { Batch } from './live-rows.ts';
import { type Basis, type ChangedRow, type Identified, isPinned, noBasis, oldestOf, type Write } from './write.ts';

/** The state that the rows of one result show. */
interface Source {
  basis: Basis;
}

export class Seen {
  readonly conflicts = new WritableStore<ReadonlyMap<string, readonly Conflict[]>>(new Map());
  readonly #now: () => number;
  readonly #begun: number;
  readonly #sources = new Map<string, Source>();
  readonly #sourceOf = new WeakMap<object, Source>();
  /** By row, the places in which a write hides a value that is newer than its basis. */
  readonly #hidden = new Map<string, { readonly path: Path; readonly basis: Basis }[]>();
  readonly #listed = new Map<string, readonly Conflict[]>();
  /** The rows of the writes that settle conflicts, by their keys. */
  readonly #settling = new Map<string, readonly ChangedRow<Identified>[]>();
  /** Each takes over a batch that TanStack DB has not shown yet. */
  readonly #held = new Set<() => void>();
  /** Settles once it has shown all of them. */
  #shown: Promise<unknown> = Promise.resolve();
  #committing: (() => void) | undefined;

  constructor(now: () => number) {
    this.#now = now;
    this.#begun = now();
  }

  /** Commits a batch, and takes it over once the collection shows it. */
  commit({ ids, result, conflicts, token }: Batch, commit: () => SyncAppliedReceipt): SyncAppliedReceipt {
    const rows = Array.from(ids, (id) => [id, result.has(id)] as const);
    const basis = { token, seenAt: this.#now() };
    const take = () => {
      if (!this.#held.delete(take)) return;
      const source = this.#sourceOf.get(result) ?? { basis };
      this.#sourceOf.set(result, Object.assign(source, { basis }));
      let hasChanged = false;
      for (const [id, isThere] of rows) {
        if (isThere) this.#sources.set(id, source);
        else this.#sources.delete(id);
        const listed = conflicts.get(id);
        if (deepEquals(listed, this.#listed.get(id))) continue;
        hasChanged = true;
        if (listed === undefined) this.#listed.delete(id);
        else this.#listed.set(id, listed);
      }
      if (hasChanged) this.#publish();
    };
    const takeAll = () => {
      for (const held of this.#held) held();
    };
    this.#held.add(take);
    // Listeners run during a commit only if it is shown, and they may write.
    this.#committing = takeAll;
    try {
      const receipt = commit();
      if (receipt === true) takeAll();
      else this.#shown = receipt.then(take, () => this.#held.delete(take));
      return receipt;
    } finally {
      this.#committing = undefined;
    }
  }

  /** Of the row as the server sent it. */
  basisOfListed(id: string): Basis {
    this.#committing?.();
    return this.#sources.get(id)?.basis ?? noBasis;
  }

  /** @param paths those that a write changes; by default, all */
  basisOf(id: string, paths: readonly Path[] = [[]]): Basis | undefined {
    this.#committing?.();
    const source = this.#sources.get(id);
    if (source === undefined) return undefined;
    const hidden = this.#hidden.get(id)?.filter(({ path }) => paths.some((changed) => overlap(changed, path))) ?? [];
    return oldestOf([source.basis, ...hidden.map(({ basis }) => basis)]);
  }

  /** A request has one token. Rows that only this page has do not make it older. */
  basisOfWrite(rows: readonly ChangedRow<Identified>[]): Basis {
    return oldestOf(rows.flatMap((row) => this.basisOf(row.newDocumentState._id, pathsOf(row)) ?? []));
  }

  /** Must be called before a write is shown. @param shown gives a row as it is shown without the write */
  cover({ rows, basis = noBasis }: Write<Identified>, shown: (id: string) => object | undefined): void {
    // It is older than all that this page has been sent, even if another page's clock was ahead.
    const seenAt = Math.min(basis.seenAt, this.#begun);
    for (const row of rows) {
      const id = row.newDocumentState._id;
      const isOther = (path: Path) => !deepEquals(valueAt(shown(id), path), valueAt(row.assumedMasterState, path));
      const paths = pathsOf(row).filter((path) => isPinned(basis) || isOther(path));
      const hidden = paths.map((path) => ({ path, basis: { token: basis.token, seenAt } }));
      if (hidden.length > 0) this.#hidden.set(id, [...(this.#hidden.get(id) ?? []), ...hidden]);
    }
  }

  /** No write is shown any more. */
  uncover(): void {
    this.#hidden.clear();
  }

  /** Hides the conflicts that a write resolves. They are listed again if the write is refused. */
  settling({ key, rows }: Write<Identified>, sent: Promise<void>): void {
    if (this.#settling.has(key) || !rows.some(({ settles }) => settles !== undefined)) return;
    this.#settling.set(key, rows);
    this.#publish();
    const end = () => this.#settling.delete(key) && this.#publish();
    sent.then(() => this.#shown).then(end, end);
  }

  /** The collection is emptied. */
  clear(): void {
    for (const known of [this.#sources, this.#hidden, this.#listed, this.#settling, this.#held]) known.clear();
    this.#publish();
  }

  #publish(): void {
    const open = new Map(this.#listed);
    for (const { newDocumentState, settles = [] } of [...this.#settling.values()].flat()) {
      const left = open.get(newDocumentState._id)?.filter(({ path }) => !settles.includes(path)) ?? [];
      if (left.length > 0) open.set(newDocumentState._id, left);
      else open.delete(newDocumentState._id);
    }
    if (open.size + this.conflicts.get().size > 0) this.conflicts.set(open);
  }
}

const pathsOf = ({ assumedMasterState: before, newDocumentState: after }: ChangedRow<Identified>): readonly Path[] =>
  before === undefined || '_deleted' in after ? [[]] : changesOf(before, after).map(({ path }) => path);

const overlap = (one: Path, other: Path): boolean => one.every((key, at) => at >= other.length || key === other[at]);
