/** A chain of restaurants. Each numbers its own receipts, and holds only the orders that are not archived. */
import {
  boolean,
  claim,
  collection,
  counter,
  defineCollections,
  email,
  reference,
  sequence,
  signedIn,
  string,
} from 'tideline';

const all = <Rule>(rule: Rule) => ({ read: rule, create: rule, update: rule, remove: rule });
const worksThere = signedIn({ store: { is: { staff: { some: { user: { eq: claim('sub') } } } } } });
const ofStore = { storeId: { eq: claim('store') } };

export default defineCollections(
  {
    stores: collection('Store', { sold: counter() }, { access: all(signedIn) }),
    staff: collection('Employee', { store: reference('stores', { reverse: 'staff' }), user: string() }),
    guests: collection(
      'Guest',
      { email: email({ unique: { ignoreCase: true } }), card: sequence() },
      { access: all(signedIn) },
    ),
    orders: collection(
      'Order',
      {
        store: reference('stores'),
        receipt: sequence({ per: 'store' }),
        code: string(),
        note: string(),
        archived: boolean({ default: false }),
      },
      { access: all(worksThere), unique: [['store', 'code']] },
    ),
  },
  {
    api: { generic: true },
    spokes: {
      campaign: {
        stores: { write: true },
        staff: { read: true },
        orders: { where: { code: { eq: 'gift' } }, write: true },
      },
      shop: {
        stores: { write: true },
        staff: { where: ofStore },
        guests: { write: true },
        orders: { where: { ...ofStore, archived: { eq: false } }, write: true },
      },
    },
  },
);
