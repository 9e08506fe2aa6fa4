/**
 * Runs a query that the device can answer only in part. A field that it cannot answer, a hole, affects no other field.
 * It gets the server's value, or else a partial value if the request allows that, or else an error at its path.
 *
 * A document inside a server's value is shown from its row, if the device has that. A resolver that lacks only counts
 * runs with the server's numbers.
 */
import type { FormattedExecutionResult } from 'graphql';
import { identityKey } from '../../../common/identity-key.ts';
import { memoized } from '../../../common/memoized.ts';
import type { CollectionDefinition } from '../../../definitions/definitions.ts';
import { referenceShownBy, storedKey } from '../../../definitions/names.ts';
import { memberAt } from '../../../definitions/required.ts';
import { definedFields } from '../../../definitions/values.ts';
import { attachmentsCollection } from '../../../replica/values/collections.ts';
import { equalValues } from '../../../replica/values/value.ts';
import type { TypedDocument } from '../../../resolvers/nodes.ts';
import type { LocalRequest, Merged } from '../engine-types.ts';
import { Execution, type Hole, isTyped, type Memory } from '../execution.ts';
import type { Plan, PlannedField } from '../plan.ts';
import type { Shortage } from '../reader.ts';
import type { IdRead } from '../reads.ts';
import { holeError, type NotSyncedError, needsServer } from '../results.ts';
import { ConfirmedRow, rowOf, type Slot, WrittenRow } from '../row.ts';
import { addressOfCount, addressOfCountMark } from './counts.ts';
import type { QueryReader, ServedCount } from './query-reader.ts';
import type { Selection } from './selection.ts';
import {
  type Address,
  type Data,
  eachObject,
  Failure,
  identityOf,
  isData,
  isStub,
  type KeptValue,
  keyOfAddress,
  mapObjects,
  stubOf,
} from './server-values.ts';

export interface Query {
  readonly request: LocalRequest;
  readonly plan: Plan;
  readonly selection: Selection;
  readonly memory: Memory;
}

/**
 * By a document in a server's value: what an unsent write has made of it. The confirmation may take the row from the
 * device before the server's next value replaces that object.
 */
const writtenSlots = new WeakMap<Data, Slot>();

const guardedPaths = memoized((definition: CollectionDefinition) =>
  definedFields(definition).flatMap(({ path, field }) => (field.read ? [path] : [])),
);

/** An attachment owns its `url`, as a write may put another file into its field. */
const isAttachment = (parent: unknown): parent is { readonly id: string } =>
  isData(parent) && 'through' in parent && typeof parent.id === 'string';

const holdsList = ({ shape }: PlannedField): boolean => shape.kind === 'list' || shape.kind === 'object';

export class QueryExecution extends Execution {
  /** Also those that are filled. */
  override holes: Hole[] = [];
  readonly shortages: Shortage[] = [];
  readonly #reader: QueryReader;
  readonly #query: Query;
  /** The keys of the holes that have no value. */
  readonly #unfilled: string[] = [];
  readonly #kept: KeptValue[] = [];
  /** The server's numbers that resolvers have used, by key. */
  readonly #counts = new Map<string, number>();
  /** By a document in a server's value that is shown from its row. */
  readonly #stubs = new WeakMap<object, unknown>();
  readonly #marks: { stale?: true; partial?: true } = {};
  #owner: { readonly name: IdRead; readonly depth: number } | undefined;
  /** The document within a server's value whose fields are being resolved. */
  #overlaid: TypedDocument | undefined;
  #isMergeable = true;
  /** Whether the field that is being resolved lies within something that an unsent write has added. */
  #isWithinUnsent = false;

  constructor(reader: QueryReader, query: Query) {
    super(reader, query.memory);
    this.#reader = reader;
    this.#query = query;
  }

  /** Whether some resolver has seen only a part of the server's rows, or a count that may not fit them. */
  get hasGuessedRows(): boolean {
    return this.shortages.length > 0 || this.#marks.partial === true || this.#counts.size > 0;
  }

