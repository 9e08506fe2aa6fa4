/** A team app: the members of a project see and write its tasks. */
import { boolean, claim, collection, defineCollections, int, mapOf, path, reference, signedIn, string } from 'tideline';

const isMember = path('members', claim('sub')).eq(true);
const inMyProject = signedIn({ project: { is: isMember } });

export const collections = {
  projects: collection(
    'Project',
    { members: mapOf(boolean()) },
    { access: { read: signedIn(isMember), create: signedIn(isMember) } },
  ),
  tasks: collection(
    'Task',
    { project: reference('projects'), title: string(), rank: int({ index: true }), points: int() },
    { access: { read: inMyProject, create: inMyProject, update: inMyProject } },
  ),
};

export default defineCollections(collections, { api: { generic: true } });
