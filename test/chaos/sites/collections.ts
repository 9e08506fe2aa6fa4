/** The definitions of a chaos run with linked sites. The hub's `salaries` have none, and are in no scope. */
import { claim, collection, counter, defineCollections, int, reference, role, signedIn, string } from 'tideline';

const worksThere = signedIn({ shop: { is: { clerk: { eq: claim('sub') } } } });
const shop = reference('shops');
const ofClerks = { access: { read: worksThere, create: worksThere, update: worksThere, remove: worksThere } };
const ofAll = { access: { read: signedIn, update: signedIn } };
const ofManagers = { access: { read: signedIn, update: role('manager') } };
const ownPart = { where: { shopId: { eq: claim('shop') } } };

export default defineCollections(
  {
    shops: collection('Shop', { clerk: string() }, ofManagers),
    menu: collection('MenuItem', { price: int() }, ofManagers),
    stock: collection('StockLevel', { sold: counter(), lastOrder: string() }, ofAll),
    tills: collection('Till', { shop, total: counter() }, ofClerks),
    orders: collection('Order', { shop, item: string(), pieces: int(), paid: int(), note: string() }, ofClerks),
    tabs: collection('Tab', { shop }, ofClerks),
    parcels: collection('Parcel', { shop }, ofManagers),
    probes: collection('Probe', { round: int() }),
  },
  {
    api: { generic: true },
    spokes: {
      shop: {
        shops: { read: true },
        menu: { read: true },
        stock: { write: true },
        tills: { ...ownPart, write: true },
        orders: { ...ownPart, write: true },
        tabs: { ...ownPart, write: true },
        parcels: { ...ownPart, read: true },
        probes: { write: true },
      },
    },
  },
);
