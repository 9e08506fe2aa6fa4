/** Tries what a principal may do with sample documents, without a server. `npx tideline test-access` asks. */

import type { AttachmentAccess } from '../../access/attachments.ts';
import { withGrantedRoles } from '../../access/granted-roles.ts';
import { GuardedReader } from '../../access/guarded-reader.ts';
import { GuardedWriter } from '../../access/guarded-writer.ts';
import type { Principal } from '../../access/principal.ts';
import { explainRefusal, refusalIn } from '../../access/refusals.ts';
import type { Rights } from '../../access/rights.ts';
import { rightsByRules } from '../../access/rules.ts';
import { givenFields, givenOperations, ServerValues } from '../../access/server-values.ts';
import { BadUserInputError, ForbiddenError } from '../../common/errors.ts';
import { invariant } from '../../common/invariant.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { defaultsFor } from '../../definitions/required.ts';
import type { Checks } from '../../replica/checks.ts';
import { DraftWriter } from '../../replica/crdt/writers.ts';
import { DocumentDraft, type UpdateOperation, type WriteStrategy } from '../../replica/crdt/writes.ts';
import { atOnce } from '../../replica/environment/turns.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { CounterPaths, DocumentWriter } from '../../replica/transaction.ts';
import type { Path } from '../../replica/values/keypath.ts';
import type { ValueObject } from '../../replica/values/value.ts';

export type Action =
  /** Reads a document, or one field of it. */
  | { readonly kind: 'read'; readonly field: Path | undefined }
  | { readonly kind: 'create'; readonly fields: ValueObject }
  | { readonly kind: 'update'; readonly operations: readonly UpdateOperation[] }
  | { readonly kind: 'remove' };

export interface Trial {
  readonly principal: Principal;
  readonly collection: string;
  readonly id: string;
  readonly action: Action;
  /** The custom mutation that makes the write; undefined for a generated one. */
  readonly mutation: string | undefined;
}

/** The rules do not decide about what else a removal changes. */
const withoutDependents = checkDefinitions({});

export interface Verdict {
  readonly isAllowed: boolean;
  /** The rule that allows the action, or why each refuses it. */
  readonly reason: string;
}

/** Judges as the server does for `viewAs`. @throws {TypeMismatchError} the action cannot be done */
export function verdictOn(asked: Trial, definitions: Definitions, documents: SampleDocuments): Verdict {
  const trial = { ...asked, principal: withGrantedRoles(definitions, documents, asked.principal) };
  const { principal, collection, id, action } = trial;
  const rights = rightsByRules(definitions)({ ...principal, viewed: 'explained' });
  const refusal = refusalOf(trial, rights, definitions, documents);
  if (refusal !== undefined) return { isAllowed: false, reason: refusal };
  if (action.kind === 'read') new GuardedReader(documents, rights, principal.subject).get(collection, id);
  const decision = rights.decisions?.all.find((one) => one.id === id && one.action === action.kind && !one.field);
  const rule = decision?.rules.find(({ failed }) => failed === undefined)?.rule;
  invariant(rule !== undefined, 'a rule has allowed the action');
  return { isAllowed: true, reason: `${rule} of ${collection} allows it` };
}

function refusalOf(trial: Trial, rights: Rights, definitions: Definitions, documents: SampleDocuments) {
  const { principal, collection, id, action, mutation } = trial;
  const document = documents.get(collection, id);
  const field = action.kind === 'read' ? action.field : undefined;
  const hidden = document && rights.whyHidden(document, documents, field);
  if (hidden !== undefined) return explainRefusal(hidden);
  try {
    write(trial, new TrialWriter(documents, rights, principal.subject, undefined, undefined, mutation), definitions);
    return undefined;
  } catch (error) {
    if (!(error instanceof ForbiddenError || error instanceof BadUserInputError)) throw error;
    const refusal = refusalIn(error);
    return refusal ? explainRefusal(refusal) : error.message;
  }
}

