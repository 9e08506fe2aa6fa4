/** Cards with a counter and a photo, which the members of their board may read and write. */
import { attachment, claim, collection, counter, defineCollections, reference, signedIn, string } from 'tideline';

const member = { memberships: { some: { user: { eq: claim('sub') } } } };
const ofMyBoard = signedIn({ board: { is: member } });

export default defineCollections({
  boards: collection('Board', { name: string() }, { access: { read: signedIn(member) } }),
  memberships: collection(
    'Membership',
    { board: reference('boards', { reverse: 'memberships' }), user: string({ index: true }) },
    { access: { read: ofMyBoard } },
  ),
  cards: collection(
    'Card',
    { board: reference('boards'), title: string(), text: string(), votes: counter(), photo: attachment() },
    { search: ['title'], access: { read: ofMyBoard, update: ofMyBoard } },
  ),
});
