/** Transfers between accounts, by which tests tell whether an export shows one version. */
import { mkdtempDisposable, readdir, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'vitest';
import { command } from '../../cli/commands/export.ts';
import type { TestServer } from '../servers/tideline.ts';
import { Random } from '../simulation/random.ts';
import { runCommand } from './start-script.ts';

interface Account {
  readonly _id: string;
  readonly balance: number;
}

/** Accounts in several collections, whose balances add up to 0 after each transaction. */
export class Bank {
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

export function expectOneVersion(accounts: readonly Account[]): void {
  expect(accounts.filter(({ balance }) => balance !== 0).length).toBeGreaterThan(5);
  expect(accounts.reduce((sum, { balance }) => sum + balance, 0)).toBe(0);
  expect(new Set(accounts.map(({ _id }) => _id)).size).toBe(accounts.length);
}

export async function exported(server: TestServer, ...collections: readonly string[]): Promise<readonly Account[]> {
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