/** The rules judge the values that the server sets, too. */
function write({ principal, collection, id, action }: Trial, writer: GuardedWriter, definitions: Definitions): void {
  const definition = definitions.get(collection);
  const isCounter = (path: Path) => definitions.isCounter(collection, path);
  const signer = { claims: principal.claims, needsClaims: true };
  const completion = definition && { values: new ServerValues(definition, signer, writer.time), written: () => {} };
  if (action.kind === 'create') {
    const fields = definition ? givenFields(definition, principal, action.fields) : action.fields;
    writer.upsert(collection, id, fields, 'MERGE', isCounter, defaultsFor(definition, fields), completion);
  } else if (action.kind === 'update') {
    const operations = definition ? givenOperations(definition, principal, action.operations) : action.operations;
    writer.update(collection, id, operations, isCounter, completion);
  } else if (action.kind === 'remove') atOnce(writer.remove(collection, id, withoutDependents));
}

/** The rules alone decide: every attachment counts as uploaded by the principal. */
class TrialWriter extends GuardedWriter {
  override accessTo(): AttachmentAccess {
    return { through: undefined };
  }
}

/** Documents to try actions on: a write returns what would come to be, and changes nothing. */
export class SampleDocuments implements DocumentWriter {
  readonly isEarlier = false;
  readonly time = 0;
  readonly checks: Checks = {
    isChecked: false,
    reader: this,
    readDocument() {},
    readField() {},
    validateField() {},
    readQuery() {},
  };
  readonly #byCollection = new Map<string, Map<string, StoredDocument>>();

  add(collection: string, id: string, fields: ValueObject, isCounter: CounterPaths): void {
    this.#byCollection
      .getOrInsertComputed(collection, () => new Map())
      .set(id, this.upsert(collection, id, fields, 'MERGE', isCounter));
  }

  get(collection: string, id: string): StoredDocument | undefined {
    return this.#byCollection.get(collection)?.get(id);
  }

  stored(collection: string, id: string): StoredDocument | undefined {
    return this.get(collection, id);
  }

  all(collection: string): Iterable<StoredDocument> {
    return this.#byCollection.get(collection)?.values() ?? [];
  }

  collections(): Iterable<string> {
    return this.#byCollection.keys();
  }

  count(collection: string): number {
    return this.#byCollection.get(collection)?.size ?? 0;
  }

  index(): undefined {}

  loggedIndex(): undefined {}

  asOfNow<Result>(write: () => Result): Result {
    return write();
  }

  hasUnseen(): boolean {
    return false;
  }

  asIfWon(): undefined {}

  postpone(): void {}

  decides(): boolean {
    return true;
  }

  isRemoved(): boolean {
    return false;
  }

  documentsWith(): Iterable<never> {
    return [];
  }

  noteQuery(): void {}

  upsert(
    collection: string,
    id: string,
    fields: ValueObject,
    strategy: WriteStrategy,
    isCounter: CounterPaths,
    defaults?: ValueObject,
  ) {
    return this.#written(collection, id, (draft) => draft.upsert(fields, strategy, isCounter, undefined, defaults));
  }

  update(collection: string, id: string, operations: readonly UpdateOperation[], isCounter: CounterPaths) {
    return this.#written(collection, id, (draft) => {
      for (const operation of operations) draft.update(operation, isCounter);
    });
  }

  atomically<Result>(write: () => Result): Result {
    return write();
  }

  /** Rules do not decide about what a commit checks. */
  atCommit(): void {}

  atEnd(): void {}

  redo(): void {}

  beginUndo = () => () => {};

  restore(): undefined {}

  noteAdmin(): void {}

  require(): void {}

  requireUnchanged(): void {}

  remove(): boolean {
    return true;
  }

  evict(): boolean {
    return true;
  }

  #written(collection: string, id: string, write: (draft: DocumentDraft) => void): StoredDocument {
    const draft = new DocumentDraft(this.get(collection, id)?.state, new DraftWriter('', 0, 0));
    write(draft);
    const { state } = draft;
    invariant(state !== undefined, 'a written document exists');
    return { collection, id, state };
  }
}
