/**
 * Writes documents as their definition asks: new ones get its defaults, the server sets its fields, required fields
 * keep a value, references lead to documents, and indexed lists, maps and texts stay within their limit. A write
 * pauses only within a long text.
 */

import type { Completion } from '../access/guarded-writer.ts';
import type { MigratedWrite } from '../access/migrated-writes.ts';
import type { Principal } from '../access/principal.ts';
import { givenFields, givenOperations, ServerValues } from '../access/server-values.ts';
import { BadUserInputError } from '../common/errors.ts';
import type { CollectionDefinition } from '../definitions/definitions.ts';
import { hasExpired } from '../definitions/expiry.ts';
import { countersBeforeUpsert } from '../definitions/former-counters.ts';
import { impliedBeforeWrite } from '../definitions/implied-defaults.ts';
import { type LimitedField, limitedFields, overfullField, valueGivenBy } from '../definitions/index-entries.ts';
import { namedPath } from '../definitions/renames.ts';
import { defaultsFor, fieldLost, memberAt } from '../definitions/required.ts';
import { serverFieldAt } from '../definitions/server-fields.ts';
import { membersLeftOut, withListsAsSets } from '../definitions/sets.ts';
import { straysBeforeUpdate, straysBeforeUpsert, withStoredRemovals } from '../definitions/stray-values.ts';
import { checkDefinedOperations, checkDefinedValue, undefinedFieldError } from '../definitions/strict.ts';
import { rootOf, setPaths } from '../definitions/values.ts';
import { millisecondsOf } from '../replica/crdt/clock.ts';
import { valueAt } from '../replica/crdt/document.ts';
import type { UpdateOperation, WriteStrategy } from '../replica/crdt/writes.ts';
import type { Steps } from '../replica/environment/turns.ts';
import type { FieldPattern } from '../replica/query/hidden-fields.ts';
import { asStored, type StoredDocument } from '../replica/query/stored-document.ts';
import { formatKeypath, isWithin, type Path } from '../replica/values/keypath.ts';
import { equalValues, isValueObject, type Value, type ValueObject } from '../replica/values/value.ts';
import { checkTargetsAtCommit } from './reference-targets.ts';
import type { SharedContext, SharedWriter } from './shared-context.ts';
import { type ArgumentOf, overfullError } from './write-size.ts';

/** `CREATE` refuses an id that is taken. */
export type Upserting = WriteStrategy | 'CREATE';

/** What depends on the kind of a write. */
interface Effects {
  /** The operations that go before it. */
  conversions(definition: CollectionDefinition, before: StoredDocument, isEarlier: boolean): readonly UpdateOperation[];
  /** Whether it names a field, and leaves it without a value. */
  clears(path: Path, before: StoredDocument | undefined): boolean;
  /** Whether it writes to the members of a field. */
  writesWithin(path: Path): boolean;
}

export class DefinedWriter {
  readonly #writer: SharedWriter;
  readonly #collection: string;
  readonly #definition: CollectionDefinition | undefined;
  readonly #principal: Principal;
  /** Undefined if the writer may use the fields that the definition lacks. */
  readonly #undefinedFields: FieldPattern | undefined;
  readonly #sets: readonly Path[];
  readonly #limited: readonly LimitedField[];
  readonly #isCounter: (path: Path) => boolean;

  /** @param writer that of a request */
  constructor(
    writer: SharedWriter,
    collection: string,
    { definitions, principal }: Pick<SharedContext, 'definitions' | 'principal'>,
  ) {
    this.#writer = writer;
    this.#collection = collection;
    this.#definition = definitions.get(collection);
    this.#principal = principal;
    this.#undefinedFields = writer.undefinedFields?.(collection);
    this.#sets = this.#definition ? setPaths(this.#definition) : [];
    this.#limited = this.#definition ? limitedFields(this.#definition) : [];
    this.#isCounter = (path) => definitions.isCounter(collection, path);
  }

