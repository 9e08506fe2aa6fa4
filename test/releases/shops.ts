/** What make.ts writes with a release that has site format 3: unique values, sequences, indexes and linked sites. */
import { type Served, upsert } from './scenario.ts';

export const definitions = `import { claim, collection, counter, defineCollections, int, sequence, string } from 'tideline';

export default defineCollections(
  {
    articles: collection(
      'Article',
      { title: string(), rank: int({ index: true }), code: string({ unique: true }), number: sequence() },
      { search: ['title'], indexes: [['rank', 'title']] },
    ),
    stock: collection('StockLevel', { sold: counter() }),
    orders: collection(
      'Order',
      { store: string(), code: string(), number: sequence({ per: 'store' }), note: string() },
      { unique: [['store', 'code']] },
    ),
  },
  {
    spokes: {
      shop: {
        articles: { read: true },
        stock: { write: true },
        orders: { where: { store: { eq: claim('store') } }, write: true },
      },
    },
  },
);
`;

export const spokeSecret = 'only for the fixtures of releases';

const titles = ['น้ำดื่มราคาถูก', 'ນ້ຳດື່ມ', 'مكتبة كبيرة', 'غرفة ٤٥٦', 'Wi-Fi router', "Baker's yeast", '부산에서 온 생선'];
const ranks = [{ rank: null }, {}, { rank: 2 }, { rank: 1 }];

/** Gives the numbers 1 to 301, and removes the article with the last. Most articles only make an index worth reading. */
export async function fillArticles(server: Served): Promise<void> {
  const documents = Array.from({ length: 301 }, (_, index) => ({
    _id: `a${index}`,
    title: titles[index] ?? `plain ${index}`,
    code: `c${index}`,
    ...(index < 16 ? ranks[index % ranks.length] : { rank: index }),
  }));
  const many =
    'mutation ($documents: [JSON!]!) { upsertMany(collection: "articles", documents: $documents) { __typename } }';
  await server.run(many, { documents });
  await server.run('mutation { remove(collection: "articles", id: "a300") { ids } }');
}

export const articleRequests = [
  { query: '{ articles(orderBy: [{ number: ASC }], first: 20) { totalCount nodes { _id title rank code number } } }' },
  { query: '{ articles(search: "wi-fi") { nodes { _id } } }' },
  { query: '{ articles(where: { rank: { eq: 2 } }, orderBy: [{ title: DESC }]) { nodes { _id } } }' },
];

export const orders = '{ orders { nodes { _id store number note } } stock { nodes { sold } } }';
export const refusedWrites = '{ replica { refusedWrites { nodes { id spoke refusedAt reason writes } } } }';

export const fillStock = (server: Served) => upsert(server, 'stock', { _id: 'tea', sold: 0 });

/** Writes an order and counts it, in one transaction. */
export const sell = (server: Served, store: string, _id: string) =>
  server.run(
    `mutation ($order: JSON!) {
      upsert(collection: "orders", document: $order) { __typename }
      update(collection: "stock", id: "tea", operations: [{ increment: { path: "sold" } }]) { __typename }
    }`,
    { order: { _id, store, code: _id } },
  );
