/** The rules of the measured server: those of an app for notes, and no limits for signed-in users elsewhere. */
import { claim, collection, defineCollections, int, role, signedIn, string } from 'tideline';

const own = signedIn({ owner: { eq: claim('sub') } });
const access = [own, role('editor')];

export default defineCollections(
  {
    notes: collection(
      'Note',
      { owner: string({ index: true }), text: string(), n: int() },
      { access: { read: access, create: access, update: access, remove: access } },
    ),
  },
  {
    api: { generic: true },
    otherCollections: { access: { read: signedIn, create: signedIn, update: signedIn, remove: signedIn } },
  },
);
