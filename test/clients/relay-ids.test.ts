/** Relay's compiler selects each `id: ID`, and its store merges all objects that have the same one. */
import { graphql, printSchema, buildSchema as schemaOf } from 'graphql';
import { createOperationDescriptor, Environment, Network, Observable, RecordSource, Store } from 'relay-runtime';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createClient } from '../../clients/client/client.ts';
import { createRelayEnvironment } from '../../clients/relay/relay.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import { collection, defineCollections, string } from '../../definitions/language.ts';
import { buildSchema } from '../../schema/schema.ts';
import { openServer } from '../servers/tideline.ts';
import { type Artefacts, compileRelay } from './relay-artefacts.ts';
import { environmentOfGuide } from './relay-guide.ts';

const trips = collection('Trip', { from: string(), to: string(), reason: string() });
const typeDefs = printSchema(buildSchema(checkDefinitions(defineCollections({ trips }, { history: { days: 1 } }))));

let artefacts: Artefacts;
beforeAll(async () => {
  artefacts = await compileRelay('Trips', typeDefs, [
    'query TripsQuery { trip(id: "t") { from to reason } }',
    'subscription TripsMovedSubscription { trips { moved { from to } } }',
    'subscription TripsRemovedSubscription { trips { removed { id reason } } }',
    'mutation TripsUndoMutation { undo(transaction: "a:1") { skipped { path } } }',
  ]);
});
afterAll(() => artefacts?.[Symbol.asyncDispose]());

const trip = { id: 't', from: 'Oslo', to: 'Rome', reason: 'work' };
const rootValue = {
  trip,
  trips: { moved: [{ id: 't', from: 0, to: 1 }], removed: [{ id: 't', reason: 'LEFT_RESULT' }] },
  undo: { skipped: ['from', 'to'].map((path) => ({ id: 't', path })) },
};

const network = Network.create(() => Observable.create(() => {}));
const plainEnvironment = () => new Environment({ network, store: new Store(new RecordSource()) });

/** Stores what the compiled text selects. @returns a function that reads it */
async function store(environment: Environment, name: string) {
  const request = artefacts.request(name);
  const { data, errors } = await graphql({ schema: schemaOf(typeDefs), source: request.params.text ?? '', rootValue });
  expect(errors).toBeUndefined();
  const operation = createOperationDescriptor(request, {});
  environment.commitPayload(operation, JSON.parse(JSON.stringify(data)));
  return () => environment.lookup(operation.fragment).data;
}

it('keeps two skipped fields of one document apart', async () => {
  const read = await store(plainEnvironment(), 'TripsUndoMutation');

  expect(read()).toEqual({ undo: { skipped: [{ path: 'from' }, { path: 'to' }] } });
});

it("keeps a move's places out of its document", async () => {
  const environment = plainEnvironment();
  const read = await store(environment, 'TripsQuery');

  await store(environment, 'TripsMovedSubscription');

  expect(read()).toMatchObject({ trip: { from: 'Oslo', to: 'Rome' } });
});

it("keeps a removal's reason out of its document, with the guide's getDataID", async () => {
  const environment = environmentOfGuide(network);
  const read = await store(environment, 'TripsQuery');

  await store(environment, 'TripsRemovedSubscription');

  expect(read()).toMatchObject({ trip: { reason: 'work' } });
});

it("keeps a removal's reason out of its document, with the adapter", async () => {
  await using server = await openServer();
  const client = createClient({ url: `${server.url}/graphql` });
  const environment = createRelayEnvironment(client);
  const read = await store(environment, 'TripsQuery');

  await store(environment, 'TripsRemovedSubscription');

  expect(read()).toMatchObject({ trip: { reason: 'work' } });
  await client.close();
});
