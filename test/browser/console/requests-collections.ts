/** The team app with a set of references, whose targets store their names under the header of a file. */
import { collection, defineCollections, reference, setOf, string } from 'tideline';
import { collections } from './collections.ts';

export default defineCollections({
  ...collections,
  airports: collection('Airport', { code: string(), name: string({ was: 'Airport.Name' }) }),
  routes: collection('Route', { stops: setOf(reference('airports')) }),
});
