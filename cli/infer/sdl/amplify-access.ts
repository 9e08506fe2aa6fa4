/** Gives a collection the access that its model had in Amplify, or less. Whatever is less gets a note. */

import { isRecord } from '../../../common/is-record.ts';
import { idField } from '../../../definitions/names.ts';
import { isAboutAccess } from './amplify-relations.ts';
import { type AuthRule, operationOf, rulesIn, type Who } from './amplify-rules.ts';
import { type Action, actions, type Grant, type PlannedCollection, type Report } from './plan.ts';
import { directiveOf, fieldsOf, type Schema, type SchemaField, type SchemaType } from './schema.ts';

/** The rules of a model, and of its protected fields. In Amplify, those of a field replace those of the model. */
export interface ModelRules {
  readonly ofModel: readonly AuthRule[];
  readonly ofFields: ReadonlyMap<SchemaField, readonly AuthRule[]>;
}

export function rulesOf(model: SchemaType, schema: Schema, report: Report): ModelRules {
  const directives = model.directives.filter(isAboutAccess);
  if (directives.length === 0)
    report.leftOut.add(model.node, `${model.name} has no @auth, so only the admin has access.`);
  const given = directives.flatMap((directive) => rulesIn(directive, model, model.name, report));
  // AppSync checks these groups itself, before any rule of Amplify.
  const limit = directives.find(({ values }) => 'cognito_groups' in values);
  if (limit !== undefined)
    report.leftOut.add(limit.node, `${model.name} is only for the admin: it has cognito_groups.`);
  const ofModel = limit === undefined ? given : [];
  const ofFields = new Map<SchemaField, readonly AuthRule[]>();
  for (const field of fieldsOf(model)) {
    const subject = `${model.name}.${field.name}`;
    const [directive, second] = field.directives.filter(isAboutAccess);
    if (second !== undefined || embedsRules(schema, field)) {
      report.leftOut.add(field.node, `${subject} is only for the admin: it has nested or repeated rules.`);
      ofFields.set(field, []);
    } else if (directive !== undefined) ofFields.set(field, rulesIn(directive, model, subject, report));
  }
  return { ofModel, ofFields };
}

function embedsRules({ types }: Schema, field: SchemaField): boolean {
  const reached = new Set([field.type]);
  // The loop also visits the types that it adds.
  for (const name of reached) {
    const type = types.get(name);
    if (type === undefined || directiveOf(type, 'model') !== undefined) continue;
    if ([type, ...fieldsOf(type)].some(({ directives }) => directives.some(isAboutAccess))) return true;
    const members = type.kind === 'abstract' ? types.keys() : fieldsOf(type).map((one) => one.type);
    for (const member of members) reached.add(member);
  }
  return false;
}

/** Where a collection keeps the fields of its model. */
export interface Layout {
  readonly model: SchemaType;
  readonly collection: PlannedCollection;
  /** Maps each field name of the Amplify model to its name in the collection. The primary key maps to `_id`. */
  readonly names: ReadonlyMap<string, string>;
}

const isSame = (one: Who, other: Who): boolean => JSON.stringify(one) === JSON.stringify(other);

export class AccessPlanner {
  readonly #rules: ModelRules;
  readonly #layout: Layout;
  readonly #report: Report;

  constructor(rules: ModelRules, layout: Layout, report: Report) {
    this.#rules = rules;
    this.#layout = layout;
    this.#report = report;
  }

