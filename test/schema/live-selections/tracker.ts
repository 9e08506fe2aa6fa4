/** A tracker with references of every kind, custom fields, and rules through one and two references. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import {
  boolean,
  claim,
  collection,
  defineCollections,
  int,
  map,
  mapOf,
  path,
  reference,
  role,
  signedIn,
  string,
} from '../../../definitions/language.ts';

const isMember = path('members', claim('sub')).eq(true);

/** What tests learn from custom fields, and make them wait for. */
export const customResolver: { loaded: string[]; afterReading: () => Promise<unknown> } = {
  loaded: [],
  afterReading: nextTurn,
};

export default defineCollections(
  {
    projects: collection(
      'Project',
      {
        name: string(),
        members: mapOf(boolean()),
        lead: reference('people'),
        funding: map({ sponsor: reference('people', { reverse: 'sponsored' }) }),
      },
      { access: { read: signedIn(isMember) } },
    ),
    tasks: collection(
      'Task',
      {
        title: string(),
        hours: int(),
        project: reference('projects', { reverse: 'tasks', index: true }),
        assignee: reference('people', { reverse: 'tasks' }),
      },
      { access: { read: signedIn({ project: { is: isMember } }) } },
    ),
    remarks: collection(
      'Remark',
      {
        text: string(),
        task: reference('tasks', { reverse: 'remarks' }),
        author: reference('people', { reverse: 'remarks' }),
      },
      { access: { read: signedIn({ task: { is: { project: { is: isMember } } } }) } },
    ),
    people: collection(
      'Person',
      { name: string(), isListed: boolean(), salary: int({ read: role('payroll') }) },
      { access: { read: signedIn({ isListed: { eq: true } }) } },
    ),
    ticks: collection('Tick', { n: int() }, { access: { read: signedIn } }),
  },
  {
    extend(builder, { reader, asAdmin, live }) {
      builder.objectField('Project', 'load', (t) =>
        t.int({
          async resolve({ _id }, _, context) {
            customResolver.loaded.push(_id);
            const tasks = await reader(context).find('tasks', { where: { projectId: { eq: _id } } });
            await customResolver.afterReading();
            return tasks.reduce((sum, { hours }) => sum + (hours ?? 0), 0);
          },
        }),
      );
      builder.objectField('Task', 'lead', (t) =>
        t.field({
          type: 'Person',
          nullable: true,
          resolve({ project }, _, context) {
            const lead = project && reader(context).get('projects', project)?.lead;
            return lead ? reader(context).get('people', lead) : undefined;
          },
        }),
      );
      builder.objectField('Person', 'isBusy', (t) =>
        t.boolean({
          async resolve({ _id }, _, context) {
            const query = { where: { assigneeId: { eq: _id } }, first: 1 };
            return (await reader(asAdmin(context)).find('tasks', query)).length > 0;
          },
        }),
      );
      builder.subscriptionField('board', (t) =>
        t.field({
          type: ['Project'],
          subscribe: (_, __, context) => live(context, 'projects'),
          resolve: ({ documents }) => documents,
        }),
      );
    },
  },
);
