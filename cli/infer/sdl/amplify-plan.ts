/** Proposes a collection for each `@model` of an Amplify schema. The app then uses the generated API. */

import { isRecord } from '../../../common/is-record.ts';
import { indexLimits } from '../../../common/limits/indexes.ts';
import { idField } from '../../../definitions/names.ts';
import { dayFrom, instantFrom } from '../../../replica/values/times.ts';
import { withoutId } from '../../client/fields.ts';
import { quoted } from '../../client/notation.ts';
import { isReserved } from '../names.ts';
import { AccessPlanner, type Layout, type ModelRules, rulesOf } from './amplify-access.ts';
import { idKeyOf, impliedField, isModel, joinsOf, keysOf, primaryKeyOf } from './amplify-models.ts';
import { isAboutAccess, type Relation, relationOf, relationsOf } from './amplify-relations.ts';
import { fieldNameIn, Namespace, unusedIn } from './namespace.ts';
import type { Plan, PlannedCollection, PlannedField, Report, Shape } from './plan.ts';
import { directiveOf, fieldsOf, type Schema, type SchemaField, type SchemaType, textsIn } from './schema.ts';
import { type Context, placeIn, shapeOf, timestamp } from './shapes.ts';

/** DataStore's bookkeeping, which the import drops. */
const ofDataStore = ['_version', '_deleted', '_lastChangedAt'];
const translated = ['model', 'key', 'primaryKey', 'index', 'default'];

export function amplifyPlan(schema: Schema, report: Report): Plan {
  const models = [...schema.types.values()].filter(isModel);
  const joins = joinsOf(schema, models, report);
  const names = new Namespace(report);
  const collections = names.collections([...models, ...joins.map(({ model }) => model)]);
  const context = { schema, collections, names, report };
  const relations = relationsOf(joins, context);
  const imports = [...collections].map(([model, collection]) => {
    const rules = rulesOf(model, schema, report);
    const layout = planFields(model, collection, relations.get(model) ?? new Map(), rules, context);
    planKeys(layout, report);
    new AccessPlanner(rules, layout, report).plan();
    return importCommand(layout, rules);
  });
  for (const type of schema.types.values()) reportUntranslated(type, context);
  return {
    collections: [...collections.values()],
    nextSteps: [
      'Let the server accept the tokens of your user pool, with JWT_ROLES_CLAIM=cognito:groups.',
      'Export each table as DynamoDB JSON into a folder with the name of its model, and import it:',
      ...imports,
    ],
  };
}

/** The attributes that name an owner. */
const ownersIn = ({ ofModel, ofFields }: ModelRules) =>
  [...ofModel, ...[...ofFields.values()].flat()].flatMap(({ who }) => (who.kind === 'owner' ? who : []));

/** Amplify stores foreign keys, owners and timestamps even if the schema does not declare them. */
function withImpliedFields(model: SchemaType, texts: readonly string[], times: readonly string[]): SchemaType {
  const fields = new Map(model.fields);
  const add = (key: string, type: string) => fields.set(key, fields.get(key) ?? impliedField(key, type, model.node));
  for (const key of texts) add(key, 'String');
  for (const key of times) add(key, 'AWSDateTime');
  return { ...model, fields };
}

function planFields(
  model: SchemaType,
  collection: PlannedCollection,
  relations: ReadonlyMap<string, Relation>,
  rules: ModelRules,
  context: Context,
): Layout {
  const names = new Map<string, string>();
  const place = placeIn(model, collection);
  const stamps = timestampsOf(model);
  const owners = ownersIn(rules).map(({ key }) => key);
  const all = withImpliedFields(model, [...relations.keys(), ...owners], [...stamps.keys()]);
  names.set(idKeyOf(model) ?? '', '_id');
  for (const field of fieldsOf(all)) {
    if (names.has(field.name) || !isStored(model, field, context)) continue;
    const relation = relations.get(field.name);
    const { name, was } = nameField(all, field, relation, names);
    const shape = relation ? referenceOf(relation, context) : shapeOf(field, was ?? name, place, context);
    const stamp = holdsStamp(field) ? stamps.get(field.name) : undefined;
    collection.fields.set(name, { ...(stamp ?? valueField(model, field, shape, context.report)), was });
  }
  // A collection needs a field.
  if (collection.fields.size === 0) collection.fields.set(unusedIn(model, 'createdAt'), timestamp('creation'));
  return { model, collection, names };
}

/** Chooses the name of a field, and notes it in `names`. @returns `was` if the import must be told the former name */
function nameField(model: SchemaType, field: SchemaField, relation: Relation | undefined, names: Map<string, string>) {
  const name = relation ? referenceName(model, field, relation, names) : fieldNameIn(model, field.name, true);
  names.set(field.name, name);
  if (relation?.forward !== undefined) names.set(relation.forward.name, name);
  // The import finds `post` for `postId` and `postID`.
  const isFound = name === field.name || (relation && name === withoutId(field.name));
  return { name, was: isFound ? undefined : field.name };
}

/** Amplify fills timestamps of these types, in both cases with an instant. */
const holdsStamp = ({ type, lists }: SchemaField): boolean => lists === 0 && /^(?:String|AWSDateTime)$/.test(type);

function timestampsOf(model: SchemaType): ReadonlyMap<string, PlannedField> {
  const { timestamps = {} } = directiveOf(model, 'model')?.values ?? {};
  if (!isRecord(timestamps)) return new Map();
  const { createdAt = 'createdAt', updatedAt = 'updatedAt' } = timestamps;
  const namesIn = (value: unknown) => textsIn(value).filter((name) => /^[A-Za-z]\w*$/.test(name));
  return new Map([
    ...namesIn(createdAt).map((name) => [name, timestamp('creation')] as const),
    ...namesIn(updatedAt).map((name) => [name, timestamp('write')] as const),
  ]);
}

