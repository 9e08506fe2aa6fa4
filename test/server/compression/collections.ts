/** Clubs, whose members read their posts and lockers. */
import {
  attachment,
  claim,
  collection,
  defineCollections,
  reference,
  signedIn,
  string,
} from '../../../definitions/language.ts';

const me = { eq: claim('sub') };
const member = signedIn({ club: { is: { seats: { some: { user: me } } } } });
const access = { read: member, create: member, update: member };

export default defineCollections(
  {
    clubs: collection('Club', { name: string() }),
    seats: collection('Seat', { club: reference('clubs', { reverse: 'seats' }), user: string() }),
    posts: collection(
      'Post',
      {
        club: reference('clubs'),
        text: string(),
        photo: attachment(),
        parent: reference('posts', { reverse: 'replies' }),
      },
      { access },
    ),
    lockers: collection(
      'Locker',
      {
        club: reference('clubs'),
        user: string(),
        text: string(),
        pin: string({ read: signedIn({ user: me }), was: 'digits' }),
      },
      { access },
    ),
  },
  {
    api: { generic: true },
    extend(builder) {
      builder.objectField('Post', 'invitation', (t) => t.string({ resolve: () => 'open sesame' }));
    },
  },
);
