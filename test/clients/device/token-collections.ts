/** Private notes with an owner, tasks of all users, and a guest book. */
import { anyone, attachment, claim, collection, defineCollections, signedIn, string } from 'tideline';

const mine = signedIn({ owner: { eq: claim('sub') } });

export default defineCollections(
  {
    notes: collection(
      'Note',
      { text: string(), owner: string({ onCreate: claim('sub'), required: true }) },
      { access: { read: mine, create: signedIn, update: mine, remove: mine } },
    ),
    tasks: collection(
      'Task',
      { text: string(), photo: attachment() },
      { access: { read: signedIn, create: signedIn } },
    ),
    greetings: collection('Greeting', { text: string() }, { access: { read: anyone, create: anyone, remove: anyone } }),
  },
  {
    extend(builder) {
      builder.mutationField('signIn', (t) => t.boolean({ args: { password: t.arg.string() }, resolve: () => false }));
    },
  },
);
