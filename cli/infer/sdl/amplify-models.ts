/**
 * The tables of an Amplify schema: their keys, and what Amplify adds to them.
 * https://docs.amplify.aws/gen1/javascript/build-a-backend/graphqlapi/data-modeling/
 */
import type { ASTNode } from 'graphql';
import { capitalised, singularField } from '../../../definitions/names.ts';
import type { Report } from './plan.ts';
import { directiveOf, fieldsOf, type Schema, type SchemaField, type SchemaType, textsIn } from './schema.ts';

export const isModel = (type: SchemaType): boolean =>
  type.kind === 'object' && directiveOf(type, 'model') !== undefined;

export const impliedField = (name: string, type: string, node: ASTNode): SchemaField => ({
  name,
  type,
  lists: 0,
  isNonNull: false,
  parameters: [],
  directives: [],
  description: undefined,
  node,
});

export interface Key {
  /** Undefined for the primary key. */
  readonly name: string | undefined;
  readonly fields: readonly string[];
  readonly node: ASTNode;
}

/** From `@primaryKey` and `@index`, and from `@key` of the older transformer. */
export function keysOf(model: SchemaType): readonly Key[] {
  const ofFields = fieldsOf(model).flatMap((field) =>
    field.directives.flatMap(({ name, values, node }): Key | [] => {
      const fields = [field.name, ...textsIn(values.sortKeyFields)];
      if (name === 'primaryKey') return { name: undefined, fields, node };
      return name === 'index' ? { name: textsIn(values.name)[0] ?? '', fields, node } : [];
    }),
  );
  const ofType = model.directives
    .filter(({ name }) => name === 'key')
    .map(({ values, node }) => ({ name: textsIn(values.name)[0], fields: textsIn(values.fields), node }));
  return [...ofFields, ...ofType];
}

export const primaryKeyOf = (model: SchemaType): readonly string[] =>
  keysOf(model).find(({ name }) => name === undefined)?.fields ?? ['id'];

/** The field whose value becomes the `_id`; undefined for a composite key. */
export function idKeyOf(model: SchemaType): string | undefined {
  const [first, second] = primaryKeyOf(model);
  return second === undefined ? first : undefined;
}

/** `postCommentsId`: the attribute that Amplify adds for `Post.comments`, which holds the primary key of `target`. */
export const impliedKey = (owner: SchemaType, field: string, target: SchemaType): string =>
  `${singularField(owner.name)}${capitalised(field)}${capitalised(idKeyOf(target) ?? 'id')}`;

/** The join table of a `@manyToMany`. Amplify gives it the rules of both models. */
export interface Join {
  readonly model: SchemaType;
  readonly sides: readonly { readonly owner: SchemaType; readonly field: SchemaField }[];
}

export function joinsOf(schema: Schema, models: readonly SchemaType[], report: Report): readonly Join[] {
  const byName = new Map<string, Join['sides']>();
  for (const owner of models) {
    for (const field of fieldsOf(owner)) {
      const relation = directiveOf(field, 'manyToMany');
      if (relation === undefined) continue;
      const name = capitalised(textsIn(relation.values.relationName).join('').replace(/\W/g, ''));
      byName.set(name, [...(byName.get(name) ?? []), { owner, field }]);
    }
  }
  return [...byName].flatMap(([name, sides]): Join | [] => {
    const [one, other] = sides;
    const isPair = sides.length === 2 && one?.owner !== other?.owner;
    if (one !== undefined && isPair && name !== '' && !schema.types.has(name)) {
      const directives = sides.flatMap(({ owner }) => owner.directives.filter((each) => each.name === 'auth'));
      const { node } = one.field;
      return { model: { kind: 'object', name, fields: new Map(), values: new Set(), directives, node }, sides };
    }
    for (const { owner, field } of sides)
      report.leftOut.add(field.node, `${owner.name}.${field.name}: two models must share a new relationName.`);
    return [];
  });
}
