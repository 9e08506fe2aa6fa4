/** Jobs whose `contact` is split. Without MIGRATE=1, they stay as they are loaded. */
import { collection, defineCollections, signedIn, string } from 'tideline';

const isDeployed = process.env.MIGRATE === '1';

export default defineCollections({
  jobs: collection(
    'Job',
    { title: string(), contact: string({ deprecated: 'Use first and last.' }), first: string(), last: string() },
    {
      access: { read: signedIn, update: signedIn },
      migrate({ contact, first }) {
        if (!isDeployed || contact === null || first !== null) return undefined;
        const [given, last = null] = contact.split(' ');
        return { first: given, last };
      },
    },
  ),
});
