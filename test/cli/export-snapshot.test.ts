/** An export shows one version, whatever others write meanwhile. */
import { expect, it, vi } from 'vitest';
import { Server } from '../../cli/client/server.ts';
import { Copy, Snapshot } from '../../cli/export/snapshot.ts';
import { openServer } from '../servers/tideline.ts';
import { Bank, expectOneVersion, exported } from './bank.ts';

it.each([[['checking']], [['checking', 'savings', 'loans']]])(
  'adds up with transfers before each request: %j',
  async (collections) => {
    await using server = await openServer();
    const bank = new Bank(server, 1);
    for (const collection of collections) await bank.open(collection, 300);
    const { ask } = Server.prototype;
    let requests = 0;
    using _ = vi.spyOn(Server.prototype, 'ask').mockImplementation(async function (this: Server, ...request) {
      for (let count = 0; count < 5; count += 1) await bank.transfer();
      if (++requests === 3 && collections.length > 1) await bank.transfer('opened meanwhile');
      return ask.apply(this, request);
    });

    expectOneVersion(await exported(server));
  },
);

it('ends while transfers never pause', async () => {
  await using server = await openServer();
  const bank = new Bank(server, 2);
  for (const collection of ['checking', 'savings']) await bank.open(collection, 1000);
  for (let count = 0; count < 10; count += 1) await bank.transfer();
  let isExporting = true;
  const transfers = (async () => {
    while (isExporting) await bank.transfer();
  })();

  const accounts = await exported(server, 'checking', 'savings').finally(() => {
    isExporting = false;
  });

  await transfers;
  expectOneVersion(accounts);
});

it('drops what it has if the server starts the copy again', async () => {
  await using server = await openServer();
  await new Bank(server, 3).open('checking', 60);
  const client = new Server({ url: `${server.url}/graphql` });
  let requests = 0;
  const ask: Server['ask'] = async (query, variables) => {
    if (++requests !== 2) return client.ask(query, variables);
    await server.run('mutation { remove(collection: "checking", id: "a0") { __typename } }');
    return client.ask(query, { ...variables, after0: undefined });
  };
  await using snapshot = new Snapshot({ server: { ask }, stopped: new AbortController().signal, isAsStored: false });
  const copy = new Copy('checking', undefined);

  await snapshot.add(copy, () => {});

  const ids = (await Array.fromAsync(copy.documents())).flat().map((json) => JSON.parse(json)._id);
  expect(ids).toEqual(Array.from({ length: 59 }, (_, at) => `a${at + 1}`).sort());
});
