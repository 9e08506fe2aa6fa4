/** Who had seen what, and which documents belong together. */
import type { Change, Field, Journal, Name, Undo, Write } from './journal.ts';
import { maybe, no, type Truth, truthOf, whichever, yes } from './truth.ts';

export interface Act extends Change {
  readonly write: Write;
}

/** A value that a write has put into a field. */
export interface Fact extends Act {
  readonly field: Field;
  readonly value: string;
}

/** How exactly a server knows the time of a device's write. */
export const clockToleranceMilliseconds = 3_000;

const isFact = (act: Act): act is Fact => act.kind === 'set' || act.kind === 'add';

export const undosOf = (write: Write, until = Number.POSITIVE_INFINITY): readonly Undo[] =>
  write.undos.filter(({ at, outcome }) => at <= until && outcome !== 'failed');

export class Past {
  readonly journal: Journal;
  readonly acts: readonly Act[];
  readonly facts: readonly Fact[];
  readonly #actsByDocument = new Map<Name, Act[]>();

  constructor(journal: Journal) {
    this.journal = journal;
    this.acts = journal.writes.flatMap((write) => write.changes.map((change) => ({ ...change, write })));
    this.facts = this.acts.filter(isFact);
    for (const act of this.acts) this.#actsByDocument.set(act.document, [...this.actsOn(act.document), act]);
  }

  get documents(): readonly Name[] {
    return [...this.#actsByDocument.keys()];
  }

  actsOn(document: Name): readonly Act[] {
    return this.#actsByDocument.get(document) ?? [];
  }

  factsOf(document: Name, field?: Field): readonly Fact[] {
    const facts = this.actsOn(document).filter(isFact);
    return field ? facts.filter((fact) => fact.field === field) : facts;
  }

  /** All parents that anybody has given the document. */
  parentsOf(document: Name): readonly Name[] {
    return [...new Set(this.factsOf(document, 'parent').map(({ value }) => value))];
  }

  /** The document, its parents, and their parents. */
  lineOf(document: Name): readonly Name[] {
    return [document, ...this.parentsOf(document).flatMap((parent) => this.lineOf(parent))];
  }

  /** What may have ended the document or a parent: removals, erasures, and upserts that were undone. */
  endsOf(document: Name, until = Number.POSITIVE_INFINITY): readonly Act[] {
    const isEnd = ({ field, write }: Act) =>
      field === undefined ? write.at <= until : write.form === 'upsert' && undosOf(write, until).length > 0;
    return this.lineOf(document).flatMap((name) => this.actsOn(name).filter(isEnd));
  }

  /** recovery.md: an answered write is lost if "you restore a backup from before the write". */
  mayBeLost(write: Write): boolean {
    return this.journal.restores.some(
      ({ at, kept }) => !kept.has(write.number) && write.arrivals.some((arrival) => arrival.at <= at),
    );
  }

  /** Whether the server had the other write when it committed this write. */
  met(write: Write, other: Write): Truth {
    const had = write.arrivals.map(({ at, receipts }) => {
      if (receipts.has(other.number)) return yes;
      // An undo removes the receipt.
      return undosOf(other, at).length > 0 ? maybe : no;
    });
    return had.length === 0 ? no : whichever(...had);
  }

  /**
   * conflicts.md: "A mutation replaces only the values that the device had", and syncing.md: "what this client of this
   * user wrote before". "An ordinary write replaces whatever the field holds when the write arrives."
   */
  saw(write: Write, other: Write): Truth {
    if (write === other) return no;
    if (!write.queued) return this.met(write, other);
    const { before, after } = write.queued;
    // A row outside the scopes has no token, so "the write replaces what was written up to `writtenAt`".
    const isShared = (document: Name) => other.changes.some((change) => change.document === document);
    const mayLackRow = write.changes.some(({ document }) => !before.asksFor(document) && isShared(document));
    if (before.receipts.has(other.number)) return yes;
    if (mayLackRow && other.at <= write.at + clockToleranceMilliseconds) return maybe;
    if (other.number > write.number) return no;
    if (other.device === write.device || undosOf(other, write.at).length > 0) return maybe;
    return whichever(no, truthOf(after?.has(other.number) ?? true));
  }

  /** earlier-writes.md: a write whose token is of "a lost history" "replaces only what its own client wrote". */
  mayHaveLostToken(write: Write): boolean {
    if (!write.queued && !write.isAtSpoke) return false;
    return this.journal.restores.some(({ at, kept }) => !kept.has(write.number) && write.at <= at);
  }
}
