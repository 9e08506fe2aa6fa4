/** Turns Amplify's relations into references. Both sides of a relation name one attribute, which holds the id. */
import { singularField } from '../../../definitions/names.ts';
import { isReserved } from '../names.ts';
import { idKeyOf, impliedKey, type Join, keysOf, primaryKeyOf } from './amplify-models.ts';
import { type Directive, directiveOf, fieldsOf, type SchemaField, type SchemaType, textsIn } from './schema.ts';
import type { Context } from './shapes.ts';

export interface Relation {
  readonly to: SchemaType;
  /** The field that shows the referenced item. */
  readonly forward?: SchemaField | undefined;
  /** The field of `to` that lists the items. */
  readonly reverse?: SchemaField | undefined;
}

/** By the model that has the attribute, and by its name. */
export type Relations = ReadonlyMap<SchemaType, ReadonlyMap<string, Relation>>;

/** One side of a relation. */
interface Side {
  readonly holder: SchemaType;
  readonly key: string | undefined;
  readonly relation: Relation;
}

export const relationOf = (field: SchemaField): Directive | undefined =>
  directiveOf(field, 'hasMany', 'hasOne', 'belongsTo', 'manyToMany', 'connection');

export function relationsOf(joins: readonly Join[], context: Context): Relations {
  const relations = new Map([...context.collections.keys()].map((model) => [model, new Map<string, Relation>()]));
  const add = (owner: SchemaType, field: SchemaField, side: Side | undefined) => {
    const problem = side === undefined ? `${field.type} is no model` : addSide(relations.get(side.holder), side);
    if (problem !== undefined) context.report.leftOut.add(field.node, `${owner.name}.${field.name}: ${problem}.`);
  };
  for (const owner of context.collections.keys()) {
    for (const field of fieldsOf(owner)) {
      const directive = relationOf(field);
      if (directive === undefined || directive.name === 'manyToMany') continue;
      const other = context.schema.types.get(field.type);
      const isModel = other !== undefined && relations.has(other);
      add(owner, field, isModel ? sideOf(owner, field, directive, other) : undefined);
    }
  }
  for (const { model, sides } of joins) {
    for (const { owner, field } of sides) {
      const key = impliedKey(owner, '', owner);
      add(owner, field, { holder: model, key, relation: { to: owner, reverse: field } });
      const text = `${owner.name}.${field.name} lists ${model.name}, whose ${singularField(field.type)} is the other side.`;
      context.report.hints.add(field.node, text);
    }
  }
  return relations;
}

/** @returns why the side cannot be a reference */
function addSide(relations: Map<string, Relation> | undefined, { holder, key, relation }: Side): string | undefined {
  const { to, reverse } = relation;
  if (idKeyOf(to) === undefined) return `a reference cannot hold the composite key of ${to.name}`;
  if (key === undefined) return `it does not follow the primary key of ${to.name}`;
  if (key === idKeyOf(holder)) return `${key} is the _id of ${holder.name}, which cannot be a reference too`;
  if ((holder.fields.get(key)?.lists ?? 0) > 0) return `${key} is a list`;
  const known = relations?.get(key);
  if (known !== undefined && known.to !== to) return `${holder.name}.${key} already refers to ${known.to.name}`;
  const side = reverse === undefined ? 'forward' : 'reverse';
  if (known?.[side] !== undefined) return `${known[side].name} already follows ${holder.name}.${key}`;
  const problem = reverse === undefined ? undefined : problemOfReverse(reverse);
  relations?.set(key, problem === undefined ? { ...known, ...relation } : { to, ...known });
  return problem;
}

function problemOfReverse(field: SchemaField): string | undefined {
  if (isReserved(field.name, true)) return 'the API reserves this name';
  if (field.lists === 0) return 'a reverse field is a list, so query the other collection by its reference';
  return field.directives.some(isAboutAccess) ? 'a reverse field cannot have rules of its own' : undefined;
}

export const isAboutAccess = ({ name }: Directive): boolean => name === 'auth' || name.startsWith('aws_');

function sideOf(owner: SchemaType, field: SchemaField, directive: Directive, other: SchemaType): Side {
  const isReverse = field.lists > 0 || (directive.name === 'hasOne' && 'references' in directive.values);
  if (isReverse)
    return { holder: other, key: reverseKey(owner, field, other), relation: { to: owner, reverse: field } };
  return { holder: owner, key: forwardKey(owner, field, other), relation: { to: other, forward: field } };
}

function forwardKey(owner: SchemaType, field: SchemaField, target: SchemaType): string | undefined {
  const { name, values = {} } = relationOf(field) ?? {};
  if ('keyName' in values) return undefined;
  const [given] = textsIn(values.fields ?? values.references ?? values.keyField);
  if (given !== undefined) return given;
  const list = fieldsOf(target).find((one) => one.type === owner.name && relationOf(one)?.name === 'hasMany');
  if (name === 'belongsTo' && list !== undefined) return reverseKey(target, list, owner);
  return impliedKey(owner, field.name, target);
}

function reverseKey(owner: SchemaType, field: SchemaField, holder: SchemaType): string | undefined {
  const { values = {} } = relationOf(field) ?? {};
  const [given] = textsIn(values.references ?? values.keyField);
  if (given !== undefined) return given;
  const fields = textsIn(values.fields);
  if (fields.length > 0 && fields.join() !== primaryKeyOf(owner).join()) return undefined;
  const [index] = textsIn(values.indexName ?? values.keyName);
  if (index !== undefined) return keysOf(holder).find(({ name }) => name === index)?.fields[0];
  if (fields.length > 0) return primaryKeyOf(holder)[0];
  // The older transformer pairs two fields by the name of their @connection.
  const isPartner = (one: SchemaField) => one.lists === 0 && relationOf(one)?.values.name === values.name;
  const partner = values.name === undefined ? undefined : fieldsOf(holder).find(isPartner);
  return partner === undefined ? impliedKey(owner, field.name, owner) : forwardKey(holder, partner, owner);
}
