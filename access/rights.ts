/**
 * What a principal may see and do. The rules of `collections.ts` are compiled to it once for each set of claims that
 * they use; the documents that an operation reads and writes are then held to it in one place.
 */

import { ForbiddenError } from '../common/errors.ts';
import type { Link } from '../definitions/rule-reach.ts';
import type { UpdateOperation } from '../replica/crdt/writes.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { Path } from '../replica/values/keypath.ts';
import type { ValueObject } from '../replica/values/value.ts';
import type { RuleFilter } from './rule-filter.ts';
import type { Referred } from './verdicts.ts';

/** Some of the rules of `update` that a principal has in a collection, by their places. */
export type UpdateRules = readonly number[];

/** A document before an upsert, and what `updateRulesFor` answered then. */
export interface Former {
  readonly document: StoredDocument;
  readonly rules: UpdateRules;
}

/** `referred` reads the documents behind references: before the write for `before`, and after it for `after`. */
export interface Rights {
  /** Equal for principals who see the same in every collection: their subscriptions share executions. */
  readonly key: string;
  /** Whether no rule limits the principal: the admin, and everybody if access control is off. */
  readonly isUnlimited: boolean;
  /** A12. Whether the rules follow references, so that what a principal sees also depends on other documents. */
  readonly followsReferences: boolean;
  /** The names of the collections that can have rules. */
  readonly defined: readonly string[];
  /** The condition that a document must meet to be seen; undefined if all documents may be seen. */
  visible(collection: string): RuleFilter | undefined;
  /** The fields that are hidden in every document of a collection. */
  hidden(collection: string): readonly Path[];
  /** R3. The references that lead back from a document of the collection to those whose read rule depends on it. */
  waysBack(collection: string): readonly (readonly Link[])[];
  /** A13. The rules that allow updating a document as it is. Ask first: the write may change referred documents. */
  updateRulesFor(before: StoredDocument, referred: Referred): UpdateRules;
  /**
   * Judges a new document by the `create` rules, and an existing one by the `update` rules and the changed fields.
   * @param former undefined if the upsert creates the document
   * @param fields the fields that the request gave: judging the difference alone would tell whether a guess at a
   *   hidden value is right
   * @throws {ForbiddenError} the rules refuse the write
   * @throws {BadUserInputError} a field is hidden: the answer is that for an unknown field
   */
  checkUpsert(former: Former | undefined, after: StoredDocument, fields: ValueObject, referred: Referred): void;
  /**
   * @param rules what `updateRulesFor` answered before the write
   * @throws {ForbiddenError} @throws {BadUserInputError} like checkUpsert
   */
  checkUpdate(
    after: StoredDocument,
    operations: readonly UpdateOperation[],
    rules: UpdateRules,
    referred: Referred,
  ): void;
  /** @throws {ForbiddenError} the rules refuse the removal */
  checkRemove(before: StoredDocument, referred: Referred): void;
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
  hidden: () => nothing,
  waysBack: () => nothing,
  updateRulesFor: () => nothing,
  checkUpsert: allowed,
  checkUpdate: allowed,
  checkRemove: allowed,
};

/** Says the same whether a document is there and not visible, or not there. */
export const refusal = (action: 'create' | 'update' | 'remove', collection: string, id: string): ForbiddenError =>
  new ForbiddenError(`you may not ${action} document ${JSON.stringify(id)} of ${JSON.stringify(collection)}`);
