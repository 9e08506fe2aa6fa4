/** The names of definitions win over built-in and derived ones, and clients of the generic API do not notice. */
import { assertObjectType, findBreakingChanges, type GraphQLSchema, validateSchema } from 'graphql';
import { describe, expect, it } from 'vitest';
import { definitionChanges } from '../../../cli/check/definition-changes.ts';
import { checkDefinitions } from '../../../definitions/check.ts';
import { genericRootFields, genericTypes } from '../../../definitions/generic-names.ts';
import {
  collection,
  defineCollections,
  enumeration,
  int,
  map,
  reference,
  string,
} from '../../../definitions/language.ts';
import { buildSchema } from '../../../schema/schema.ts';
import { openApi, textAt } from '../api.ts';

const a = { a: int() };

function schemaOf(source: unknown): GraphQLSchema {
  const schema = buildSchema(checkDefinitions(source));
  expect(validateSchema(schema)).toEqual([]);
  return schema;
}

function fieldsOf(schema: GraphQLSchema, name: string): readonly string[] {
  const type = schema.getType(name);
  return type != null && 'getFields' in type ? Object.keys(type.getFields()) : [];
}

describe('a name of the definitions', () => {
  it('wins over each built-in type', () => {
    const generic = schemaOf({});
    // An enumeration brings its filters, so those need a schema of their own.
    const filters = genericTypes.filter((type) => /.Filter$/.test(type));
    for (const types of [filters, genericTypes.filter((type) => !filters.includes(type))]) {
      const fields = Object.fromEntries(types.map((type) => [`of${type}`, enumeration(type, ['MINE'])]));
      const schema = schemaOf({ things: collection('Thing', fields) });
      for (const type of types) {
        expect(schema.getType(type)?.description).toBe('One of MINE.');
        expect(schema.getType(`BuiltIn${type}`)?.description).toBe(generic.getType(type)?.description);
      }
    }
  });

  it('wins over each built-in root field, in the root types in which they meet', () => {
    const source = Object.fromEntries(genericRootFields.map((name, index) => [name, collection(`T${index}`, a)]));
    const schema = schemaOf(source);
    expect(fieldsOf(schema, 'Query')).toEqual(expect.arrayContaining([...genericRootFields, 'builtInChanges']));
    expect(String(schema.getQueryType()?.getFields().builtInChanges?.type)).toBe('Changes!');
    expect(fieldsOf(schema, 'Subscription')).toContain('builtInTransactions');
    expect(fieldsOf(schema, 'Mutation')).toContain('upsert');
  });

  it.each([
    ['Document', 'creators', 'builtInCreators'],
    ['Document', 'fieldTypes', 'builtInFieldTypes'],
    ['Collection', 'definition', 'builtInDefinition'],
    ['Replica', 'inspection', 'builtInInspection'],
    ['Replica', 'spokes', 'builtInSpokes'],
  ])("wins over %s.%s, if it is that of a custom resolver's field there", (type, name, other) => {
    // The builder's types know only the definitions, but it takes any name.
    const field = (t: { int(): unknown }) => t.int();
    const extend = (builder: object) => Reflect.get(builder, 'objectField').call(builder, type, name, field);

    const schema = buildSchema({ ...checkDefinitions({}), extend });

    expect(String(assertObjectType(schema.getType(type)).getFields()[name]?.type)).toBe('Int!');
    expect(fieldsOf(schema, type)).toContain(other);
  });

  it('wins over the other name, too', () => {
    const schema = schemaOf({ orders: collection('Order', a), others: collection('BuiltInOrder', a) });
    expect(fieldsOf(schema, 'BuiltInBuiltInOrder')).toEqual(['path', 'direction']);
  });

  it('wins over names that are derived from another, whatever their order in the file', () => {
    const source = {
      sales: collection('Sale', { conflict: map(a), reference: map(a), next: reference('sales') }),
      salesAggregate: collection('SalesAggregate', a, { plural: 'totals' }),
      liveSales: collection('Auction', a),
    };
    for (const ordered of [source, Object.fromEntries(Object.entries(source).toReversed())]) {
      const schema = schemaOf(ordered);
      expect(fieldsOf(schema, 'SaleConflict')).toEqual(['a']);
      expect(fieldsOf(schema, 'DerivedSaleConflict')).toContain('retained');
      expect(fieldsOf(schema, 'DerivedSaleReferenceFilter')).toEqual(['is', 'eq', 'ne', 'in', 'exists']);
      const { salesAggregate, derivedSalesAggregate } = schema.getQueryType()?.getFields() ?? {};
      expect([salesAggregate?.type, derivedSalesAggregate?.type].join()).toBe('SalesAggregate,DerivedSalesAggregate!');
      // Each of the three collections derives LiveSalesAggregate.
      expect(String(schema.getSubscriptionType()?.getFields().derivedSalesAggregate?.type)).toBe(
        'DerivedDerivedLiveSalesAggregate!',
      );
    }
  });

  it('leaves the generic API as it is, if only a derived name meets it', () => {
    const schema = schemaOf({ many: collection('Field', a), ids: collection('Key', a) });
    expect(findBreakingChanges(schemaOf({}), schema)).toEqual([]);
    expect(fieldsOf(schema, 'Mutation')).toContain('derivedUpsertMany');
  });
});

