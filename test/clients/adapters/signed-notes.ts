/** Notes whose author and times the server sets. The members of their project may read and write them. */
import {
  boolean,
  claim,
  collection,
  dateTime,
  defineCollections,
  id,
  mapOf,
  now,
  path,
  reference,
  sequence,
  signedIn,
  string,
} from 'tideline';

const member = signedIn({ project: { is: path('members', claim('sub')).eq(true) } });

export default defineCollections({
  projects: collection('Project', { members: mapOf(boolean()) }),
  notes: collection(
    'Note',
    {
      project: reference('projects'),
      parent: reference('notes', { mustExist: true }),
      text: string(),
      number: sequence({ per: 'project' }),
      slug: string({ unique: true }),
      author: id({ onCreate: claim('sub'), required: true }),
      createdAt: dateTime({ onCreate: now }),
      updatedAt: dateTime({ onWrite: now }),
    },
    { strict: true, access: { read: member, create: member, update: member } },
  ),
});
