/** An export shows one version, whatever others write meanwhile. */
import { mkdtempDisposable, readdir, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { Server } from '../../cli/client/server.ts';
import { command } from '../../cli/commands/export.ts';
import { Copy, Snapshot } from '../../cli/export/snapshot.ts';
import { openServer, type TestServer } from '../servers/tideline.ts';
import { Random } from '../simulation/random.ts';
import { runCommand } from './start-script.ts';

interface Account {
  readonly _id: string;
  readonly balance: number;
}

/** Accounts in several collections, whose balances add up to 0 after each transaction. */
class Bank {
  readonly #server: TestServer;
  readonly #random: Random;
  readonly #accounts: { collection: string; _id: string; balance: number }[] = [];
  #opened = 0;

  constructor(server: TestServer, seed: number) {
    this.#server = server;
    this.#random = new Random(seed);
  }

  async open(collection: string, count: number): Promise<void> {
    const documents = Array.from({ length: count }, () => ({ _id: `a${this.#opened++}`, balance: 0 }));
    const text =
      'mutation ($collection: String!, $documents: [JSON!]!) { upsertMany(collection: $collection, documents: $documents) { __typename } }';
    await this.#server.run(text, { collection, documents });
    this.#accounts.push(...documents.map((document) => ({ collection, ...document })));
  }

  /** Moves money to another account. It may close the first one, or open the other. */
  async transfer(newIn?: string): Promise<void> {
    const random = this.#random;
    const from = random.pick(this.#accounts);
    const to = newIn
      ? { collection: newIn, _id: `a${this.#opened++}`, balance: 0 }
      : random.pick(this.#accounts.filter((one) => one !== from));
    const isClosed = !newIn && random.chance(0.2);
    const amount = isClosed ? from.balance : random.pick([1, 20, 300]);
    from.balance -= amount;
    to.balance += amount;
    if (newIn) this.#accounts.push(to);
    if (isClosed) this.#accounts.splice(this.#accounts.indexOf(from), 1);
    const set = ({ collection, _id, balance }: typeof from) =>
      `upsert(collection: "${collection}", document: { _id: "${_id}", balance: ${balance} }) { __typename }`;
    const closing = `remove(collection: "${from.collection}", id: "${from._id}") { __typename }`;
    await this.#server.run(`mutation { from: ${isClosed ? closing : set(from)} to: ${set(to)} }`);
  }
}

function expectOneVersion(accounts: readonly Account[]): void {
  expect(accounts.filter(({ balance }) => balance !== 0).length).toBeGreaterThan(5);
  expect(accounts.reduce((sum, { balance }) => sum + balance, 0)).toBe(0);
  expect(new Set(accounts.map(({ _id }) => _id)).size).toBe(accounts.length);
}

async function exported(server: TestServer, ...collections: readonly string[]): Promise<readonly Account[]> {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'tideline-export-'));
  const run = await runCommand(command, ...collections, '--output', folder.path, '--url', `${server.url}/graphql`);
  expect(run).toMatchObject({ code: 0 });
  const texts = await Promise.all(
    (await readdir(folder.path)).map((name) => readFile(join(folder.path, name), 'utf8')),
  );
  return texts
    .join('')
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line));
}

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
