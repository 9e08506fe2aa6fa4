/** The team app with work after its commits, and deprecated fields. */
import { collection, defineCollections, schedule, sink, string, webhook } from 'tideline';
import { collections } from './collections.ts';

const sites = collection('Site', { name: string({ was: 'title' }), fax: string({ deprecated: 'Nobody has one.' }) });

export default defineCollections(
  { ...collections, sites },
  {
    sinks: {
      chat: webhook({ collections: ['comments'], urlFrom: 'HOOK_URL', secretFrom: 'HOOK_SECRET' }),
      mail: sink({ collections: ['issues'], handle() {} }),
    },
    schedules: { digest: schedule('0 3 1 1 *', () => Promise.reject(new Error('The digest has no readers'))) },
  },
);
