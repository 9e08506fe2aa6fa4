/** Tasks that the members of their projects see, with a custom field that shows the context of plugins. */
import type { Plugin } from 'graphql-yoga';
import {
  boolean,
  claim,
  collection,
  counter,
  defineCollections,
  json,
  mapOf,
  type OperationContext,
  path,
  reference,
  type SiteOptions,
  signedIn,
  string,
} from '../../../definitions/language.ts';

export type SitePlugin = Plugin<Pick<OperationContext, 'principal'> & { mood?: string | null }>;

const isMember = path('members', claim('sub')).eq(true);
const members = signedIn({ project: { is: isMember } });

export const collectionsWith = (plugins: SiteOptions['plugins'], api?: SiteOptions['api']) =>
  defineCollections(
    {
      projects: collection('Project', { members: mapOf(boolean()) }, { access: { read: signedIn(isMember) } }),
      tasks: collection(
        'Task',
        {
          title: string(),
          likes: counter(),
          notes: json(),
          project: reference('projects', { reverse: 'tasks', index: true }),
        },
        { access: { read: members, create: members, update: members, remove: members, history: members } },
      ),
    },
    {
      plugins,
      api,
      extend(builder) {
        builder.objectField('Task', 'mood', (t) =>
          t.string({ nullable: true, resolve: (_, __, context) => Reflect.get(context, 'mood') }),
        );
      },
    },
  );

export const seed = `mutation {
  upsertProject(project: { _id: "p", members: { ann: true, bob: true } }) { __typename }
  upsertTask(task: { _id: "dig", title: "Dig", notes: { depth: 1 }, project: "p" }) { __typename }
}`;
