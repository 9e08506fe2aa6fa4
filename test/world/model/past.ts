/** Who had seen what, and which documents belong together. */
import type { Change, Field, Journal, Name, Queued, Sight, Undo, Write } from './journal.ts';
import { includes, mayReplaceOnline } from './sight.ts';
import { maybe, no, type Truth, whichever, yes } from './truth.ts';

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
  readonly #sawByPair = new Map<string, Truth>();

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

  /** recovery.md: an answered write is lost if "You restore a backup or snapshot from before the write." */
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
   * conflicts.md: a mutation of a device replaces only what its user can have seen, and (syncing.md) "what this client
   * of this user wrote before". "An ordinary write replaces whatever the field holds when the write arrives."
   */
  saw(write: Write, other: Write): Truth {
    const key = `${write.number} ${other.number}`;
    const truth = this.#sawByPair.get(key) ?? this.#saw(write, other);
    this.#sawByPair.set(key, truth);
    return truth;
  }

  #saw(write: Write, other: Write): Truth {
    if (write === other) return no;
    if (!write.queued) return this.met(write, other);
    const shown = this.#sawOnDevice(write, write.queued, other);
    const seen = shown === yes && this.#mayBeCovered(write, other) ? maybe : shown;
    if (!write.mayBeFromMemory) return seen;
    // A mutation from memory may be an ordinary write. It may also overtake a stored one, and is then concurrent with
    // that one.
    return whichever(seen, this.met(write, other));
  }

  /**
   * An outage of the storage can hold a queued edit back while newer values arrive. The device shows that edit on top
   * of them, so a further edit of the field does not replace them.
   */
  #mayBeCovered(write: Write, other: Write): boolean {
    const outages = this.journal.outagesByDevice.get(write.device ?? '')?.filter(({ from }) => from <= write.at) ?? [];
    const isHeldBack = ({ at, arrivals }: Write) =>
      outages.some(({ until }) => at <= until && (write.at <= until || arrivals.every((one) => one.at > write.at)));
    const covers = ({ write: own }: Act) =>
      own !== other &&
      own.device === write.device &&
      own.at < write.at &&
      isHeldBack(own) &&
      this.saw(own, other) !== yes;
    return write.changes.some(({ document, field }) => this.factsOf(document, field).some(covers));
  }

  #sawOnDevice(write: Write, { before, after }: Queued, other: Write): Truth {
    const rows = this.#rowsAtStake(write, other);
    const isIn = (sight: Sight) => whichever(...rows.map((row) => includes(sight, row, other)));
    if (isIn(before) === yes) return yes;
    const { writes } = this.journal;
    if (writes.indexOf(other) > writes.indexOf(write)) return no;
    if (other.device === write.device || undosOf(other, write.at).length > 0) return maybe;
    if (rows.some((row) => mayReplaceOnline(write, row, other))) return maybe;
    return whichever(no, isIn(before), after ? isIn(after) : maybe);
  }

  /** The rows in which the user would have seen the other write: a removal's dependents, or else the written rows. */
  #rowsAtStake(write: Write, other: Write): readonly Name[] {
    const removed = write.changes.filter(({ kind }) => kind === 'remove').map(({ document }) => document);
    const isRemoved = ({ document }: Change) => this.lineOf(document).some((name) => removed.includes(name));
    const taken = other.changes.filter(isRemoved);
    const changes = taken.length > 0 ? taken : write.changes;
    return changes.length > 0 ? changes.map(({ document }) => document) : [`receipts/${write.number}`];
  }

  /** A write whose token belongs to a lost log replaces only what its own client wrote before. */
  mayHaveLostToken(write: Write): boolean {
    if (!write.queued && !write.isAtSpoke) return false;
    return this.journal.restores.some(({ at, kept }) => !kept.has(write.number) && write.at <= at);
  }
}