  /** @param result of `run` @returns undefined if the server's values cannot be matched to the device's documents */
  merged({ data, errors }: FormattedExecutionResult, fields: readonly PlannedField[]): Merged | undefined {
    if (!this.#isMergeable) return undefined;
    const isUnfilled = (key: string) =>
      this.#unfilled.includes(keyOfAddress({ owner: undefined, place: '', path: [key] }));
    const roots = fields.filter(({ name }) => name !== '__typename');
    const hasData = roots.some(({ key }) => !isUnfilled(key));
    const result = { ...(hasData && { data }), ...(errors && { errors }), extensions: this.#marks };
    return { result, unfilled: this.#unfilled, kept: this.#kept };
  }

  protected override document(fields: readonly PlannedField[], typed: TypedDocument): Data | null {
    return this.#ownedBy(typed.document, () => super.document(fields, typed));
  }

  protected override object(fields: readonly PlannedField[], parent: unknown): Data | null {
    if (!isAttachment(parent)) return super.object(fields, parent);
    return this.#ownedBy({ collection: attachmentsCollection, id: parent.id }, () => super.object(fields, parent));
  }

  protected override field(field: PlannedField, parent: unknown): unknown {
    const { servedCounts } = this.#reader;
    const { length } = servedCounts;
    const wasWithinUnsent = this.#isWithinUnsent;
    this.#isWithinUnsent ||= this.#isUnsent(field, parent);
    const value = this.#resolved(field, parent);
    this.#isWithinUnsent = wasWithinUnsent;
    if (servedCounts.length > length) this.#noteCounts(field, parent, servedCounts.splice(length));
    return value;
  }

  /** A served count is a filled hole: the query stays live at the server, and its result is stale without it. */
  #noteCounts(field: PlannedField, parent: unknown, counts: readonly ServedCount[]): void {
    this.#marks.stale = true;
    for (const { key, value, reason } of counts) {
      super.missed(field, parent, reason);
      if (!this.#counts.has(key)) this.#keepPlain(addressOfCount(key), value);
      this.#counts.set(key, value);
    }
    if (holdsList(field)) this.#keepPlain(addressOfCountMark(this.#address()), true);
  }

  #keepPlain(address: Address, value: number | boolean): void {
    if (this.#query.request.keepsValues)
      this.#kept.push({ key: keyOfAddress(address), value, owner: address.owner, documents: [] });
  }

  /** Whether an unsent write has created the field's document, or has changed the field, such as an attachment. */
  #isUnsent({ name }: PlannedField, parent: unknown): boolean {
    if (!isTyped(parent) || !(parent.document instanceof WrittenRow)) return false;
    const { definition, document } = parent;
    const confirmed = this.#reader.confirmed(document.collection, document.id);
    const key = storedKey(definition.fields, name);
    return !confirmed || !equalValues(document.fields[key] ?? null, confirmed.fields[key] ?? null);
  }

  #resolved(field: PlannedField, parent: unknown): unknown {
    const reader = this.#reader;
    if (this.#overlaid && parent === this.#overlaid && this.#mayBeConcealed(field, this.#overlaid))
      return this.missed(field, parent, needsServer(`the field ${field.name}`));
    const shortageCount = reader.shortages.length;
    const errorCount = this.errors.length;
    const unfilledCount = this.#unfilled.length;
    reader.missedTarget = undefined;
    const value = super.field(field, parent);
    if (reader.shortages.length === shortageCount) return value;

    const own = reader.shortages.splice(shortageCount);
    for (const shortage of own) {
      this.shortages.push(shortage);
      super.missed(field, parent, shortage.error);
    }
    const lacking = own.find(({ isShort }) => !isShort);
    if (lacking === undefined) {
      this.#marks.partial = true;
      return value;
    }
    if (lacking.isTold && this.#valueAt(this.#address()) === undefined) return value;
    this.errors.length = errorCount;
    this.#unfilled.length = unfilledCount;
    reader.missedTarget = undefined;
    return this.#filled(field, parent, lacking.error);
  }

  protected override missed(field: PlannedField, parent: unknown, reason: NotSyncedError): unknown {
    super.missed(field, parent, reason);
    return this.#filled(field, parent, reason);
  }

  #ownedBy(name: IdRead, resolve: () => Data | null): Data | null {
    const outer = this.#owner;
    this.#owner = { name, depth: this.path.length };
    const data = resolve();
    this.#owner = outer;
    return data;
  }

  #address(): Address {
    const { name, depth = 0 } = this.#owner ?? {};
    const place = this.#query.selection.at(this.path.slice(0, depth))?.place ?? '';
    return { owner: name && { collection: name.collection, id: name.id }, place, path: this.path.slice(depth) };
  }

  #valueAt(address: Address): unknown {
    try {
      return this.#query.request.values?.at(address);
    } catch {
      this.#isMergeable = false;
      return undefined;
    }
  }

