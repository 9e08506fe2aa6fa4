/** The rights of one principal by the rules. Each part is compiled when it is first asked for. */

import { ForbiddenError } from '../common/errors.ts';
import type { Definitions } from '../definitions/definitions.ts';
import {
  type AccessRules,
  type AllowedOperations,
  type Condition,
  type Grantee,
  noRules,
  type Rule,
  type RulePath,
} from '../definitions/rules.ts';
import { type DefinedField, definedFields } from '../definitions/values.ts';
import type { UpdateOperation } from '../replica/crdt/writes.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { formatKeypath, type Path } from '../replica/values/keypath.ts';
import type { ValueObject } from '../replica/values/value.ts';
import { anyOf, certainly, despiteMerges, everything, pathOf } from './judgement.ts';
import { type Former, type Rights, refusal, type UpdateRules } from './rights.ts';
import type { RuleFilter } from './rule-filter.ts';
import { isWithin } from './sight.ts';
import { shortHash, textOf } from './text.ts';
import { compileRule, type Referred, type RulePredicate } from './verdicts.ts';
import { differences, type Write, writesOf } from './writes.ts';

/** A principal, as far as the rules ask. */
export interface Holder {
  readonly isSignedIn: boolean;
  readonly roles: readonly string[];
  readonly claims: ValueObject;
}

/** The part of rights that is the same for all principals. */
export type Reach = Pick<Rights, 'followsReferences' | 'defined' | 'waysBack'>;

type AllowedPaths = Readonly<Record<keyof AllowedOperations, readonly Path[]>>;

interface UpdateJudge {
  readonly before: RulePredicate;
  readonly after: RulePredicate;
  readonly only: AllowedPaths | undefined;
}

/** The compiled rules of a collection. */
interface Judges {
  readonly create: RulePredicate;
  readonly update: readonly UpdateJudge[];
  readonly remove: RulePredicate;
  readonly unwritable: readonly Path[];
}

const nothing: readonly Path[] = [];

export class RightsByRules implements Rights {
  readonly isUnlimited = false;
  readonly followsReferences: boolean;
  readonly defined: readonly string[];
  readonly waysBack: Rights['waysBack'];
  readonly #definitions: Definitions;
  readonly #fingerprint: string;
  readonly #holder: Holder;
  /** By collection; those without a definition share the name ''. */
  readonly #visible = new Map<string, RuleFilter>();
  readonly #hidden = new Map<string, readonly Path[]>();
  readonly #judges = new Map<string, Judges>();
  #key: string | undefined;

  constructor(definitions: Definitions, fingerprint: string, holder: Holder, reach: Reach) {
    this.#definitions = definitions;
    this.#fingerprint = fingerprint;
    this.#holder = holder;
    this.followsReferences = reach.followsReferences;
    this.defined = reach.defined;
    this.waysBack = reach.waysBack;
  }

