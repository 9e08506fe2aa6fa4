/**
 * Finds a queued custom mutation whose run at the server lacks the effect that its user expects (V140).
 *
 * A shared resolver may pass over a visible row only if the user's change is not lost: the row already has the values,
 * or the resolver has chosen or created another row of the collection in its place. Otherwise the mutation is refused,
 * unless the resolver has handled the case itself: it has written an unlisted row, or the app waits for its result.
 * Then the mutation is committed, and marked as skipped. So is one whose effect the device could not tell, if the
 * resolver's run shows that it has had none.
 *
 * A client can claim any effect. So no outcome depends on a document that the user may not see, or on what the app's
 * code does to such a document as the admin.
 */
import { type GraphQLOutputType, getNullableType, isCompositeType } from 'graphql';
import type { GuardedWriter } from '../access/guarded-writer.ts';
import { hasValues, type RowEffect, type ShownEffects } from '../access/shown-effects.ts';
import { goneMeanwhile } from '../access/shown-rows.ts';
import { DocumentNotFoundError, PreconditionFailedError } from '../common/errors.ts';
import { each, type Steps } from '../replica/environment/turns.ts';
import type { DocumentKey } from '../replica/query/indexes/document-reader.ts';
import { skipMark } from '../replica/skip-mark.ts';
import type { DeviceOperation, ToolObserver } from './device-operation.ts';
import { reportedOutcomeOf } from './reported-outcome.ts';
import { ResolverRun } from './resolver-run.ts';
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
  /** Whether the client keeps a mutation until it has its answer or a sync reports it, and so can learn of a skip. */
  readonly listsSkips: boolean;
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
  /** By response key, the latest run of each resolver. */
  readonly #runs = new Map<string, ResolverRun>();
  #running: ResolverRun | undefined;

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

  /** Whether any resolver has written, or has used the rights of the admin. */
  get hasActed(): boolean {
    return this.#runs.values().some(({ hasWritten, hasUsedAdmin }) => hasWritten || hasUsedAdmin);
  }

  /** A run of a resolver begins. @returns a function that takes its value, and ends it */
  follow(responseKey: string, type: GraphQLOutputType): <Value>(value: Value) => Value {
    const run = new ResolverRun();
    this.#runs.set(responseKey, run);
    this.#running = run;
    return (value) => {
      run.outcome = reportedOutcomeOf(value, isCompositeType(getNullableType(type)));
      this.#running = undefined;
      return value;
    };
  }

  got(row: DocumentKey, isUnlimited: boolean, isFound: boolean): void {
    this.#lookupsOf(isUnlimited).byId.add(row);
    const run = this.#runWith(isUnlimited);
    if (run) run.hasAskedForId = true;
    if (!isFound) run?.missed.push(row);
  }

  searched(collection: string, isUnlimited: boolean): void {
    this.#lookupsOf(isUnlimited).searched.add(collection);
    this.#runWith(isUnlimited);
  }

  wrote(row: DocumentKey, isUnlimited: boolean): void {
    if (isUnlimited === this.#caller.isUnlimited) this.#written.add(row);
    this.#noteWrite(isUnlimited);
  }

  removedNothing(isUnlimited: boolean): void {
    this.#noteWrite(isUnlimited);
  }

  /**
   * The last request of each run of the transaction.
   * @returns the mark of a skip, or nothing @throws {DocumentNotFoundError} @throws {PreconditionFailedError}
   */
  *check(writer: GuardedWriter): Steps<readonly string[]> {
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
    return this.#caller.listsSkips && (run.hasSkipped || this.#hasSkippedUnseen(writer)) ? skipMark : [];
  }

  /** Judges the fields whose effects the device has only guessed, or could not show. */
  #hasSkippedUnseen(writer: GuardedWriter): boolean {
    return Object.entries(this.#effects).some(([responseKey, { isGuess, rows }]) => {
      const resolver = this.#resolvers.get(responseKey);
      const isShared = resolver === 'shared';
      if (resolver === undefined || (isShared && !isGuess && rows.length > 0)) return false;
      return this.#runs.get(responseKey)?.hasSkipped(writer, isShared);
    });
  }

  #noteWrite(isUnlimited: boolean): void {
    const run = this.#runWith(isUnlimited);
    if (run) run.hasWritten = true;
  }

  /** The present run, which learns with whose rights it has used a tool. */
  #runWith(isUnlimited: boolean): ResolverRun | undefined {
    if (this.#running && isUnlimited !== this.#caller.isUnlimited) this.#running.hasUsedAdmin = true;
    return this.#running;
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
  /** Whether a shown effect has given way to the resolver's own outcome. */
  hasSkipped = false;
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
      if (document || !this.#takeSubstitute(collection)) this.#skipCreation(row);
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
    if (isUnmatched) return;
    if (!this.#hasOwnOutcome) throw new PreconditionFailedError(collection, id, notApplied);
    this.hasSkipped = true;
  }

  #skipCreation({ collection, id }: DocumentKey): void {
    if (!this.#hasOwnOutcome || this.#missesRow()) throw new PreconditionFailedError(collection, id, notCreated);
    this.hasSkipped = true;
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
