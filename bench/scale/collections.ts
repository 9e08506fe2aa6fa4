/** The collection of this benchmark: documents with seven small fields, two of which have an index. */
import { boolean, collection, defineCollections, int, string } from 'tideline';

export default defineCollections(
  {
    cars: collection('Car', {
      name: string(),
      make: string(),
      color: string(),
      year: int(),
      price: int({ index: true }),
      sold: boolean(),
      mileage: int({ index: true }),
    }),
  },
  { api: { generic: true } },
);