const shop = defineCollections(
  {
    orders: collection('Order', { total: int(), direction: enumeration('Direction', ['IN', 'OUT']) }),
    documents: collection('Document', { title: string() }),
    changes: collection('Revision', a),
    nodes: collection('Node', a),
    subscriptions: collection('Subscription', a),
  },
  {
    extend(builder) {
      builder.objectField('Order', 'twice', (t) => t.int({ resolve: ({ total }) => 2 * (total ?? 0) }));
      const viewer = builder.objectRef<string>('Viewer').implement({
        fields: (t) => ({ greeting: t.string({ resolve: (name) => `Hello, ${name}` }) }),
      });
      builder.queryField('viewer', (t) => t.field({ type: viewer, resolve: () => 'Ada' }));
    },
  },
);

describe('a shop with the types Order, Document, Node and Subscription', () => {
  it('serves its own types and custom resolvers under their names, and the built-in ones under the others', async () => {
    await using api = await openApi(checkDefinitions(shop));
    await using events = await api.subscribe('subscription { orders(orderBy: { total: DESC }) { nodes { twice } } }');
    await events.next();
    const written = await api.run(
      'mutation { upsertOrder(order: { _id: "a", total: 2, direction: IN }) { order { id document { id } } } }',
    );
    expect(await events.next()).toEqual({ orders: { nodes: [{ twice: 4 }] } });
    const ids = ['id', 'document.id'].map((path) => textAt(written, `upsertOrder.order.${path}`));
    const query = `query ($ids: [ID!]!, $order: [BuiltInOrder!]) {
      builtInNodes(ids: $ids) { __typename ... on Order { direction } }
      builtInDocuments(collection: "orders", orderBy: $order) { totalCount }
      viewer { greeting }
      builtInViewer { isAdmin }
    }`;
    expect(await api.run(query, { ids, order: [{ path: 'total' }] })).toEqual({
      builtInNodes: [{ __typename: 'Order', direction: 'IN' }, { __typename: 'BuiltInDocument' }],
      builtInDocuments: { totalCount: 1 },
      viewer: { greeting: 'Hello, Ada' },
      builtInViewer: { isAdmin: false },
    });
  });

  it('answers operations that were written for the generic API alone, under their own keys', async () => {
    await using api = await openApi(checkDefinitions(shop));
    await api.run(
      'mutation { upsertOrders(documents: [{ _id: "a", total: 2 }, { _id: "b", total: 3 }]) { __typename } }',
    );
    const query = `query ($order: [Order!]) { ...Root copy: changes(collection: "orders") { documents { ...Id } } }
      fragment Root on Query { documents(collection: "orders", orderBy: $order) { nodes { ...Id } } }
      fragment Id on Document { _id }`;
    const order = [{ path: 'total', direction: 'DESC' }];
    const expected = {
      documents: { nodes: [{ _id: 'b' }, { _id: 'a' }] },
      copy: { documents: [{ _id: 'a' }, { _id: 'b' }] },
    };
    // From the second time on, a plan executes the operation.
    for (let times = 0; times < 3; times += 1) expect(await api.run(query, { order })).toEqual(expected);
    const live =
      'subscription ($order: [Order!]) { documents(collection: "orders", orderBy: $order) { nodes { _id } } }';
    await using events = await api.subscribe(live, { order });
    expect(await events.next()).toEqual({ documents: expected.documents });
  });

  it('names its own types in the errors of an operation that fits neither', async () => {
    await using api = await openApi(checkDefinitions(shop));
    const { message } = await api.refused('{ documents { nodes { titel } } }');
    expect(message).toBe('Cannot query field "titel" on type "Document". Did you mean "title"?');
  });

  it('has its changes checked like those of any definition', () => {
    const without = { ...shop, documents: collection('Document', { name: string() }) };
    expect(definitionChanges(schemaOf(shop), schemaOf(shop))).toEqual([]);
    expect(definitionChanges(schemaOf(shop), schemaOf(without))).toMatchObject([
      { plural: 'documents', field: 'title', what: 'is removed' },
      { plural: 'documents', field: 'name', what: 'is new' },
    ]);
  });
});