  /** Undefined stands for a null that does not bubble. */
  #filled(field: PlannedField, parent: unknown, reason: NotSyncedError): unknown {
    const { request } = this.#query;
    const address = this.#address();
    const selection = this.#query.selection.at(this.path);
    const value = selection && this.#serverValue(field, parent, address, selection);
    if (selection && value !== undefined && !this.#lacksRow(value)) {
      const { length } = this.errors;
      const shown = this.#shown(value, selection);
      this.#marks.stale = true;
      if (request.keepsValues && this.errors.length === length) this.#keep(address, value, selection);
      return shown ?? undefined;
    }
    const mayBePartial = request.partial === true || (request.partial && holdsList(field));
    const partial = mayBePartial ? this.#partialValue(field, parent) : undefined;
    if (partial !== undefined) {
      this.#marks.partial = true;
      return partial;
    }
    this.#leaveUnfilled(reason, field.isNonNull);
    return undefined;
  }

  /** @param isNonNull by default true, because the type of a field within a server's value is unknown */
  #leaveUnfilled(reason: NotSyncedError, isNonNull = true): void {
    this.#unfilled.push(keyOfAddress(this.#address()));
    // The libraries leave out a row with a hole that is marked, and apps rely on seeing their unsent writes offline.
    const isMarked = !this.#isWithinUnsent || this.#query.request.strictNonNull === true;
    this.errors.push(holeError(reason, [...this.path], isNonNull && isMarked));
  }

  /** A stored value has only the id of a document, which is of no use without the row. */
  #lacksRow(value: unknown): boolean {
    if (!isData(value)) return false;
    const identity = identityOf(value);
    return identity !== undefined && isStub(value) && this.#slotOf(identity, value) === undefined;
  }

  /** A write may have changed a reference, so its value is the document that the row names now. */
  #serverValue({ name, shape }: PlannedField, parent: unknown, address: Address, { place }: Selection): unknown {
    const value = this.#valueAt(address);
    const target = shape.kind === 'document' ? this.#reader.missedTarget : undefined;
    if (target === undefined) return value;
    const isOther = isData(value)
      ? (identityOf(value) ?? target).id !== target.id
      : this.#isUnsentReference(parent, name, target);
    if (value && !isOther) return value;
    return this.#valueAt({ owner: target, place, path: [] }) ?? (isOther ? undefined : value);
  }

  /** The server's `null` for a reference says nothing about a target that an unsent write has set since. */
  #isUnsentReference(parent: unknown, name: string, target: IdRead): boolean {
    if (!isTyped(parent) || !(parent.document instanceof WrittenRow)) return false;
    const { definition, document } = parent;
    const key = storedKey(definition.fields, name);
    if (rowOf(document).fields[key] !== target.id) return false;
    return this.#reader.confirmed(document.collection, document.id)?.fields[key] !== target.id;
  }

  #isInNewRow(): boolean {
    const { owner } = this.#address();
    if (owner === undefined) return false;
    const isWritten = this.#reader.slot(owner.collection, owner.id) instanceof WrittenRow;
    return isWritten && this.#reader.confirmed(owner.collection, owner.id) === undefined;
  }

  #partialValue(field: PlannedField, parent: unknown): unknown {
    const reader = this.#reader;
    try {
      // A row that has moved into a stored page may need a count of its own. That must not cost the whole page.
      const guessesCounts = this.#valueAt(addressOfCountMark(this.#address())) === true;
      const leniency = { partial: this.#query.request.partial, isInNewRow: this.#isInNewRow(), guessesCounts };
      const value = reader.leniently(leniency, () => field.resolve(parent, field.args, reader.context, field.info));
      return value == null && field.shape.isRequired
        ? undefined
        : super.field({ ...field, resolve: () => value }, parent);
    } catch (error) {
      // A shared resolver may fail at a row that the server would find. A pause is no Error.
      if (error instanceof Error) return undefined;
      throw error;
    }
  }

  /** Undefined for a document that is removed, and for an item of a list that only wraps one, such as an edge. */
  #shown(value: unknown, selection: Selection | undefined, isItem = false): unknown {
    if (value instanceof Failure) return this.#shownFailure(value);
    if (typeof value === 'string') return this.#reader.withOwnUrl(value);
    if (Array.isArray(value)) return this.#shownItems(value, selection);
    if (selection === undefined || selection.isLeaf || !isData(value)) return value;
    const identity = identityOf(value);
    const slot = identity && this.#slotOf(identity, value);
    const definition = identity?.isTyped && this.#reader.context.definitions.get(identity.collection);
    const fields = slot && definition && this.#query.plan.fieldsOf(definition.type, selection.nodes);
    if (slot && definition && fields) {
      this.#stubs.set(value, stubOf(value));
      return this.#shownRow(fields, { definition, document: slot });
    }
    if (slot === null || (identity && isStub(value))) return undefined;
    return this.#shownMembers(value, selection, isItem && identity === undefined);
  }

  #shownFailure({ errors }: Failure): null {
    for (const error of errors) this.errors.push({ ...error, path: [...this.path, ...(error.path ?? [])] });
    return null;
  }

  /** @param isWrapper whether the object leaves its list together with a document that it contains */
  #shownMembers({ [identityKey]: _, ...data }: Data, selection: Selection, isWrapper: boolean): Data | undefined {
    for (const key in data) {
      this.path.push(key);
      const member = this.#shown(data[key], selection.members.get(key));
      if (member === undefined && !isWrapper && this.#lacksRow(data[key]))
        this.#leaveUnfilled(needsServer(`the field ${key}`));
      this.path.pop();
      if (member === undefined && isWrapper) return undefined;
      data[key] = member ?? null;
    }
    return data;
  }

  #shownItems(values: readonly unknown[], selection: Selection | undefined): readonly unknown[] {
    const items: unknown[] = [];
    for (const value of values) {
      this.path.push(items.length);
      const item = this.#shown(value, selection, true);
      this.path.pop();
      if (item !== undefined) items.push(item);
    }
    return items;
  }

  #shownRow(fields: readonly PlannedField[], typed: TypedDocument): Data | null {
    const outer = this.#overlaid;
    this.#overlaid = typed;
    const data = this.document(fields, typed);
    this.#overlaid = outer;
    return data;
  }

  #slotOf({ collection, id }: IdRead, value: Data): Slot {
    const slot = this.#reader.slot(collection, id);
    if (slot === undefined) return writtenSlots.get(value);
    writtenSlots.set(value, slot instanceof ConfirmedRow ? undefined : slot);
    return slot;
  }

  /** With `asAdmin`, a resolver can show a field that the rules keep out of the user's row. */
  #mayBeConcealed({ name }: PlannedField, { definition, document }: TypedDocument): boolean {
    const paths = guardedPaths(definition);
    if (paths.length === 0) return false;
    const key = referenceShownBy(definition.fields, name) ?? storedKey(definition.fields, name);
    const rows = [rowOf(document), this.#reader.confirmed(document.collection, document.id)];
    return paths.some(
      (path) => path[0] === key && rows.every((row) => !row || memberAt(row.fields, path) === undefined),
    );
  }

  #keep(address: Address, given: unknown, selection: Selection): void {
    const documents: IdRead[] = [];
    eachObject(given, selection, (object) => {
      const identity = identityOf(object);
      if (identity) documents.push({ collection: identity.collection, id: identity.id });
    });
    const value = mapObjects(given, selection, (object) => object, this.#stubs);
    this.#kept.push({ key: keyOfAddress(address), value, owner: address.owner, documents });
  }
}
