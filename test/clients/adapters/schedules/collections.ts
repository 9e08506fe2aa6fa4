/** Cards that the members of their board may read and write. */
import {
  claim,
  collection,
  counter,
  dateTime,
  defineCollections,
  now,
  reference,
  setOf,
  signedIn,
  string,
} from 'tideline';

const member = { memberships: { some: { user: { eq: claim('sub') } } } };
const onMyBoard = signedIn({ board: { is: member } });

export default defineCollections(
  {
    boards: collection('Board', { name: string() }, { access: { read: signedIn(member) } }),
    memberships: collection(
      'Membership',
      { board: reference('boards', { reverse: 'memberships' }), user: string({ index: true }) },
      { access: { read: onMyBoard } },
    ),
    cards: collection(
      'Card',
      {
        board: reference('boards'),
        title: string({ maxLength: 20 }),
        text: string({ maxLength: 20 }),
        code: string({ unique: true }),
        votes: counter(),
        labels: setOf(string()),
        updatedAt: dateTime({ onWrite: now }),
      },
      { access: { read: onMyBoard, create: onMyBoard, update: onMyBoard, remove: onMyBoard } },
    ),
  },
  { api: { generic: true } },
);
