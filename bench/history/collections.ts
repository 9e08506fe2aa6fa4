/** The team app of the comparison, with a history. */
import { defineCollections } from 'tideline';
import { collections } from '../compare/collections.ts';

export default defineCollections(collections, { history: { days: 30 } });
