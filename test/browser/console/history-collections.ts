/** The team app with history. It hides the generic API, and has taken the names `history`, `undo` and `erase`. */
import { collection, defineCollections, reference, string } from 'tideline';
import { collections } from './collections.ts';

export default defineCollections(
  {
    ...collections,
    history: collection('Era', { name: string() }),
    guests: collection('Guest', { name: string({ unique: true }) }),
    visits: collection('Visit', { guest: reference('guests', { onRemove: 'removeDependents' }) }),
  },
  {
    history: { days: 30 },
    api: { generic: false },
    extend(builder) {
      for (const name of ['undo', 'erase']) builder.mutationField(name, (t) => t.string({ resolve: () => name }));
    },
  },
);