  /**
   * @throws {BadUserInputError} a required field has no value, a field no definition, or an index too many entries
   * @see GuardedWriter.upsert
   */
  *upsert(id: string, given: ValueObject, how: Upserting, argumentOf: ArgumentOf): Steps<StoredDocument> {
    const strategy = how === 'CREATE' ? 'MERGE' : how;
    const definition = this.#definition;
    this.#writer.willUpsert?.(this.#collection, id);
    const fields = definition ? givenFields(definition, this.#principal, given) : given;
    const deferred = this.#checkDefined(id, (strict) => checkDefinedValue(strict, [], fields, argumentOf));
    const merges = how === 'MERGE' || how === 'UPDATE_DIFFERENT';
    const migration = definition?.migrate && migratedUpsert(definition, fields, argumentOf);
    if (migration && merges && migration.given.length > 0) this.#writer.backfill?.(migration, id);
    const before = this.#before(id);
    if (this.#limited.length > 0 && (before === undefined || merges))
      yield* this.#checkLimits(before, ({ path }) => memberAt(fields, path), argumentOf);
    const defaults = defaultsFor(definition, fields);
    const completion = this.#completion(
      argumentOf,
      upsertEffects(fields, merges),
      migration,
      before && membersLeftOut(this.#sets, before, fields, strategy),
      how === 'CREATE',
    );
    const after = this.#writer.upsert(this.#collection, id, fields, strategy, this.#isCounter, defaults, completion);
    if (deferred) throw deferred;
    return this.#limited.length === 0 ? after : yield* this.#checked(before, after, argumentOf);
  }

  /**
   * @throws {BadUserInputError} like `upsert`
   * @see GuardedWriter.update
   */
  *update(id: string, given: readonly UpdateOperation[], argumentOf: ArgumentOf): Steps<StoredDocument> {
    const asked = withStoredRemovals(this.#definition, given, () => this.#writer.get(this.#collection, id));
    const allowed = this.#definition ? givenOperations(this.#definition, this.#principal, asked) : asked;
    const deferred = this.#checkDefined(id, (strict) => {
      checkDefinedOperations(strict, allowed, argumentOf);
      const removal = allowed.find(({ path }) => this.#undefinedFields?.contains(path));
      if (removal) throw undefinedFieldError(removal.path, 'leave it out', argumentOf);
    });
    const migration = this.#definition?.migrate && migratedUpdate(this.#definition, allowed, argumentOf);
    if (migration && allowed.length > 0) this.#writer.backfill?.(migration, id);
    const before = this.#before(id);
    const operations = before ? withListsAsSets(this.#sets, before, allowed) : allowed;
    if (before) yield* this.#checkLimits(before, ({ path }) => valueGivenBy(operations, path), argumentOf);
    const completion = this.#completion(argumentOf, updateEffects(allowed), migration);
    const after = this.#writer.update(this.#collection, id, operations, this.#isCounter, completion);
    if (deferred) throw deferred;
    return this.#limited.length === 0 ? after : yield* this.#checked(before, after, argumentOf);
  }

  /**
   * Refuses undefined fields, if the collection is strict for this writer. The refusal comes before the write if that
   * could reveal a hidden value, as by a type mismatch (A40). Otherwise it waits until the rules have allowed the
   * write, because it names the defined fields.
   * @returns the error to throw after the write
   */
  #checkDefined(id: string, check: (definition: CollectionDefinition) => void): BadUserInputError | undefined {
    const definition = this.#definition;
    try {
      if (definition && (definition.strict || this.#undefinedFields)) check(definition);
      return undefined;
    } catch (error) {
      const mayReveal = this.#undefinedFields !== undefined && this.#writer.has(this.#collection, id);
      if (mayReveal || !(error instanceof BadUserInputError)) throw error;
      return error;
    }
  }

  #completion(
    argumentOf: ArgumentOf,
    effects: Effects,
    migration: MigratedWrite | undefined,
    discarded?: readonly Path[],
    isCreation = false,
  ): Completion | undefined {
    const [definition, writer] = [this.#definition, this.#writer];
    if (definition === undefined) return undefined;
    const { claims, isByCookie } = this.#principal;
    const signer = { claims, isByCookie, needsClaims: !writer.isUnlimited };
    return {
      values: new ServerValues(definition, signer, writer.time),
      isCreation,
      discarded,
      migration,
      conversions: (before, isEarlier = false) => effects.conversions(definition, before, isEarlier),
      written: (before, after) => {
        // The job that removes expired documents may do so concurrently, and an unconditional write would then leave a
        // remnant.
        if (before && hasExpired(definition, before, millisecondsOf(writer.time)))
          writer.require(after.collection, after.id);
        this.#checkRequired(definition, { before, after }, effects, argumentOf);
        checkTargetsAtCommit(writer, definition, { before, after }, argumentOf);
      },
    };
  }

  /** The document before a write, if a check needs it. */
  #before(id: string): StoredDocument | undefined {
    return this.#limited.length + this.#sets.length > 0 ? this.#writer.get(this.#collection, id) : undefined;
  }

  /** What was given is within the limits, but it may add to what the document has. */
  *#checked(before: StoredDocument | undefined, after: StoredDocument, argumentOf: ArgumentOf): Steps<StoredDocument> {
    const won = this.#writer.asIfWon(after.collection, after.id);
    for (const { state } of won ? [after, won] : [after]) {
      // A device's row has no tree that could tell what differs.
      const changed = ({ path, mayDiffer }: LimitedField) =>
        before?.state.root.map === undefined || mayDiffer(before.state, state) ? valueAt(state, path) : undefined;
      yield* this.#checkLimits(before, changed, argumentOf);
    }
    return after;
  }

  *#checkLimits(
    before: StoredDocument | undefined,
    written: (field: LimitedField) => Value | undefined,
    argumentOf: ArgumentOf,
  ): Steps<void> {
    const overfull = yield* overfullField(this.#limited, before, written);
    if (overfull !== undefined) throw overfullError(overfull, argumentOf);
  }

  /** Judges whole documents: a write may hide a field from its writer, and the field keeps its value. */
  #checkRequired(
    definition: CollectionDefinition,
    { before, after }: { readonly before: StoredDocument | undefined; readonly after: StoredDocument },
    effects: Effects,
    argumentOf: ArgumentOf,
  ): void {
    const { required } = definition;
    if (required === undefined) return;
    // An implied default does not excuse a write that clears its field, or drops another value.
    const stored = asStored(after);
    const isDropped = (path: Path) => {
      const former = before && valueAt(before.state, path);
      return former != null && !effects.writesWithin(path) && !equalValues(former, valueAt(after.state, path));
    };
    const demanded = stored === after ? [] : required.filter((path) => isDropped(path) || effects.clears(path, before));
    const lost = fieldLost(required, before, after) ?? fieldLost(demanded, before, stored);
    if (lost === undefined) return;
    const name = formatKeypath(namedPath(rootOf(definition), lost));
    throw new BadUserInputError(argumentOf(lost), `${name} is required: ${remedyFor(definition, lost)}`);
  }
}

const upsertEffects = (fields: ValueObject, merges: boolean): Effects => ({
  conversions(definition, before, isEarlier) {
    if (!merges) return [];
    const changesPart = (path: Path, value: ValueObject) => {
      const given = memberAt(fields, path);
      return isValueObject(given) && !equalValues(given, value);
    };
    return [
      ...straysBeforeUpsert(definition, asStored(before), fields),
      ...countersBeforeUpsert(definition, before, fields, isEarlier),
      ...impliedBeforeWrite(definition, before, changesPart),
    ];
  },
  clears: (path, before) => (merges || before === undefined) && memberAt(fields, path) === null,
  writesWithin: (path) => isValueObject(memberAt(fields, path)),
});

const updateEffects = (operations: readonly UpdateOperation[]): Effects => ({
  conversions(definition, before) {
    const changesPart = (field: Path) => writesWithin(operations, field);
    return [
      ...straysBeforeUpdate(definition, asStored(before), operations),
      ...impliedBeforeWrite(definition, before, changesPart),
    ];
  },
  clears: (path) => operations.some((operation) => clears(operation, path)),
  writesWithin: (path) => writesWithin(operations, path),
});

const writesWithin = (operations: readonly UpdateOperation[], field: Path): boolean =>
  operations.some(({ path }) => path.length > field.length && isWithin(path, field));

function clears(operation: UpdateOperation, field: Path): boolean {
  const { kind, path } = operation;
  if (kind === 'remove') return equalValues(path, field);
  return kind === 'set' && isWithin(field, path) && memberAt(operation.value, field.slice(path.length)) === null;
}

function migratedUpsert(definition: CollectionDefinition, fields: ValueObject, argumentOf: ArgumentOf): MigratedWrite {
  const entries = Object.entries(fields);
  const replaced = entries.flatMap(([key, value]) => (isValueObject(value) ? [] : key));
  return { definition, given: entries.map(([key, value]) => ({ path: [key], value })), replaced, argumentOf };
}

function migratedUpdate(
  definition: CollectionDefinition,
  given: readonly UpdateOperation[],
  argumentOf: ArgumentOf,
): MigratedWrite {
  const replaced = given.flatMap(({ kind, path }) =>
    path.length === 1 && ['set', 'remove'].includes(kind) ? path : [],
  );
  return { definition, given, replaced, argumentOf };
}

function remedyFor(definition: CollectionDefinition, required: Path): string {
  const source = serverFieldAt(definition, required)?.source;
  if (source?.kind === 'claim') return 'write with a token that has its claim, or give it a value as the admin';
  const per = source?.kind === 'sequence' ? source.per : [];
  return `give ${per.join(' and ') || 'it'} a value other than null`;
}
