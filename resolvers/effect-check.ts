/**
 * Refuses a queued custom mutation whose run at the server lacks an effect that its device showed (V140).
 *
 * A shared resolver may skip a visible row only if the user's change is not lost: the row already has the values, the
 * resolver has chosen or created another row of the collection in its place, or it has handled the case itself. That is
 * assumed if it has written an unlisted row, or if the app is still waiting for its result.
 *
 * A client can claim any effect. So no outcome depends on a document that the user may not see, or on what the app's
 * code does to such a document as the admin.
 */
import type { GuardedWriter } from '../access/guarded-writer.ts';
import { hasValues, type RowEffect, type ShownEffects } from '../access/shown-effects.ts';
import { goneMeanwhile } from '../access/shown-rows.ts';
import { DocumentNotFoundError, PreconditionFailedError } from '../common/errors.ts';
import { each, type Steps } from '../replica/environment/turns.ts';
import type { DocumentKey } from '../replica/query/indexes/document-reader.ts';
import type { DeviceOperation, ToolObserver } from './device-operation.ts';
import type { SharedReader } from './shared-context.ts';

/** Rows that are checked in one step: about a millisecond. */
const checkedAtOnce = 64;

const notApplied = 'did not get the change that your device showed, so this mutation was not saved';
const notCreated = 'was not created as your device showed it, so this mutation was not saved';

class RowSet {
  readonly #idsByCollection = new Map<string, Set<string>>();

  add({ collection, id }: DocumentKey): void {
    this.#idsByCollection.getOrInsertComputed(collection, () => new Set()).add(id);
  }

  has({ collection, id }: DocumentKey): boolean {
    return this.idsIn(collection).has(id);
  }

  idsIn(collection: string): ReadonlySet<string> {
    return this.#idsByCollection.get(collection) ?? new Set();
  }

  *[Symbol.iterator](): Iterator<DocumentKey> {
    for (const [collection, ids] of this.#idsByCollection) for (const id of ids) yield { collection, id };
  }
}

/** What the resolvers have looked for. */
class Lookups {
  readonly byId = new RowSet();
  readonly searched = new Set<string>();

  /** A search cannot miss a provisional row, because it finds the server's row under the server's id. */
  include(row: DocumentKey, isProvisional: boolean | undefined): boolean {
    return this.byId.has(row) || (!isProvisional && this.searched.has(row.collection));
  }
}

const rowsOf = ({ collection, ids }: RowEffect): readonly DocumentKey[] => ids.map((id) => ({ collection, id }));

/** What is known of an operation, whichever of its runs commits. */
interface Observations {
  readonly named: RowSet;
  readonly missingAtStart: RowSet;
  readonly asUser: Lookups;
  readonly asAdmin: Lookups;
}

export interface Caller {
  /** Whether no rule limits the user. */
  readonly isUnlimited: boolean;
  /** Whether the app still waits for the server's result, and so learns what the resolver has decided. */
  readonly isWaiting: boolean;
}

/** Serves one operation. */
export class EffectCheck implements ToolObserver {
  readonly #effects: ShownEffects;
  readonly #caller: Caller;
  /** By response key, the root fields to check. */
  readonly #resolvers = new Map<string, 'shared' | 'own'>();
  readonly #observed: Observations = {
    named: new RowSet(),
    missingAtStart: new RowSet(),
    asUser: new Lookups(),
    asAdmin: new Lookups(),
  };
  /** By the present run, with the user's rights. */
  #written = new RowSet();

  constructor(effects: ShownEffects, caller: Caller) {
    this.#effects = effects;
    this.#caller = caller;
  }

