/** Jobs whose `contact` is split. Without MIGRATE=1, as they were before. */
import { collection, defineCollections, signedIn, string } from 'tideline';

const fields = {
  title: string(),
  contact: string({ deprecated: 'Use first and last.' }),
  first: string(),
  last: string(),
};

export default defineCollections({
  jobs: collection('Job', fields, {
    access: { read: signedIn, update: signedIn },
    ...(process.env.MIGRATE === '1' && {
      migrate({ contact, first }) {
        if (contact === null || first !== null) return undefined;
        const [given, last = null] = contact.split(' ');
        return { first: given, last };
      },
    }),
  }),
});
