/** Issues of workspaces, with texts. Members read; editors write; only those who tidy may remove updates. */
import { boolean, claim, collection, defineCollections, id, reference, signedIn, string } from 'tideline';

const me = { eq: claim('sub') };
const ofWorkspace = (membership: object) => ({ workspace: { is: { memberships: { some: membership } } } });
const member = ofWorkspace({ userId: me });
const editor = ofWorkspace({ userId: me, edits: { eq: true } });
const tidier = ofWorkspace({ userId: me, tidies: { eq: true } });

export default defineCollections({
  workspaces: collection('Workspace', { name: string() }, { access: { read: signedIn } }),
  memberships: collection(
    'Membership',
    {
      workspace: reference('workspaces', { reverse: 'memberships' }),
      userId: id(),
      edits: boolean(),
      tidies: boolean(),
    },
    { access: { read: signedIn } },
  ),
  issues: collection(
    'Issue',
    { workspace: reference('workspaces'), title: string() },
    { access: { read: signedIn(member), create: signedIn(editor), remove: signedIn(editor) } },
  ),
  textUpdates: collection(
    'TextUpdate',
    {
      text: reference('issues', { onRemove: 'removeDependents' }),
      update: string({ maxLength: 400_000 }),
      author: id({ onCreate: claim('sub') }),
      device: string(),
    },
    {
      strict: true,
      access: {
        read: signedIn({ text: { is: member } }),
        create: signedIn({ text: { is: editor } }),
        remove: signedIn({ text: { is: tidier } }),
      },
    },
  ),
});
