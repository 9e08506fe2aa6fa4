/**
 * Gives the fields of `onCreate` and `onWrite` their values, and keeps the other writes of a document away from all
 * fields that the server sets.
 */
import { ForbiddenError } from '../common/errors.ts';
import { claimAs, claimAt } from '../definitions/claims.ts';
import type { CollectionDefinition, FieldDefinition } from '../definitions/definitions.ts';
import { readAs } from '../definitions/kinds.ts';
import { memberAt } from '../definitions/required.ts';
import { isServerSet, type ServerField, serverFieldsOf, timeAs } from '../definitions/server-fields.ts';
import { failureOf } from '../definitions/value-checks.ts';
import { fieldAt, fieldBelow, kindName, rootOf } from '../definitions/values.ts';
import { millisecondsOf } from '../replica/crdt/clock.ts';
import { valueAt } from '../replica/crdt/document.ts';
import type { DocumentNode } from '../replica/crdt/document-node.ts';
import { shownType } from '../replica/crdt/node.ts';
import type { Time } from '../replica/crdt/version.ts';
import { DraftWriter } from '../replica/crdt/writers.ts';
import { DocumentDraft, type UpdateOperation, type WriteStrategy } from '../replica/crdt/writes.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { formatKeypath, isWithin, type Path } from '../replica/values/keypath.ts';
import { emptyObject, isValueObject, type Value, type ValueObject } from '../replica/values/value.ts';
import type { Principal } from './principal.ts';
import { Refusal } from './refusals.ts';

/** The fields of an upsert without those that the server sets, unless the admin gives them. */
export function givenFields(
  definition: CollectionDefinition,
  { isAdmin }: Principal,
  fields: ValueObject,
): ValueObject {
  return isAdmin || serverFieldsOf(definition).length === 0 ? fields : withoutServerFields(definition, fields);
}

/** Like `givenFields`, for an update. */
export function givenOperations(
  definition: CollectionDefinition,
  { isAdmin }: Principal,
  operations: readonly UpdateOperation[],
): readonly UpdateOperation[] {
  const serverFields = serverFieldsOf(definition);
  if (isAdmin || serverFields.length === 0) return operations;
  return operations.flatMap((operation): UpdateOperation[] => {
    if (serverFields.some(({ path }) => isWithin(operation.path, path))) return [];
    if (operation.kind !== 'set') return [operation];
    return [
      { ...operation, value: withoutServerPart(fieldBelow(rootOf(definition), operation.path), operation.value) },
    ];
  });
}

const withoutServerPart = (field: FieldDefinition | undefined, value: Value): Value =>
  field?.kind === 'map' && isValueObject(value) ? withoutServerFields(field, value) : value;

function withoutServerFields({ fields }: Pick<CollectionDefinition, 'fields'>, given: ValueObject): ValueObject {
  const others = emptyObject();
  for (const key in given) {
    const field = fieldAt(fields, key);
    if (!isServerSet(field)) others[key] = withoutServerPart(field, given[key] ?? null);
  }
  return others;
}

/** Whose claims a write takes. */
export interface Signer {
  readonly claims: ValueObject;
  /** False for those whom no rule limits: they may have no token, and the field then stays as it is. */
  readonly needsClaims: boolean;
  /** Set if the user has never seen the claims, so that an error must not quote them. */
  readonly isByCookie?: true | undefined;
}

/** Signs the writes of `onRemove`: their documents may be hidden from the remover, whose name would open them. */
export const nobody: Signer = { claims: {}, needsClaims: false };

/** Completes the writes of one collection in one run of a transaction. */
export class ServerValues {
  readonly #collection: string;
  readonly #fields: readonly ServerField[];
  readonly #signer: Signer;
  readonly #time: Time;

  /** @param time that of the transaction */
  constructor(definition: CollectionDefinition, signer: Signer, time: Time) {
    this.#collection = definition.name;
    this.#fields = serverFieldsOf(definition);
    this.#signer = signer;
    this.#time = time;
  }

