/** Gives a collection the access that its model had in Amplify, or less. Whatever is less gets a note. */

import { isRecord } from '../../../common/is-record.ts';
import { idField } from '../../../definitions/names.ts';
import { primaryKeyOf } from './amplify-models.ts';
import { isAboutAccess } from './amplify-relations.ts';
import { type AuthRule, isSame, operationOf, rulesIn, type Who, withoutReplaced } from './amplify-rules.ts';
import {
  type Action,
  actions,
  type Grant,
  type Judging,
  type PlannedCollection,
  type PlannedField,
  type Report,
} from './plan.ts';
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
  const given = withoutReplaced(directives.flatMap((directive) => rulesIn(directive, model, model.name, report)));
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

const distinct = (grants: readonly Grant[]): readonly Grant[] => [
  ...new Map(grants.map((grant) => [JSON.stringify(grant), grant])).values(),
];

const atCreation: Judging = { kind: 'creation' };
const claimsOfAccessTokens = ['sub', 'username'];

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
    for (const key of this.#layout.names.keys()) this.#limitWrites(key);
    for (const action of actions) {
      const rules = this.#rulesFor(action).filter((rule) => this.#keeps(rule, action));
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
    const others = this.#rulesFor('create').filter((one) => !isSame(one.who, who));
    // Amplify lets nobody choose an undeclared owner, so that only a visitor, who has no claim, is in the way.
    const hasOtherCreators = others.some((one) => one.who.kind === 'public' || !this.#isUndeclaredOwner(who.key));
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
    const write =
      field.setBy === undefined ? distinct(writers.map((rule) => this.#writer(rule, name, field))) : undefined;
    collection.fields.set(name, { ...field, read: this.#grants(readers, 'read'), write });
    const mayWrite = (rule: AuthRule) => rule.actions.includes('create') || rule.actions.includes('update');
    if (rules.some((rule) => mayWrite(rule) && !writers.includes(rule)))
      note('a rule with only one of create and update grants neither, because write allows both');
    if (rules.some((rule) => rule.actions.some((action) => !this.#modelAllows(rule.who, action))))
      note("its rules grant nothing beyond the model's, which apply too");
  }

  /** The grant of a protected field's rule that has both create and update. */
  #writer({ who, actions: allowed }: AuthRule, name: string, { required }: PlannedField): Grant {
    const grant = this.#grant(who, 'create');
    if (this.#isInPrimaryKey(name)) return { ...grant, judging: atCreation };
    if (required || allowed.includes('remove')) return grant;
    return { ...grant, judging: { kind: 'filled', field: name } };
  }

  /** Gives a field without rules of its own the limits that Amplify puts on its updates. */
  #limitWrites(key: string): void {
    const { collection, names } = this.#layout;
    const name = names.get(key) ?? '';
    const field = collection.fields.get(name);
    if (field === undefined || field.setBy !== undefined || field.write !== undefined) return;
    const write = this.#limitedWriters(key, name, field);
    if (write !== undefined) collection.fields.set(name, { ...field, write });
  }

  /** Undefined if the rules of the model suffice. */
  #limitedWriters(key: string, name: string, { required }: PlannedField): readonly Grant[] | undefined {
    if (this.#isUndeclaredOwner(key)) {
      const owners = this.#rulesFor('create').filter(({ who }) => who.kind === 'owner' && who.key === key);
      return this.#grants(owners, 'create');
    }
    const updaters = this.#rulesFor('update');
    const creators: Grant = { to: 'anyone', judging: atCreation };
    if (updaters.length > 0 && this.#isInPrimaryKey(name)) return [creators];
    // In Amplify, an update needs the right to delete in order to set a field to null.
    if (required || updaters.every(({ who }) => this.#modelAllows(who, 'remove'))) return undefined;
    const removers = this.#grants(this.#rulesFor('remove'), 'update');
    return [creators, { to: 'anyone', judging: { kind: 'filled', field: name } }, ...removers];
  }

  #isInPrimaryKey(name: string): boolean {
    const { model, names } = this.#layout;
    return primaryKeyOf(model).some((key) => names.get(key) === name);
  }

  /** Amplify adds such a field to the model's type, but not to its inputs. */
  #isUndeclaredOwner(key: string): boolean {
    const { model, collection, names } = this.#layout;
    return !model.fields.has(key) && collection.fields.get(names.get(key) ?? '')?.shape.kind === 'string';
  }

  #rulesFor(action: Action): readonly AuthRule[] {
    return this.#rules.ofModel.filter((rule) => rule.actions.includes(action));
  }

  #modelAllows(who: Who, action: Action): boolean {
    const covers = (other: Who) =>
      other.kind === 'public' || (other.kind === 'private' && who.kind !== 'public') || isSame(other, who);
    return this.#rulesFor(action).some((rule) => covers(rule.who));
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
    return distinct(rules.map(({ who }) => this.#grant(who, action)));
  }

  #grant(who: Who, action: Action): Grant {
    if (who.kind === 'groups') return { to: 'roles', roles: who.groups };
    if (!('key' in who)) return { to: who.kind === 'public' ? 'anyone' : 'signedIn' };
    const name = this.#layout.names.get(who.key) ?? who.key;
    const field = this.#layout.collection.fields.get(name);
    const ofOwner = field?.shape.kind === 'list' ? 'contains' : 'eq';
    const isFixed = field === undefined || field.setBy !== undefined || this.#isUndeclaredOwner(who.key);
    return {
      to: 'matching',
      field: field?.shape.kind === 'reference' ? idField(name) : name,
      test: who.kind === 'owner' ? ofOwner : 'in',
      claim: who.claim,
      // Amplify judges an update by the stored item, so an owner may hand it to another user.
      judging: action === 'update' && !isFixed ? { kind: 'before' } : undefined,
    };
  }

  #noteDifferences({ who, actions: allowed, node }: AuthRule): void {
    const { name } = this.#layout.model;
    const { hints, leftOut } = this.#report;
    if (who.kind === 'public')
      hints.add(node, `${name}: public becomes anyone, as each visitor gets the API key with your app.`);
    if (who.kind === 'owner' && !claimsOfAccessTokens.includes(who.claim))
      leftOut.add(
        node,
        `${name}: Cognito's access tokens lack ${who.claim}: add it in a pre token generation trigger.`,
      );
    const changes = allowed.includes('update') || allowed.includes('remove');
    if (changes && !this.#modelAllows(who, 'read'))
      leftOut.add(node, `${name}: users can update and remove only the documents that they may read.`);
  }
}
