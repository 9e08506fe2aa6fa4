/** Tasks that the members of their projects see, with a search, a masked field and custom fields. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { GraphQLError } from 'graphql';
import {
  boolean,
  claim,
  collection,
  defineCollections,
  int,
  mapOf,
  path,
  reference,
  role,
  signedIn,
  string,
} from '../../../definitions/language.ts';

const isMember = path('members', claim('sub')).eq(true);
const members = signedIn({ project: { is: isMember } });

/** Tests in this process count, delay and break the field `load`. */
export const load: { calls: number; afterReading: () => Promise<unknown> } = { calls: 0, afterReading: nextTurn };

export default defineCollections(
  {
    projects: collection(
      'Project',
      { name: string(), members: mapOf(boolean()) },
      { access: { read: signedIn(isMember) } },
    ),
    tasks: collection(
      'Task',
      {
        title: string(),
        hours: int(),
        owner: string(),
        price: int({ read: signedIn({ owner: { eq: claim('sub') } }) }),
        secret: int({ read: role('auditor') }),
        project: reference('projects', { reverse: 'tasks', index: true }),
      },
      { search: ['title'], access: { read: members, create: members, update: members, remove: members } },
    ),
  },
  {
    api: { generic: true },
    extend(builder, { reader }) {
      builder.queryField('load', (t) =>
        t.int({
          async resolve(_, __, context) {
            load.calls += 1;
            const tasks = await reader(context).find('tasks', {});
            await load.afterReading();
            return tasks.reduce((sum, { hours }) => sum + (hours ?? 0), 0);
          },
        }),
      );
      builder.objectField('Task', 'pace', (t) =>
        t.float({
          resolve({ hours }) {
            if (!hours) throw new GraphQLError('it has no hours', { extensions: { code: 'NO_HOURS' } });
            return 1 / hours;
          },
        }),
      );
    },
  },
);
