/**
 * What a principal may see and do. The rules of `collections.ts` are compiled to it once for each set of claims that
 * they use; the documents that an operation reads and writes are then held to it in one place.
 */

import type { Link } from '../definitions/rule-reach.ts';
import type { UpdateOperation } from '../replica/crdt/writes.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { Path } from '../replica/values/keypath.ts';
import type { ValueObject } from '../replica/values/value.ts';
import type { Decisions } from './decisions.ts';
import type { GuardedField } from './guarded-fields.ts';
import type { Refusal } from './refusals.ts';
import type { MaskRule, RuleFilter } from './rule-filter.ts';
import type { Former } from './rule-list.ts';
import type { UndefinedFields } from './undefined-fields.ts';
import type { Referred } from './verdicts.ts';

/**
 * `referred` reads the documents behind references: before the write for `before`, and after it for `after`.
 * `mutation` is the custom mutation that makes a write. Without it, no `through` holds.
 */
export interface Rights {
  /** Equal for principals who see the same in every collection: their subscriptions share executions. */
  readonly key: string;
  /** Whether no rule limits the principal: the admin, and everybody if access control is off. */
  readonly isUnlimited: boolean;
  /** A12. Whether the rules follow references, so that what a principal sees also depends on other documents. */
  readonly followsReferences: boolean;
  /** The names of the collections that can have rules. */
  readonly defined: readonly string[];
  /** Only for a principal whose decisions are explained. */
  readonly decisions?: Decisions | undefined;
  /** The condition that a document must meet to be seen; undefined if all documents may be seen. */
  visible(collection: string): RuleFilter | undefined;
  /** The condition of `access.history`; undefined if the collection has no such rule. */
  history(collection: string): RuleFilter | undefined;
  /** The fields that are hidden in every document of a collection. */
  hidden(collection: string): readonly Path[];
  /** A15. The fields that exist only in some documents of a collection. */
  masks(collection: string): readonly MaskRule[];
  /** A40. The fields that were guarded, and have left the definition. One of the masks hides them. */
  retired(collection: string): readonly GuardedField[];
  /** A40. The fields without a definition, unless the principal may use them. One of the masks hides them. */
  undefinedFields(collection: string): UndefinedFields | undefined;
  /** R3. The references that lead back from a document of the collection to those whose read rule depends on it. */
  waysBack(collection: string): readonly (readonly Link[])[];
  /**
   * Evaluates the update rules on a document before a write. Call it first: the write may change a referenced document,
   * and must not grant the right that it needs.
   * @param written the keypaths that the write sets or removes
   * @throws {ForbiddenError} one of them is masked for the principal in this document
   */
  former(before: StoredDocument, written: () => readonly Path[], referred: Referred): Former;
  /**
   * Judges a new document by the `create` rules, and an existing one by the `update` rules and the changed fields.
   * @param former undefined if the upsert creates the document
   * @param fields the fields that the request gave: judging the difference alone would tell whether a guess at a
   *   hidden value is right
   * @throws {ForbiddenError} the rules refuse the write
   * @throws {BadUserInputError} a field is hidden: the answer is that for an unknown field
   */
  checkUpsert(
    former: Former | undefined,
    after: StoredDocument,
    fields: ValueObject,
    referred: Referred,
    mutation?: string,
  ): void;
  /** @throws {ForbiddenError} @throws {BadUserInputError} like checkUpsert */
  checkUpdate(
    former: Former,
    after: StoredDocument,
    operations: readonly UpdateOperation[],
    referred: Referred,
    mutation?: string,
  ): void;
  /** @throws {ForbiddenError} the rules refuse the removal */
  checkRemove(before: StoredDocument, referred: Referred, mutation?: string): void;
  /** For the operator: why the principal does not see a document, or a field of it. */
  whyHidden(document: StoredDocument, referred: Referred, field?: Path): Refusal | undefined;
  /** For the operator: why a field is one of the `hidden` ones. */
  whyHiddenEverywhere(collection: string, field: Path): Refusal | undefined;
}

const nothing: readonly never[] = [];
const allowed = (): void => {};

/** Nothing is hidden, and nothing refused. */
export const allRights: Rights = {
  key: '',
  isUnlimited: true,
  followsReferences: false,
  defined: nothing,
  visible: () => undefined,
  history: () => undefined,
  hidden: () => nothing,
  waysBack: () => nothing,
  masks: () => nothing,
  retired: () => nothing,
  undefinedFields: () => undefined,
  former: (document) => ({ document, passed: nothing }),
  checkUpsert: allowed,
  checkUpdate: allowed,
  checkRemove: allowed,
  whyHidden: () => undefined,
  whyHiddenEverywhere: () => undefined,
};