function isStored(model: SchemaType, field: SchemaField, { schema, collections, report }: Context): boolean {
  if (ofDataStore.includes(field.name) || relationOf(field) !== undefined) return false;
  const type = schema.types.get(field.type);
  const isComputed = directiveOf(field, 'function', 'http', 'predictions') !== undefined;
  if (!isComputed && (type === undefined || !collections.has(type))) return true;
  const reason = isComputed ? 'write a resolver for it' : 'it has no directive for its relation';
  report.leftOut.add(field.node, `${model.name}.${field.name} is not stored: ${reason}.`);
  return false;
}

/** @param names those that the collection has so far */
function referenceName(model: SchemaType, key: SchemaField, { forward }: Relation, names: Layout['names']): string {
  const taken = new Set(names.values());
  const isFree = (name: string) => {
    const isOwn = (one: string) => one === key.name || one === forward?.name || !model.fields.has(one);
    return isOwn(name) && isOwn(idField(name)) && !taken.has(name) && !isReserved(name, true);
  };
  const wanted = [forward?.name, withoutId(key.name), key.name].find((name) => name !== undefined && isFree(name));
  return wanted ?? unusedIn(model, `${key.name}Reference`);
}

const referenceOf = ({ to, reverse }: Relation, { collections }: Context): Shape => ({
  kind: 'reference',
  to: collections.get(to)?.name ?? '',
  reverse: reverse?.name,
});

function valueField(model: SchemaType, field: SchemaField, shape: Shape, report: Report): PlannedField {
  const directive = directiveOf(field, 'default');
  const [text] = textsIn(directive?.values.value);
  const value = text === undefined ? undefined : defaultOf(text, shape);
  if (directive !== undefined && value === undefined)
    report.leftOut.add(directive.node, `@default of ${model.name}.${field.name} is not translated.`);
  return { shape, description: field.description, required: field.isNonNull, default: value };
}

/** Amplify writes every default as a string. */
function defaultOf(text: string, shape: Shape): PlannedField['default'] {
  switch (shape.kind) {
    case 'string':
    case 'id':
      return text;
    case 'enumeration':
      return shape.values.includes(text) ? text : undefined;
    case 'boolean':
      return /^(?:true|false)$/i.test(text) ? text.toLowerCase() === 'true' : undefined;
    case 'int':
      return /^-?\d{1,9}$/.test(text) ? Number(text) : undefined;
    case 'float':
      return /^-?\d{1,15}(?:\.\d+)?$/.test(text) ? Number(text) : undefined;
    case 'date':
      return dayFrom(text);
    case 'dateTime':
      return instantFrom(text);
    default:
      return undefined;
  }
}

function planKeys({ model, collection, names }: Layout, report: Report): void {
  const known = new Set<string>();
  for (const { name, fields: keys, node } of keysOf(model)) {
    // Every index ends with `_id` by itself.
    const fields = [...new Set(keys.map((key) => names.get(key) ?? ''))].filter((one) => one !== '_id');
    if (fields.length === 0 || known.has(fields.join())) continue;
    known.add(fields.join());
    const isPlain = (one: string) => !/^(?:list|map|json|none)$/.test(collection.fields.get(one)?.shape.kind ?? 'none');
    const hasRoom = fields.length <= indexLimits.indexFields && known.size <= indexLimits.indexesOfCollection;
    if (!hasRoom || !fields.every(isPlain))
      report.leftOut.add(node, `${model.name}: no index can have ${keys.join(', ')}.`);
    else if (name !== undefined) collection.indexes.push(fields);
    else {
      collection.unique.push(fields);
      report.hints.add(node, `${model.name}: the composite key becomes unique fields, and documents get a new _id.`);
    }
  }
  const idKey = idKeyOf(model);
  if (idKey !== undefined && idKey !== 'id') report.hints.add(model.node, `${model.name}.${idKey} becomes the _id.`);
}

function importCommand({ model, collection, names }: Layout, rules: ModelRules): string {
  const owners = new Set(ownersIn(rules).flatMap(({ key, claim }) => (claim === 'sub' ? key : [])));
  const idKey = idKeyOf(model);
  return [
    `  cat ${model.name}/*.json.gz | npx tideline import ${collection.name} -`,
    ...(idKey === undefined || !/^\w+$/.test(idKey) ? [] : [`--id ${idKey}`]),
    ...(idKey === undefined
      ? [
          `--match ${quoted(
            primaryKeyOf(model)
              .map((key) => names.get(key) ?? key)
              .join(),
          )}`,
        ]
      : []),
    ...(owners.size === 0 ? [] : [`--owners ${[...owners].join()}`]),
  ].join(' ');
}

function reportUntranslated(type: SchemaType, { schema, report }: Context): void {
  if (type.name === 'AMPLIFY') report.leftOut.add(type.node, 'The global rule is only for trials, and grants nothing.');
  if (Object.values(schema.roots).includes(type.name)) {
    for (const { name, node } of fieldsOf(type)) report.leftOut.add(node, `${type.name}.${name} needs a resolver.`);
    return;
  }
  for (const owner of [type, ...fieldsOf(type)]) {
    const subject = owner === type ? type.name : `${type.name}.${owner.name}`;
    for (const { name, node } of isModel(type) ? untranslatedOf(owner) : owner.directives)
      report.leftOut.add(node, `@${name} of ${subject} is not translated.`);
  }
}

/** @param owner a model, or one of its fields */
function untranslatedOf(owner: SchemaType | SchemaField) {
  const relation = 'lists' in owner ? relationOf(owner) : undefined;
  return owner.directives.filter((one) => one !== relation && !isAboutAccess(one) && !translated.includes(one.name));
}
