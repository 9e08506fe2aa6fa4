/** Rights made by hand, for tests of what enforces them. */
import { anonymous, type Principal } from '../../access/principal.ts';
import { allRights, type Rights } from '../../access/rights.ts';
import type { Former } from '../../access/rule-list.ts';
import type { Referred } from '../../access/verdicts.ts';
import { SampleDocuments } from '../../cli/access/access-trial.ts';
import { ForbiddenError } from '../../common/errors.ts';
import { compileFilter, type Filter } from '../../replica/query/filters/filter.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { Path } from '../../replica/values/keypath.ts';

/** Undefined: allowed for all documents. */
export interface RulesByHand {
  readonly read?: Filter | undefined;
  readonly create?: Filter | undefined;
  readonly update?: Filter | undefined;
  readonly remove?: Filter | undefined;
  readonly hidden?: readonly Path[];
}

export const nobody: Filter = { kind: 'or', filters: [] };

/** @param rules by collection; nothing may be done in the others */
export function rightsBy(key: string, rules: Readonly<Record<string, RulesByHand>>): Rights {
  const closed = { read: nobody, create: nobody, update: nobody, remove: nobody };
  const of = (collection: string): RulesByHand => rules[collection] ?? closed;
  const check = (rule: Filter | undefined, document: StoredDocument) => {
    if (!compileFilter(rule)(document)) throw new ForbiddenError('the rules do not allow this');
  };
  const checkUpdate = (former: Former, after: StoredDocument) => {
    for (const document of [former.document, after]) check(of(after.collection).update, document);
  };
  return {
    ...allRights,
    key,
    isUnlimited: false,
    visible: (collection) => of(collection).read,
    hidden: (collection) => of(collection).hidden ?? [],
    checkUpsert(former, after) {
      if (former === undefined) check(of(after.collection).create, after);
      else checkUpdate(former, after);
    },
    checkUpdate,
    checkRemove: (before) => check(of(before.collection).remove, before),
  };
}

/** For rules that follow no reference. */
export const noReferred: Referred = new SampleDocuments();

export const person = (subject: string): Principal => ({ ...anonymous, subject, claims: { sub: subject } });

export const operator: Principal = { ...anonymous, isAdmin: true };

/** The operator has all rights. */
export const rightsOfAll =
  (rightsOf: (principal: Principal) => Rights) =>
  (principal: Principal): Rights =>
    principal.isAdmin ? allRights : rightsOf(principal);