  get paths(): readonly Path[] {
    return this.#fields.map(({ path }) => path);
  }

  /**
   * The fields to store for those that an upsert gives.
   * @param before with its hidden fields; undefined if the upsert creates the document
   * @throws {ForbiddenError} a claim is missing, or does not fit its field
   */
  fields(given: ValueObject, strategy: WriteStrategy, before: StoredDocument | undefined): ValueObject {
    if (this.#fields.length === 0) return given;
    let fields = before === undefined ? given : this.#keepingServerFields(given, [], before);
    if (before !== undefined && !isWrite(fields, strategy, before)) return fields;
    for (const field of this.#fields) {
      if ((before !== undefined && field.on === 'create') || memberAt(given, field.path) !== undefined) continue;
      const value = this.#valueOf(field, before ? 'update' : 'create');
      if (value !== undefined) fields = withMember(fields, field.path, value, [], before);
    }
    return fields;
  }

  /** The operations to carry out for those that an update gives. @throws {ForbiddenError} like `fields` */
  operations(given: readonly UpdateOperation[], before: StoredDocument): readonly UpdateOperation[] {
    if (this.#fields.length === 0 || given.length === 0) return given;
    const operations = this.#mapsMadeIn(before);
    for (const operation of given) operations.push(...this.#aroundServerFields(operation, before, operations));
    return [...operations, ...this.#stamps(given)];
  }

  /** The operations that follow a write which the server has made itself. */
  stampsOf(written: StoredDocument): readonly UpdateOperation[] {
    const stamps = this.#stamps([]);
    return stamps.length === 0 ? stamps : [...this.#mapsMadeIn(written), ...stamps];
  }

  #stamps(given: readonly UpdateOperation[]): readonly UpdateOperation[] {
    return this.#fields.flatMap((field) => {
      if (field.on === 'create' || given.some((operation) => names(operation, field.path))) return [];
      const value = this.#valueOf(field, 'update');
      return value === undefined ? [] : [set(field.path, value)];
    });
  }

  /** Undefined for a sequence, whose number is taken beneath this writer. */
  #valueOf({ path, field, source, on }: ServerField, action: 'create' | 'update'): Value | undefined {
    if (source.kind !== 'claim') return source.kind === 'now' ? timeAs(field, millisecondsOf(this.#time)) : undefined;
    const claim = claimAt(this.#signer.claims, source.path);
    if (claim === undefined && !this.#signer.needsClaims) return undefined;
    const value = claim === undefined ? undefined : claimAs(field, claim);
    const read = value === undefined ? undefined : readAs(field, value, failureOf);
    if (read !== undefined && 'value' in read) return read.value;
    const failedCheck = read && (this.#signer.isByCookie ? 'does not fit the field' : read.problem);
    const problem = claim === undefined ? 'is missing' : (failedCheck ?? `is not ${kindName(field)}`);
    const name = formatKeypath(path);
    const rule = `${name}.${on === 'create' ? 'onCreate' : 'onWrite'}`;
    const cause = new Refusal({ collection: this.#collection, action, field: name }, [{ rule, failed: 'claim' }]);
    throw new ForbiddenError(
      `${name} of ${JSON.stringify(this.#collection)} takes the claim ${formatKeypath(source.path)}, which ${problem}: sign in with a token that has a fitting one`,
      { refusal: cause.members, cause },
    );
  }

  /** Whether a map at this keypath has a field that the server sets, at any depth. */
  #holdsServerField(above: Path): boolean {
    return this.#fields.some(({ path }) => path.length > above.length && isWithin(path, above));
  }

  #isServerField(at: Path): boolean {
    return this.#fields.some(({ path }) => path.length === at.length && isWithin(path, at));
  }

  /** Null in the place of a map with fields of the server becomes null for each of its other members. */
  #keepingServerFields(given: ValueObject, above: Path, before: StoredDocument): ValueObject {
    const fields = Object.assign(emptyObject(), hiddenByWrite(before, above), given);
    for (const key in given) {
      const path = [...above, key];
      if (!this.#holdsServerField(path)) continue;
      const value = given[key];
      const others = keysAt(before, path).filter((member) => !this.#isServerField([...path, member]));
      const members = isValueObject(value) ? value : Object.fromEntries(others.map((member) => [member, null]));
      fields[key] = this.#keepingServerFields(members, path, before);
    }
    return fields;
  }

  /**
   * Replaces or removes a map with fields of the server member by member. Writing their values again would settle
   * their conflicts, and undo a concurrent correction by the admin.
   * @param earlier the operations before this one, which may have added members
   */
  #aroundServerFields(
    operation: UpdateOperation,
    before: StoredDocument,
    earlier: readonly UpdateOperation[],
  ): readonly UpdateOperation[] {
    const { kind, path } = operation;
    if ((kind !== 'set' && kind !== 'remove') || !this.#holdsServerField(path)) return [operation];
    const given = operation.kind === 'set' && isValueObject(operation.value) ? operation.value : emptyObject();
    const added = earlier.flatMap((other) =>
      isWithin(other.path, path) ? other.path.slice(path.length, path.length + 1) : [],
    );
    const removals = [...new Set([...keysAt(before, path), ...added])]
      .map((key): UpdateOperation => ({ kind: 'remove', path: [...path, key] }))
      .filter((removal) => !this.#isServerField(removal.path));
    const settings = Object.entries(given).map(([key, value]) => set([...path, key], value));
    return [...removals, ...settings].flatMap((each) => this.#aroundServerFields(each, before, earlier));
  }

  /** Data from before the definition may have another value in the place of a map: no member could be set there. */
  #mapsMadeIn(before: StoredDocument): UpdateOperation[] {
    return this.#fields.flatMap(({ path }) => {
      const above = path.map((_, depth) => path.slice(0, depth)).find((map) => isOtherThanMap(before, map));
      return above === undefined ? [] : [set(above, hiddenByWrite(before, above))];
    });
  }
}

const set = (path: Path, value: Value): UpdateOperation => ({ kind: 'set', path, value, as: undefined });

/** Whether an operation gives or removes this very field. */
const names = (operation: UpdateOperation, path: Path): boolean =>
  isWithin(operation.path, path) ||
  (operation.kind === 'set' &&
    isWithin(path, operation.path) &&
    memberAt(operation.value, path.slice(operation.path.length)) !== undefined);

/** Whether an upsert of an existing document writes. Those that only insert leave all its fields alone anyway. */
function isWrite(fields: ValueObject, strategy: WriteStrategy, { state }: StoredDocument): boolean {
  if (Object.keys(fields).length === 0) return false;
  if (strategy !== 'UPDATE_DIFFERENT') return strategy === 'MERGE';
  const trial = new DocumentDraft(state, new DraftWriter('', 0, 0));
  trial.upsert(fields, strategy, () => false);
  return trial.operations.length > 0;
}

function keysAt({ state }: StoredDocument, path: Path): readonly string[] {
  const value = valueAt(state, path);
  return isValueObject(value) ? Object.keys(value) : [];
}

function isOtherThanMap({ state }: StoredDocument, path: Path): boolean {
  const node = path.reduce<DocumentNode | undefined>((above, key) => above?.map?.get(key), state.root);
  const type = node && shownType(node);
  return type !== undefined && type !== 'MAP';
}

/** The members of an object that is stored whole, which a write of one member would replace. */
function hiddenByWrite(before: StoredDocument | undefined, path: Path): ValueObject {
  const value = before && isOtherThanMap(before, path) ? valueAt(before.state, path) : undefined;
  return isValueObject(value) ? value : emptyObject();
}

function withMember(
  object: ValueObject,
  [key = '', ...below]: Path,
  value: Value,
  above: Path,
  before: StoredDocument | undefined,
): ValueObject {
  const [path, given] = [[...above, key], object[key]];
  const member =
    below.length === 0
      ? value
      : withMember(isValueObject(given) ? given : hiddenByWrite(before, path), below, value, path, before);
  return Object.assign(emptyObject(), object, { [key]: member });
}
