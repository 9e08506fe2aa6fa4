/** Plugins see what a device sends, also in `tideline/testing`. */
import { useRateLimiter } from '@envelop/rate-limiter';
import { GraphQLError } from 'graphql';
import { expect, it } from 'vitest';
import { createTestSite } from '../../../testing/testing.ts';
import { collectionsWith, type SitePlugin, seed } from '../../server/plugins/collections.ts';
import { allowAnswer } from '../../servers/failure-guard.ts';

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

it('A queue that exceeds a rate limit arrives whole, once and in order', async () => {
  let refusals = 0;
  const limiter = useRateLimiter({
    identifyFn: () => 'all',
    configByField: [{ type: 'Mutation', field: 'createTask', max: 5, window: '2s' }],
    onRateLimitError: () => void refusals++,
  });
  const executed: unknown[] = [];
  const recorder: SitePlugin = {
    onExecute({ args: { variableValues } }) {
      if (variableValues?.title) executed.push(variableValues.title);
    },
  };
  await using site = await createTestSite({ collections: collectionsWith([limiter, recorder]) });
  await site.admin.execute(seed);
  const device = await site.user('ann').device({ sync: [{ collection: 'tasks' }] });

  await device.goOffline();
  const titles = [...'abcdefghijkl'];
  const create = 'mutation ($title: String!) { createTask(task: { title: $title, project: "p" }) { __typename } }';
  for (const title of titles) await device.execute(create, { title });
  await device.goOnline();

  expect(device.client.status.get().refused).toEqual([]);
  expect(refusals).toBeGreaterThan(0);
  expect(executed).toEqual(titles);
  const { data } = await site.admin.execute('{ tasks(orderBy: { title: ASC }) { nodes { title } } }');
  expect(data).toEqual({ tasks: { nodes: ['Dig', ...titles].map((title) => ({ title })) } });
});

it('A device syncs once a plugin stops saying 503', async () => {
  allowAnswer(503, '/graphql');
  let attempts = 0;
  const plugin: SitePlugin = {
    onSubscribe() {
      if (++attempts === 1) throw new GraphQLError('maintenance', { extensions: { http: { status: 503 } } });
    },
  };
  await using site = await createTestSite({ collections: collectionsWith([plugin]) });
  await site.admin.execute(seed);
  const device = await site.user('ann').device({ sync: [{ collection: 'tasks' }] });
  await device.goOffline();
  expect((await device.execute('{ task(id: "dig") { title } }')).data).toEqual({ task: { title: 'Dig' } });
});
