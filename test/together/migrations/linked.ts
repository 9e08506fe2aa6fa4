/** A hub that shares its notes, and has a sink. Its `migrate` waits for MIGRATE, so that a test can store older notes. */
import { collection, defineCollections, sink, string } from 'tideline';

export default defineCollections(
  {
    notes: collection(
      'Note',
      { title: string(), text: string(), state: string() },
      { migrate: ({ state }) => (process.env.MIGRATE && state === null ? { state: 'open' } : undefined) },
    ),
    states: collection('State', { state: string() }),
  },
  {
    spokes: { shop: { notes: { write: true } } },
    sinks: {
      states: sink({
        collections: ['notes'],
        async handle({ changes }, { transaction }) {
          await transaction(({ upsert }) => {
            for (const { id, after } of changes) upsert('states', { _id: id, state: after?.state ?? null });
          });
        },
      }),
    },
  },
);
