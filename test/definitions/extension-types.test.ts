import { expect, it } from 'vitest';
import { checkDefinitions } from '../../definitions/check.ts';
import {
  collection,
  counter,
  defineCollections,
  enumeration,
  list,
  map,
  reference,
  string,
} from '../../definitions/language.ts';
import { buildSchema } from '../../schema/schema.ts';
import { openApi } from '../schema/api.ts';

const shelves = collection('Shelf', { name: string() });
const products = collection('Product', {
  title: string(),
  size: map({ unit: string() }),
  stock: counter(),
  shelf: reference('shelves'),
});

// Each line marked here is an error in an editor, too: the compiler complains about a mark without one.
it('a custom resolver that names a field or a collection that is not defined is an error in the editor', async () => {
  const source = defineCollections(
    { products, shelves },
    {
      extend(builder, { reader, transaction }) {
        builder.objectFields('Product', (t) => ({
          isThere: t.boolean({ resolve: ({ stock }) => stock > 0 }),
          // @ts-expect-error
          misspelt: t.string({ nullable: true, resolve: ({ titel }) => titel }),
          // @ts-expect-error
          notOfMap: t.string({ nullable: true, resolve: ({ size }) => size?.length }),
          // @ts-expect-error
          maybeNull: t.string({ resolve: ({ title }) => title }),
        }));
        builder.queryFields((t) => ({
          noCollection: t.field({
            type: 'Product',
            nullable: true,
            // @ts-expect-error
            resolve: (_, __, context) => reader(context).get('product', 'lamp'),
          }),
          otherType: t.field({
            type: 'Product',
            nullable: true,
            // @ts-expect-error
            resolve: (_, __, context) => reader(context).get('shelves', 'a'),
          }),
          noField: t.field({
            type: ['Product'],
            // @ts-expect-error
            resolve: (_, __, context) => reader(context).find('products', { where: { titel: { eq: 'Lamp' } } }),
          }),
          noOrder: t.field({
            type: ['Product'],
            // @ts-expect-error
            resolve: (_, __, context) => reader(context).find('products', { orderBy: [{ titel: 'ASC' }] }),
          }),
        }));
        builder.mutationFields((t) => ({
          wrongValue: t.field({
            type: 'Product',
            // @ts-expect-error
            resolve: (_, __, context) => transaction(context, ({ upsert }) => upsert('products', { title: 5 })),
          }),
          noCounter: t.field({
            type: 'Product',
            resolve: (_, __, context) =>
              // @ts-expect-error
              transaction(context, ({ update }) => update('products', 'lamp', { increment: { title: 1 } })),
          }),
          promised: t.field({
            type: 'Product',
            // @ts-expect-error
            resolve: (_, __, context) => transaction(context, async ({ upsert }) => upsert('products', {})),
          }),
        }));
      },
    },
  );
  await using api = await openApi(checkDefinitions(source));
  await api.run('mutation { upsertProduct(product: { _id: "lamp", title: "Lamp" }) { product { _id } } }');
  const product = '{ product(id: "lamp") { isThere misspelt notOfMap maybeNull } }';
  expect(await api.run(product)).toEqual({
    product: { isThere: false, misspelt: null, notOfMap: null, maybeNull: 'Lamp' },
  });
  expect(await api.refused('{ noField { title } }')).toMatchObject({ argument: 'where.titel' });
  expect(await api.refused('{ noOrder { title } }')).toMatchObject({ argument: 'orderBy.0.titel' });
  expect(await api.run('{ otherType { title } }')).toEqual({ otherType: null });
  expect((await api.answer('{ noCollection { title } }')).errors).toMatchObject([{ message: 'Unexpected error' }]);
  expect(await api.refused('mutation { wrongValue { title } }')).toMatchObject({ argument: 'document.title' });
  expect(await api.refused('mutation { noCounter { title } }')).toMatchObject({ code: 'TYPE_MISMATCH' });
  expect(await api.refused('mutation { promised { title } }')).toMatchObject({ message: 'Unexpected error' });
});

it('a custom resolver that does not fit the schema is an error at the start', () => {
  const source = defineCollections(
    { products, shelves },
    {
      extend(builder) {
        // @ts-expect-error
        builder.objectField('Prodct', 'isThere', (t) => t.boolean({ resolve: () => true }));
      },
    },
  );
  expect(() => buildSchema(checkDefinitions(source))).toThrow(/^extend: .*Prodct/s);
});

it('a custom field names an enumeration of the definitions as its type', async () => {
  const role = enumeration('Role', ['OWNER', 'CLERK']);
  const staff = collection('Member', { role, work: map({ days: list(enumeration('Day', ['MON', 'TUE'])) }) });
  const source = defineCollections(
    { staff },
    {
      extend(builder) {
        builder.queryFields((t) => ({
          promoted: t.field({
            type: 'Role',
            args: { role: t.arg({ type: 'Role', required: true }), days: t.arg({ type: ['Day'] }) },
            resolve: (_, { role, days }) => (days?.includes('MON') ? 'OWNER' : role),
          }),
          // @ts-expect-error
          noRole: t.field({ type: 'Role', resolve: () => 'MON' }),
        }));
      },
    },
  );
  await using api = await openApi(checkDefinitions(source));

  expect(await api.run('{ promoted(role: CLERK, days: [MON]) }')).toEqual({ promoted: 'OWNER' });
});
