/** The definitions of the head office and of the shop's laptop. */
import {
  claim,
  collection,
  counter,
  dateTime,
  defineCollections,
  int,
  now,
  reference,
  signedIn,
  string,
  through,
} from 'tideline';
import { resolvers } from './till/resolvers.js';

const required = { required: true } as const;
/** In a rule, the claim is that of a clerk's token. In the scope, it is that of the laptop's HUB_TOKEN. */
const ofOwnShop = { shop: { eq: claim('shop') } };
const bySelling = through(['sell'], signedIn(ofOwnShop));

export default defineCollections(
  {
    products: collection('Product', { name: string(required), cents: int(required) }, { access: { read: signedIn } }),
    stock: collection(
      'StockLevel',
      { shop: string(required), product: reference('products', required), left: counter({ min: 0 }) },
      { access: { read: signedIn, update: bySelling } },
    ),
    sales: collection(
      'Sale',
      {
        shop: string(required),
        product: reference('products', required),
        cents: int(required),
        soldBy: string({ onCreate: claim('sub') }),
        soldAt: dateTime({ onCreate: now, index: true }),
      },
      { access: { read: signedIn(ofOwnShop), create: bySelling } },
    ),
  },
  {
    typeDefs: 'extend type Mutation { sell(stock: ID!): ID! }',
    resolvers,
    spokes: {
      shop: {
        products: { read: true },
        // This filter fixes the shop, so the laptop decides whether an item is left, also without its hub.
        stock: { where: ofOwnShop, write: true },
        sales: { where: ofOwnShop, write: true },
      },
    },
  },
);
