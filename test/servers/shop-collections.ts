/** The definitions of a head office and its shops, for the tests of linked sites. */
import { attachment, claim, collection, counter, defineCollections, int, signedIn, string } from 'tideline';

const everyAction = { access: { read: signedIn, create: signedIn, update: signedIn, remove: signedIn } };

export default defineCollections(
  {
    menu: collection('Dish', { name: string(), price: int(), picture: attachment() }, everyAction),
    orders: collection(
      'Order',
      { store: string(), item: string(), quantity: counter(), receipt: attachment() },
      everyAction,
    ),
    notes: collection('Note', { text: string() }, everyAction),
  },
  {
    api: { generic: true },
    spokes: {
      shop: { menu: { read: true }, orders: { where: { store: { eq: claim('store') } }, write: true } },
      region: { menu: { write: true }, orders: { write: true } },
    },
  },
);
