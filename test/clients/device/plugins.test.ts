/** Plugins see what a device sends, also in `tideline/testing`. */
import { GraphQLError } from 'graphql';
import { expect, it } from 'vitest';
import { createTestSite } from '../../../clients/testing/testing.ts';
import { collectionsWith, type SitePlugin, seed } from '../../server/plugins/collections.ts';

it('A plugin sees the sync of a device, and refuses one of its queued mutations', async () => {
  const seen: unknown[] = [];
  const plugin: SitePlugin = {
    onSubscribe: ({ context }) => ({
      onSubscribeResult: () => ({ onNext: () => void seen.push(`sync of ${context.principal.subject}`) }),
    }),
    onExecute({ args: { variableValues } }) {
      if (variableValues?.title) seen.push(variableValues.title);
      if (variableValues?.title === 'Nap') throw new GraphQLError('no naps', { extensions: { code: 'FORBIDDEN' } });
    },
  };
  await using site = await createTestSite({ collections: collectionsWith([plugin]) });
  await site.admin.execute(seed);
  const device = await site.user('ann').device({ sync: [{ collection: 'tasks' }] });
  await device.synced();

  await device.goOffline();
  const create = 'mutation ($title: String!) { upsertTask(task: { title: $title, project: "p" }) { __typename } }';
  for (const title of ['Sow', 'Nap', 'Reap']) await device.execute(create, { title });
  await device.goOnline();
  await device.synced();

  const titles = '{ tasks(orderBy: { title: ASC }) { nodes { title } } }';
  const nodes = [{ title: 'Dig' }, { title: 'Reap' }, { title: 'Sow' }];
  expect((await device.execute(titles)).data).toEqual({ tasks: { nodes } });
  expect(device.client.status.get().refused).toMatchObject([{ variables: { title: 'Nap' } }]);
  expect([...new Set(seen)]).toEqual(['sync of ann', 'Sow', 'Nap', 'Reap']);
});
