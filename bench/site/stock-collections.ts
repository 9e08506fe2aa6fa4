/** A shop for `stock.ts`: the same counter with a minimum and without one. */
import { collection, counter, defineCollections, string } from 'tideline';

export default defineCollections(
  {
    items: collection('Item', { left: counter({ min: 0 }), unguarded: counter() }),
    sales: collection('Sale', { item: string() }),
  },
  { api: { generic: true } },
);
