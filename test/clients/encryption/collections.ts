/** Notes with a file and a shared text, for the members of their board. */
import { attachment, claim, collection, defineCollections, reference, signedIn, string } from 'tideline';

const mine = { user: { eq: claim('sub') } };
const member = { memberships: { some: mine } };
const onMyBoard = { board: { is: member } };
const ofMyNote = signedIn({ text: { is: onMyBoard } });

export default defineCollections({
  boards: collection('Board', { name: string() }, { access: { read: signedIn(member) } }),
  memberships: collection(
    'Membership',
    { board: reference('boards', { reverse: 'memberships' }), user: string() },
    { access: { read: signedIn(mine) } },
  ),
  notes: collection(
    'Note',
    { board: reference('boards'), title: string(), remark: string(), file: attachment() },
    { access: { read: signedIn(onMyBoard), update: signedIn(onMyBoard) } },
  ),
  textUpdates: collection(
    'TextUpdate',
    { text: reference('notes'), update: string() },
    { access: { read: ofMyNote, create: ofMyNote } },
  ),
});
