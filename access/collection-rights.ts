/** The rights of one principal in one collection. The rules for writes are compiled when they are first asked for. */

import { ForbiddenError } from '../common/errors.ts';
import { accessLimits } from '../common/limits/access.ts';
import type { CollectionDefinition } from '../definitions/definitions.ts';
import { keypathsOf } from '../definitions/renames.ts';
import type { AccessRules } from '../definitions/rules.ts';
import { definedFields, rootOf } from '../definitions/values.ts';
import type { FieldPattern } from '../replica/query/hidden-fields.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { formatKeypath, isWithin, overlaps, type Path } from '../replica/values/keypath.ts';
import { equalValues } from '../replica/values/value.ts';
import { allOf, everything, nothing } from './judgement.ts';
import { type Account, explainRefusal, mayNot, Refusal, type Refused } from './refusals.ts';
import { type MaskRule, maskedPaths, type RuleFilter } from './rule-filter.ts';
import {
  type Former,
  filterOfRules,
  type Holder,
  isGranted,
  type Judged,
  RuleList,
  type Telling,
} from './rule-list.ts';
import { textOf } from './text.ts';
import { compileRule, type Referred } from './verdicts.ts';

/** The `read` or the `write` of a field. */
interface FieldList {
  readonly path: Path;
  readonly right: 'read' | 'write';
  readonly rules: RuleList;
}

type Action = Exclude<keyof AccessRules, 'history'>;

type Lists = Readonly<Record<Action, RuleList>> & { readonly fields: readonly FieldList[] };

/** A40. What only the admin reads and writes, because the definitions do not name it. */
interface UnnamedFields {
  readonly retired: readonly Path[];
  readonly undefinedFields: FieldPattern | undefined;
}

const noWrites = () => [];

export class CollectionRights {
  readonly visible: RuleFilter;
  readonly history: RuleFilter | undefined;
  readonly hidden: readonly Path[];
  readonly masks: readonly MaskRule[];
  readonly #definition: CollectionDefinition | undefined;
  readonly #rules: AccessRules;
  readonly #holder: Holder;
  readonly #retired: readonly Path[];
  #compiled: Lists | undefined;

  /** @param hiding what a document must meet besides the read rules */
  constructor(
    definition: CollectionDefinition | undefined,
    rules: AccessRules,
    holder: Holder,
    { retired, undefinedFields }: UnnamedFields,
    hiding: RuleFilter = everything,
  ) {
    this.#definition = definition;
    this.#rules = rules;
    this.#holder = holder;
    this.#retired = retired;
    this.visible = allOf([filterOfRules(rules.read, holder), hiding]);
    this.history = rules.history && filterOfRules(rules.history, holder);
    const hidden: Path[] = [];
    // Fields with equal conditions share a mask, and so its verdicts and its live queries.
    const masks = new Map<string, MaskRule>();
    for (const { path, read } of definition?.fieldRules ?? []) {
      const filter = read ? filterOfRules(read, holder) : everything;
      if (filter === everything) continue;
      const name = textOf(filter);
      // A document may have a stray value under any name of a renamed field.
      const paths = keypathsOf(rootOf(definition), path);
      if (read?.some(({ grantee }) => isGranted(grantee, holder)))
        masks.set(name, { filter, paths: [...(masks.get(name)?.paths ?? []), ...paths] });
      else hidden.push(...paths);
    }
    // A40. Unlike a hidden field, a mask refuses no query, so `hasConflicts` and the map around the field stay usable.
    if (retired.length > 0) masks.set('retired', { filter: nothing, paths: retired });
    if (undefinedFields) masks.set('undefined', { filter: nothing, paths: [undefinedFields] });
    this.hidden = hidden;
    this.masks = [...masks.values()];
  }

