/** The collection of the measured replica: documents with seven fields. One field has an index; a similar one has none. */
import { boolean, collection, defineCollections, int, string } from 'tideline';

export default defineCollections(
  {
    items: collection('Item', {
      rank: int({ index: true }),
      plainRank: int(),
      shelf: int(),
      name: string(),
      city: string(),
      active: boolean(),
      note: string(),
    }),
  },
  { api: { generic: true } },
);