  /** Comes before the resolvers, which may hide rows themselves, as by leaving a team. */
  begin(reader: SharedReader): void {
    const { named, missingAtStart } = this.#observed;
    for (const effect of Object.values(this.#effects).flatMap(({ rows }) => rows)) {
      const rows = rowsOf(effect);
      for (const row of rows) named.add(row);
      const needed = effect.kind === 'creation' ? (effect.parents ?? []) : rows;
      for (const row of needed) if (reader.get(row.collection, row.id) === undefined) missingAtStart.add(row);
    }
  }

  /** A root field begins that must have its effects. */
  enter(responseKey: string): void {
    this.#resolvers.set(responseKey, 'own');
  }

  noteShared(responseKey: string): void {
    if (this.#resolvers.has(responseKey)) this.#resolvers.set(responseKey, 'shared');
  }

  got(row: DocumentKey, isUnlimited: boolean): void {
    this.#lookupsOf(isUnlimited).byId.add(row);
  }

  searched(collection: string, isUnlimited: boolean): void {
    this.#lookupsOf(isUnlimited).searched.add(collection);
  }

  wrote(row: DocumentKey, isUnlimited: boolean): void {
    if (isUnlimited === this.#caller.isUnlimited) this.#written.add(row);
  }

  /**
   * The last request of each run of the transaction.
   * @throws {DocumentNotFoundError} @throws {PreconditionFailedError}
   */
  *check(writer: GuardedWriter): Steps<readonly []> {
    const run = new RunCheck(writer, this.#observed, this.#written, this.#caller);
    this.#written = new RowSet();
    for (const [responseKey, { isGuess, rows }] of Object.entries(this.#effects)) {
      const resolver = this.#resolvers.get(responseKey);
      if (resolver === undefined) continue;
      const isExact = resolver === 'shared' && !isGuess;
      for (const effect of rows) {
        const checkRow = (row: DocumentKey) => (isExact ? run.checkShared(row, effect) : run.checkGuess(row, effect));
        yield* each(rowsOf(effect), checkRow, checkedAtOnce);
      }
    }
    return [];
  }

  #lookupsOf(isUnlimited: boolean): Lookups {
    return isUnlimited === this.#caller.isUnlimited ? this.#observed.asUser : this.#observed.asAdmin;
  }
}

/** Undefined unless the operation names effects. */
export const effectCheckOf = (device: DeviceOperation | undefined): EffectCheck | undefined =>
  device?.observer instanceof EffectCheck ? device.observer : undefined;

/** Judges one run, after its last write. */
class RunCheck {
  readonly #writer: GuardedWriter;
  readonly #observed: Observations;
  readonly #written: RowSet;
  /** By collection: how many written rows the device has not named, and may stand for a shown creation. */
  readonly #substitutes = new Map<string, number>();

  /** Whether the resolver has an outcome of its own: its caller gets its result, or it has written other rows. */
  readonly #hasOwnOutcome: boolean;
  #hasMissedRow: boolean | undefined;

  constructor(writer: GuardedWriter, observed: Observations, written: RowSet, { isWaiting }: Caller) {
    this.#hasOwnOutcome = isWaiting || [...written].some((row) => !observed.named.has(row));
    this.#writer = writer;
    this.#observed = observed;
    this.#written = written;
  }

  /**
   * Checks an effect of a shared resolver (V140). The device ran the same code, so each difference comes from rows that
   * have changed since.
   */
  checkShared(row: DocumentKey, effect: RowEffect): void {
    if (this.#written.has(row)) return;
    const { collection, id } = row;
    const document = this.#writer.get(collection, id);
    if (document && effect.values && hasValues(document, effect.values)) return;
    if (effect.kind === 'creation') {
      if (this.#hasOwnOutcome && !this.#missesRow()) return;
      if (document || !this.#takeSubstitute(collection)) throw new PreconditionFailedError(collection, id, notCreated);
      return;
    }
    const isGotById = this.#observed.asUser.byId.has(row);
    if (document === undefined) {
      if (isGotById || !effect.isProvisional) this.#checkMissing(row, effect.kind);
      return;
    }
    // As in a write by filter, a search is the user's own condition.
    // But if the search has led to no write at all, the user's action is lost.
    const isUnmatched = !isGotById && this.#hasWrittenIn(collection);
    if (!isUnmatched && !this.#hasOwnOutcome) throw new PreconditionFailedError(collection, id, notApplied);
  }

  /** Whether the resolver has looked for a row that is gone or hidden, which may be why it has created nothing. */
  #missesRow(): boolean {
    const { asUser, named } = this.#observed;
    const isMissing = (row: DocumentKey) => !named.has(row) && !this.#writer.has(row.collection, row.id);
    this.#hasMissedRow ??= [...asUser.byId].some(isMissing);
    return this.#hasMissedRow;
  }

  /**
   * Checks an effect of an optimistic function. That is a guess, and may write rows that the resolver never writes, so
   * it causes a refusal only for a missing row that the resolver has looked for.
   */
  checkGuess(row: DocumentKey, { kind, parents = [], isProvisional }: RowEffect): void {
    if (kind !== 'creation') {
      if (this.#isMissed(row, isProvisional)) this.#checkMissing(row, kind);
      return;
    }
    if (this.#hasWrittenIn(row.collection) || this.#writer.has(row.collection, row.id)) return;
    const parent = parents.find((one) => this.#isMissed(one, false));
    if (parent) this.#checkMissing(parent, 'change');
  }

  #isMissed(row: DocumentKey, isProvisional: boolean | undefined): boolean {
    const { missingAtStart, asUser, asAdmin } = this.#observed;
    if (!missingAtStart.has(row)) return false;
    if (this.#written.has(row) || this.#writer.has(row.collection, row.id)) return false;
    if (asUser.include(row, isProvisional)) return true;
    // The admin finds hidden rows, so a refusal for each other row would tell the user which ids exist.
    return asAdmin.include(row, isProvisional) && this.#writer.isKnownAsRemoved(row);
  }

  #checkMissing(row: DocumentKey, kind: 'change' | 'removal'): void {
    if (kind === 'removal') {
      this.#writer.shownRows.checkUnmatched(row, 'remove');
      return;
    }
    this.#writer.checkNotErased(row.collection, row.id);
    throw new DocumentNotFoundError(row.collection, row.id, goneMeanwhile);
  }

  #hasWrittenIn(collection: string): boolean {
    return this.#written.idsIn(collection).size > 0;
  }

  /** The resolver may have found a document to update, or may have given the new one another id. */
  #takeSubstitute(collection: string): boolean {
    const left = this.#substitutes.get(collection) ?? this.#countUnnamed(collection);
    this.#substitutes.set(collection, left - 1);
    return left > 0;
  }

  #countUnnamed(collection: string): number {
    const named = this.#observed.named.idsIn(collection);
    const written = [...this.#written.idsIn(collection)];
    return written.filter((id) => !named.has(id) && this.#writer.has(collection, id)).length;
  }
}