  plan(): void {
    for (const rule of this.#rules.ofModel) this.#planOwner(rule);
    for (const [field, rules] of this.#rules.ofFields) this.#protect(field, rules);
    for (const action of actions) {
      const rules = this.#rules.ofModel.filter((rule) => rule.actions.includes(action) && this.#keeps(rule, action));
      const grants = this.#grants(rules, action);
      if (grants.length > 0) this.#layout.collection.access.set(action, grants);
    }
    for (const rule of this.#rules.ofModel) this.#noteDifferences(rule);
  }

  /** Amplify fills a missing owner. `onCreate` always fills it, so it suits only if all creators are owners. */
  #planOwner({ who, actions: allowed, node }: AuthRule): void {
    if (who.kind !== 'owner' || !allowed.includes('create')) return;
    const { model, collection, names } = this.#layout;
    const name = names.get(who.key) ?? '';
    const field = collection.fields.get(name);
    const hasOtherCreators = this.#rules.ofModel.some((one) => one.actions.includes('create') && !isSame(one.who, who));
    const isProtected = [...this.#rules.ofFields.keys()].some((one) => one.name === who.key);
    if (field === undefined || field.shape.kind === 'list' || (hasOtherCreators && !isProtected)) {
      this.#report.hints.add(
        node,
        `${model.name}: to create as the owner, clients must send their ${who.claim} in ${name}.`,
      );
      return;
    }
    collection.fields.set(name, { ...field, default: undefined, setBy: { kind: 'claim', claim: who.claim } });
    this.#report.leftOut.add(node, `${model.name}: the server sets ${name}, so users cannot choose another owner.`);
  }

  #protect(source: SchemaField, rules: readonly AuthRule[]): void {
    const { model, collection, names } = this.#layout;
    const name = names.get(source.name) ?? '';
    const field = collection.fields.get(name);
    const note = (text: string) => this.#report.leftOut.add(source.node, `${model.name}.${source.name}: ${text}.`);
    if (field === undefined) return;
    if (field.read !== undefined) {
      note('the reference and its id both have rules, so it is only for the admin');
      collection.fields.set(name, { ...field, read: [], write: [] });
      return;
    }
    const readers = rules.filter((rule) => rule.actions.includes('read'));
    const writers = rules.filter((rule) => rule.actions.includes('create') && rule.actions.includes('update'));
    const write = field.setBy === undefined ? this.#grants(writers, 'create') : undefined;
    collection.fields.set(name, { ...field, read: this.#grants(readers, 'read'), write });
    const mayWrite = (rule: AuthRule) => rule.actions.includes('create') || rule.actions.includes('update');
    if (rules.some((rule) => mayWrite(rule) && !writers.includes(rule)))
      note('a rule with only one of create and update grants neither, because write allows both');
    if (rules.some((rule) => rule.actions.some((action) => !this.#modelAllows(rule.who, action))))
      note("its rules grant nothing beyond the model's, which apply too");
  }

  #modelAllows(who: Who, action: Action): boolean {
    const covers = (other: Who) =>
      other.kind === 'public' || (other.kind === 'private' && who.kind !== 'public') || isSame(other, who);
    return this.#rules.ofModel.some((rule) => rule.actions.includes(action) && covers(rule.who));
  }

  /** Whether the rest of the model leaves the rule this action. */
  #keeps(rule: AuthRule, action: Action): boolean {
    const reason = this.#disabling(action) ?? this.#fieldAgainst(rule, action);
    if (reason === undefined) return true;
    this.#report.leftOut.add(rule.node, `${this.#layout.model.name}: this rule grants no ${action}: ${reason}.`);
    return false;
  }

  /** Whether an operation that `@model` does not name still exists depends on the project's feature flags. */
  #disabling(action: Action): string | undefined {
    const [group, operation] = action === 'read' ? ['queries', 'list'] : ['mutations', operationOf(action)];
    const given = directiveOf(this.#layout.model, 'model')?.values[group];
    if (given === undefined || (isRecord(given) && typeof given[operation] === 'string')) return undefined;
    return `${group} of @model has no ${operation}`;
  }

  /** A removal needs the right to delete each field. An `_id` cannot be hidden, so its rules bind every action. */
  #fieldAgainst({ who }: AuthRule, action: Action): string | undefined {
    for (const [{ name }, rules] of this.#rules.ofFields) {
      if (action !== 'remove' && this.#layout.names.get(name) !== '_id') continue;
      const isAllowed = rules.some((rule) => rule.actions.includes(action) && isSame(rule.who, who));
      if (!isAllowed) return `the rules of ${name} do not repeat it`;
    }
    return undefined;
  }

  #grants(rules: readonly AuthRule[], action: Action): readonly Grant[] {
    const grants = rules.map(({ who }) => this.#grant(who, action));
    return [...new Map(grants.map((grant) => [JSON.stringify(grant), grant])).values()];
  }

  #grant(who: Who, action: Action): Grant {
    if (who.kind === 'groups') return { to: 'roles', roles: who.groups };
    if (!('key' in who)) return { to: who.kind === 'public' ? 'anyone' : 'signedIn' };
    const name = this.#layout.names.get(who.key) ?? who.key;
    const field = this.#layout.collection.fields.get(name);
    const ofOwner = field?.shape.kind === 'list' ? 'contains' : 'eq';
    const isFixed = field === undefined || field.setBy !== undefined;
    return {
      to: 'matching',
      field: field?.shape.kind === 'reference' ? idField(name) : name,
      test: who.kind === 'owner' ? ofOwner : 'in',
      claim: who.claim,
      // Amplify judges an update by the stored item, so an owner may hand it to another user.
      isBeforeOnly: action === 'update' && !isFixed,
    };
  }

  #noteDifferences({ who, actions: allowed, node }: AuthRule): void {
    const { name } = this.#layout.model;
    const { hints, leftOut } = this.#report;
    if (who.kind === 'public') hints.add(node, `${name}: public becomes anyone, who needs no API key.`);
    if (allowed.includes('update') && !allowed.includes('remove'))
      hints.add(node, `${name}: update also lets users set a field to null, for which Amplify asks for delete.`);
    const changes = allowed.includes('update') || allowed.includes('remove');
    if (changes && !this.#modelAllows(who, 'read'))
      leftOut.add(node, `${name}: users can update and remove only the documents that they may read.`);
  }
}
