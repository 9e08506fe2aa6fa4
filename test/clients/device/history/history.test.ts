/** History and undo through the device client, alone and beneath each library. */
import { Client } from '@urql/core';
import { buildClientSchema, getIntrospectionQuery, parse, printSchema } from 'graphql';
import relay from 'relay-runtime';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createApolloClient } from '../../../../clients/apollo/apollo.ts';
import type { OperationClient } from '../../../../clients/client/api/types.ts';
import { createRelayEnvironment } from '../../../../clients/relay/relay.ts';
import { tidelineExchange } from '../../../../clients/urql/urql.ts';
import { createTestSite } from '../../../../testing/testing.ts';
import { type Artefacts, compileRelay } from '../../relay-artefacts.ts';
import collections from '../files/collections.ts';
import { openBoard, removeJob, setJob, sync } from './board.ts';

const history =
  'query AppHistoryQuery { history(collection: "jobs", id: "j") { nodes { transaction subject kind time writtenAt undoes } } }';
const undo =
  'mutation AppUndoMutation($transaction: ID!) { undo(transaction: $transaction) { restored skipped { id path } } }';
const title = '{ job(id: "j") { title } }';

const newestIn = (data: unknown) => Object(data).history?.nodes[0];

let artefacts: Artefacts;
beforeAll(async () => {
  await using site = await openBoard();
  const { data } = await site.admin.execute(getIntrospectionQuery());
  artefacts = await compileRelay('App', printSchema(buildClientSchema(Object(data))), [history, undo]);
});
afterAll(() => artefacts[Symbol.asyncDispose]());

type Undo = (variables: { readonly transaction: string }) => Promise<unknown>;

/** Each watches the history, and returns its way to undo. */
const apps: Record<string, (client: OperationClient, show: (data: unknown) => void) => Undo> = {
  'The client'(client, show) {
    client.watch(history, {}, ({ data }) => show(data));
    return (variables) =>
      client.execute(undo, variables).then(({ data, errors }) => data ?? Promise.reject(errors?.[0]));
  },
  Apollo(client, show) {
    const apollo = createApolloClient(client);
    apollo.watchQuery({ query: parse(history) }).subscribe(({ data }) => show(data));
    return async (variables) => (await apollo.mutate({ mutation: parse(undo), variables })).data;
  },
  urql(client, show) {
    const urql = new Client({ url: '/graphql', exchanges: [tidelineExchange(client)] });
    urql.query(history, {}).subscribe(({ data }) => show(data));
    return async (variables) =>
      await urql.mutation(undo, variables).then(({ data, error }) => data ?? Promise.reject(error));
  },
  Relay(client, show) {
    const environment = createRelayEnvironment(client);
    const operation = relay.createOperationDescriptor(artefacts.request('AppHistoryQuery'), {});
    environment.retain(operation);
    environment.subscribe(environment.lookup(operation.fragment), ({ data }) => show(data));
    const mutation = artefacts.request('AppUndoMutation');
    return (variables) =>
      new Promise((onCompleted, onError) =>
        relay.commitMutation(environment, { mutation, variables, onCompleted, onError }),
      );
  },
};

it.each(Object.entries(apps))('%s watches an offline edit arrive, and undoes it only online', async (_, open) => {
  await using site = await openBoard();
  const ann = await site.user('ann').device({ sync });
  const shown: unknown[] = [];
  const takeBack = open(ann.client, (data) => shown.push(data));
  const newest = () => newestIn(shown.at(-1));
  await expect.poll(newest).toMatchObject({ kind: 'CREATED' });

  await ann.goOffline();
  const writtenAt = site.clock.now().toISOString();
  await ann.execute(setJob('title: "Valve", status: "DONE", code: "a"'));
  await expect(takeBack({ transaction: 'any' })).rejects.toMatchObject({
    message: expect.stringMatching(/undo.*server|server.*undo/),
  });
  await site.clock.advance({ hours: 2 });
  await ann.goOnline();
  await expect.poll(newest).toMatchObject({ subject: 'ann', writtenAt, time: site.clock.now().toISOString() });
  const { transaction } = newest();
  await ann.execute(setJob('status: "LATE", code: "b"'));

  const { restored, skipped } = Object(await takeBack({ transaction })).undo;

  expect([restored, skipped.map(({ path }: { path: string }) => path).sort()]).toEqual([1, ['code', 'status']]);
  expect(await ann.execute(title)).toMatchObject({
    data: { job: { title: 'Pump' } },
    extensions: { source: 'device' },
  });
  await expect.poll(newest).toMatchObject({ undoes: transaction });
});

it('fails offline with NOT_SYNCED, and queues nothing', async () => {
  await using site = await openBoard();
  const ann = await site.user('ann').device({ sync });
  await ann.goOffline();

  for (const operation of [history, undo])
    expect((await ann.execute(operation, { transaction: 'any' })).errors).toMatchObject([
      { extensions: { code: 'NOT_SYNCED' } },
    ]);
  expect(ann.client.status.get().waiting).toBe(0);
});

it("brings a row and its file back to another member's device, right after a queued removal", async () => {
  await using site = await openBoard();
  const [ann, bob] = [await site.user('ann').device({ sync }), await site.user('bob').device({ sync })];
  const { id } = await bob.client.files.add(new Blob(['plan']), { filename: 'plan.txt' });
  await bob.execute(setJob(`cover: "${id}"`));
  await site.settled();

  void ann.execute(removeJob);
  const { kind, transaction } = newestIn((await ann.execute(history)).data);
  await site.clock.advance({ days: 20 });
  expect([kind, (await bob.execute(title)).data]).toEqual(['REMOVED', { job: null }]);
  expect(await ann.execute(undo, { transaction })).toMatchObject({ data: { undo: { restored: 1 } } });
  await site.settled();

  await bob.goOffline();
  expect((await bob.execute(title)).data).toEqual({ job: { title: 'Pump' } });
  expect(await (await bob.client.files.get(id)).text()).toBe('plan');
});

it('checks the option history of a test site', async () => {
  await expect(createTestSite({ collections, history: { days: 0 } })).rejects.toThrow('history.days');
});
