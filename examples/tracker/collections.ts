/** The whole backend. Its parts are in the folder `server`. */
import { defineCollections } from 'tideline';
import { accounts } from './server/accounts.ts';
import { collections } from './server/data.ts';
import { descriptions, mail } from './server/sinks.ts';

export default defineCollections(collections, {
  api: { generic: false, nonNull: true },
  history: { days: 30 },
  extend: accounts,
  sinks: { mail, descriptions },
});
