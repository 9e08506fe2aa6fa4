/** Chats that the members of their job may read and write. */
import { claim, collection, defineCollections, int, reference, signedIn, string } from 'tideline';

const member = { crews: { some: { user: { eq: claim('sub') } } } };
const ofMyJob = signedIn({ job: { is: member } });

export default defineCollections({
  jobs: collection('Job', { last: string() }, { access: { read: signedIn(member), update: signedIn(member) } }),
  crews: collection(
    'Crew',
    { job: reference('jobs', { reverse: 'crews' }), user: string({ index: true }) },
    { access: { read: ofMyJob } },
  ),
  messages: collection(
    'Message',
    { job: reference('jobs', { reverse: 'messages' }), sentAt: int(), text: string() },
    { indexes: [['job', 'sentAt']], access: { read: ofMyJob, create: ofMyJob, update: ofMyJob, remove: ofMyJob } },
  ),
});