  /**
   * Finds the update rules that hold before a write. A write to a field that is masked for the user is refused before
   * it is tried, because its outcome could reveal the hidden value.
   * @throws {ForbiddenError}
   */
  former(document: StoredDocument, written: () => readonly Path[], referred: Referred): Former {
    this.checkNotRetired(written);
    const passed = [...this.#lists.update.passedBy(document, referred)];
    for (const { field, path } of this.#writtenFields(written)) {
      const allowing = field.rules.passedBy(document, referred);
      if (field.right === 'read' && allowing.length === 0)
        throw this.#fieldRefusal('update', field, path, { document, writes: noWrites, referred });
      passed.push(...allowing);
    }
    return { document, passed };
  }

  /** @throws {ForbiddenError} */
  checkWrite(judged: Judged): void {
    const action = judged.former ? 'update' : 'create';
    const written = () => judged.writes().map(({ path }) => path);
    this.checkNotRetired(written);
    for (const { field, path } of this.#writtenFields(written))
      if (!field.rules.allows(judged)) throw this.#fieldRefusal(action, field, path, judged);
    this.#check(action, judged);
  }

  /** Refuses a write to a field that had a read rule, and has left the definitions (A40). @throws {ForbiddenError} */
  checkNotRetired(written: () => readonly Path[]): void {
    if (this.#retired.length === 0) return;
    const paths = written();
    const field = this.#retired.find((retired) => paths.some((path) => isWithin(path, retired)));
    if (field === undefined) return;
    throw new ForbiddenError(
      `you may not write ${formatKeypath(field)}, which had a read rule and is not defined here: leave it out, or define it again`,
    );
  }

  /** @throws {ForbiddenError} */
  checkRemove(judged: Judged): void {
    this.#check('remove', judged);
  }

  /** For the operator. Undefined if the principal sees the document. */
  whyHidden(document: StoredDocument, referred: Referred): Refusal | undefined {
    const judged = { document, writes: noWrites, referred };
    const { read } = this.#lists;
    return read.allows(judged)
      ? undefined
      : this.#refusal({ collection: document.collection, action: 'read' }, read, judged);
  }

  /** For the operator. Why a field is hidden in a document or, without one, why it or a part of it is hidden in all. */
  whyFieldHidden(collection: string, path: Path, seen?: Omit<Judged, 'writes'>): Refusal | undefined {
    const judged = seen && { ...seen, writes: noWrites };
    const field = this.#lists.fields.find(
      (one) =>
        one.right === 'read' &&
        (judged
          ? isWithin(path, one.path) && !one.rules.allows(judged)
          : overlaps(path, one.path) && this.hidden.some((other) => equalValues(other, one.path))),
    );
    return (
      field && this.#refusal({ collection, action: 'read', field: formatKeypath(field.path) }, field.rules, judged)
    );
  }

  /** For the operator. Which rules can show the documents of a list, and their fields. */
  accountsOfList(collection: string): readonly Account[] {
    const account = this.#account({ collection, action: 'read' }, this.#lists.read, undefined);
    return [account, ...(account.allowed ? this.#accountsOfFields(collection, undefined) : [])];
  }

  /** For the operator. Which rules show a document and its fields, or why none does. */
  accountsOfRead(document: StoredDocument, referred: Referred): readonly Account[] {
    const { collection } = document;
    const judged = { document, writes: noWrites, referred };
    const allowed = compileRule(this.visible)(document, referred);
    const account = { ...this.#account({ collection, action: 'read' }, this.#lists.read, judged), allowed };
    return [account, ...(allowed ? this.#accountsOfFields(collection, judged) : [])];
  }

  /** For the operator. Which rules have allowed a write. */
  accountsOfWrite(action: 'create' | 'update' | 'remove', judged: Judged): readonly Account[] {
    const { collection } = judged.document;
    const ofFields = this.#writtenFields(() => judged.writes().map(({ path }) => path)).map(({ field }) =>
      this.#account({ collection, action, field: formatKeypath(field.path) }, field.rules, judged),
    );
    return [this.#account({ collection, action }, this.#lists[action], judged), ...ofFields];
  }

  #accountsOfFields(collection: string, judged: Judged | undefined): readonly Account[] {
    return this.#lists.fields.flatMap(({ path, right, rules }) =>
      right === 'read' ? this.#account({ collection, action: 'read', field: formatKeypath(path) }, rules, judged) : [],
    );
  }

  #account(about: Refused, list: RuleList, judged: Judged | undefined): Account {
    const rules = list.outcomes(judged, this.#telling(undefined));
    return { about, id: judged?.document.id, allowed: rules.some(({ failed }) => failed === undefined), rules };
  }

  #check(action: Action, judged: Judged): void {
    const rules = this.#lists[action];
    if (rules.allows(judged)) return;
    const refused = { collection: judged.document.collection, action };
    throw this.#forbidden(`${mayNot(refused, judged.document.id)}:`, refused, rules, judged);
  }

  /** The rules of the fields that a write concerns, each with a keypath that it writes. */
  #writtenFields(written: () => readonly Path[]): readonly { readonly field: FieldList; readonly path: Path }[] {
    const { fields } = this.#lists;
    const paths = fields.length === 0 ? [] : written();
    return fields.flatMap((field) => {
      const path = paths.find((one) => overlaps(one, field.path));
      return path === undefined ? [] : { field, path };
    });
  }

  #fieldRefusal(action: Refused['action'], { path, rules }: FieldList, written: Path, judged: Judged): ForbiddenError {
    const field = formatKeypath(path);
    const remedy = isWithin(written, path) ? '' : ` write the other fields of ${formatKeypath(written)} one by one;`;
    const refused = { collection: judged.document.collection, action, field };
    return this.#forbidden(`you may not write ${field}:${remedy}`, refused, rules, judged);
  }

  #forbidden(opening: string, refused: Refused, rules: RuleList, judged: Judged): ForbiddenError {
    const told = this.#refusal(refused, rules, judged, [...this.hidden, ...maskedPaths(this.masks)]);
    const cause = this.#refusal(refused, rules, judged);
    return new ForbiddenError(`${opening} ${explainRefusal(told)}`, { refusal: told.members, cause });
  }

  /** @param unseen see Telling */
  #refusal(refused: Refused, rules: RuleList, judged: Judged | undefined, unseen?: readonly Path[]): Refusal {
    return new Refusal(refused, rules.failures(judged, this.#telling(unseen)), judged?.document.id);
  }

  #telling(unseen: readonly Path[] | undefined): Telling {
    return { unseen, fieldOf: (path) => this.#fieldOf(path) };
  }

  /** Without the keys below the defined field: these may be values, such as the ids of members. */
  #fieldOf(written: Path): string {
    const defined = this.#definition && definedFields(this.#definition).findLast(({ path }) => isWithin(written, path));
    return formatKeypath(defined?.path ?? written.slice(0, 1)).slice(0, accessLimits.auditedNameCharacters);
  }

  get #lists(): Lists {
    const listOf = (action: Action) => new RuleList(`access.${action}`, this.#rules[action], this.#holder);
    this.#compiled ??= {
      read: listOf('read'),
      create: listOf('create'),
      update: listOf('update'),
      remove: listOf('remove'),
      fields: (this.#definition?.fieldRules ?? []).flatMap((field) =>
        (['read', 'write'] as const).flatMap((right) => {
          const { path, [right]: rules } = field;
          return rules
            ? { path, right, rules: new RuleList(`${formatKeypath(path)}.${right}`, rules, this.#holder) }
            : [];
        }),
      ),
    };
    return this.#compiled;
  }
}
