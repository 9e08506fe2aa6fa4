/** The definitions of a chaos run. The bank's collections have none. */
import { collection, defineCollections, sequence, string, webhook } from 'tideline';

export default defineCollections(
  {
    tickets: collection('Ticket', { desk: string(), number: sequence({ per: 'desk' }) }),
    clerks: collection('Clerk', { badge: string({ unique: true }), note: string() }),
  },
  {
    api: { generic: true },
    sinks: {
      tickets: webhook({ collections: ['tickets'], urlFrom: 'TICKETS_URL', secretFrom: 'TICKETS_SECRET', batch: 20 }),
    },
  },
);