  get key(): string {
    const names = [...this.#definitions.collections.map(({ name }) => name), ''];
    this.#key ??= shortHash(
      textOf([this.#fingerprint, names.map((name) => [this.#filterOf(name), this.hidden(name)])]),
    );
    return this.#key;
  }

  visible(collection: string): RuleFilter | undefined {
    const filter = this.#filterOf(collection);
    return filter === everything ? undefined : filter;
  }

  hidden(collection: string): readonly Path[] {
    const definition = this.#definitions.get(collection);
    if (definition === undefined) return nothing;
    let hidden = this.#hidden.get(collection);
    if (hidden === undefined) {
      hidden = this.#withoutGrant(definedFields(definition), 'read');
      this.#hidden.set(collection, hidden);
    }
    return hidden;
  }

  updateRulesFor(before: StoredDocument, referred: Referred): UpdateRules {
    const { update } = this.#judgesOf(before.collection);
    return update.flatMap((judge, place) => (judge.before(before, referred) ? place : []));
  }

  checkUpsert(former: Former | undefined, after: StoredDocument, fields: ValueObject, referred: Referred): void {
    const judges = this.#judgesOf(after.collection);
    let writes: readonly Write[] | undefined;
    const changed = () => {
      writes ??= differences(former?.document, after, fields);
      return writes;
    };
    if (judges.unwritable.length > 0) checkWritable(judges.unwritable, changed());
    if (former !== undefined) checkUpdateBy(judges, former.rules, after, changed, referred);
    else if (!judges.create(after, referred)) throw refusal('create', after.collection, after.id);
  }

  checkUpdate(
    after: StoredDocument,
    operations: readonly UpdateOperation[],
    rules: UpdateRules,
    referred: Referred,
  ): void {
    const judges = this.#judgesOf(after.collection);
    if (judges.unwritable.length > 0) checkWritable(judges.unwritable, operations);
    checkUpdateBy(judges, rules, after, () => writesOf(operations), referred);
  }

  checkRemove(before: StoredDocument, referred: Referred): void {
    const { collection, id } = before;
    if (!this.#judgesOf(collection).remove(before, referred)) throw refusal('remove', collection, id);
  }

  #rulesOf(collection: string): AccessRules {
    const definition = this.#definitions.get(collection);
    return definition === undefined ? this.#definitions.otherRules : (definition.access ?? noRules);
  }

  #filterOf(collection: string): RuleFilter {
    const name = this.#definitions.get(collection)?.name ?? '';
    let filter = this.#visible.get(name);
    if (filter === undefined) {
      filter = this.#anyOf(this.#rulesOf(name).read);
      this.#visible.set(name, filter);
    }
    return filter;
  }

  /** The documents for which one of the rules holds. */
  #anyOf(rules: readonly Rule[]): RuleFilter {
    const granted = rules.filter(({ grantee }) => isGranted(grantee, this.#holder));
    return despiteMerges(anyOf(granted.map(({ where }) => this.#filter(where))));
  }

  #filter(condition: Condition | undefined): RuleFilter {
    return condition === undefined ? everything : certainly(true, condition, this.#holder.claims);
  }

  #withoutGrant(fields: readonly DefinedField[], right: 'read' | 'write'): readonly Path[] {
    return fields.flatMap(({ path, field }) => {
      const grantee = field[right];
      return grantee === undefined || isGranted(grantee, this.#holder) ? [] : [path];
    });
  }

  #judgesOf(collection: string): Judges {
    const definition = this.#definitions.get(collection);
    const name = definition?.name ?? '';
    let judges = this.#judges.get(name);
    if (judges === undefined) {
      const rules = this.#rulesOf(name);
      judges = {
        create: compileRule(this.#anyOf(rules.create)),
        update: rules.update
          .filter(({ grantee }) => isGranted(grantee, this.#holder))
          .map(({ before, after, only }) => ({
            before: compileRule(despiteMerges(this.#filter(before))),
            after: compileRule(despiteMerges(this.#filter(after))),
            only: only && this.#allowedPaths(only),
          })),
        remove: compileRule(this.#anyOf(rules.remove)),
        unwritable: definition === undefined ? nothing : this.#withoutGrant(definedFields(definition), 'write'),
      };
      this.#judges.set(name, judges);
    }
    return judges;
  }

  /** Paths with a missing claim allow nothing. */
  #allowedPaths({ set, remove, increment, setAttachment }: AllowedOperations): AllowedPaths {
    const known = (paths: readonly RulePath[]) =>
      paths.flatMap((path) => {
        const found = pathOf(path, this.#holder.claims);
        return found === undefined ? [] : [found];
      });
    return { set: known(set), remove: known(remove), increment: known(increment), setAttachment: known(setAttachment) };
  }
}

export function isGranted(grantee: Grantee, holder: Pick<Holder, 'isSignedIn' | 'roles'>): boolean {
  if (grantee.to === 'roles') return grantee.roles.some((role) => holder.roles.includes(role));
  return grantee.to === 'anyone' || holder.isSignedIn;
}

/** @throws {ForbiddenError} names the field */
function checkWritable(unwritable: readonly Path[], writes: readonly { readonly path: Path }[]): void {
  for (const { path } of writes) {
    const refused = unwritable.find((field) => isWithin(path, field) || isWithin(field, path));
    if (refused === undefined) continue;
    const remedy = isWithin(path, refused) ? '' : `: write the other fields of ${formatKeypath(path)} one by one`;
    throw new ForbiddenError(`you may not write ${formatKeypath(refused)}${remedy}`);
  }
}

/** @throws {ForbiddenError} */
function checkUpdateBy(
  { update }: Judges,
  rules: UpdateRules,
  after: StoredDocument,
  writes: () => readonly Write[],
  referred: Referred,
): void {
  const isAllowed = update.some(
    (judge, place) =>
      rules.includes(place) &&
      judge.after(after, referred) &&
      (judge.only === undefined || writes().every((write) => allows(judge.only, write))),
  );
  if (!isAllowed) throw refusal('update', after.collection, after.id);
}

function allows(only: AllowedPaths | undefined, { kind, path }: Write): boolean {
  if (only === undefined) return true;
  const paths = kind === 'setAttachment' ? [...only.setAttachment, ...only.set] : only[kind];
  return paths.some((allowed) => isWithin(path, allowed));
}
