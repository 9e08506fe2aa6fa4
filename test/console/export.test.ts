/** The console's export shows one version, whatever others write between its requests. */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import type { Api } from '../../console/src/api/client.ts';
import { exportDocuments, type Selection } from '../../console/src/transfer/export-documents.ts';
import { openServer, type TestServer } from '../servers/tideline.ts';
import { Random } from '../simulation/random.ts';

const inside = { holder: 'ann', name: 'savings', kind: 'open' };

type Account = typeof inside & { readonly _id: string; readonly balance: number };

/** The accounts that are `inside` add up to 0 after each transaction. The others differ from them by `outside`. */
class Bank {
  readonly accounts = new Map<string, Account>();
  /** The selected accounts after each transaction. */
  readonly versions: (readonly Account[])[] = [];
  readonly written = new Set<string>();
  readonly #random = new Random(1);
  readonly #server: TestServer;
  readonly #outside: Partial<Account>;

  constructor(server: TestServer, outside: Partial<Account>) {
    this.#server = server;
    this.#outside = outside;
  }

  async open(): Promise<void> {
    const accounts = Array.from({ length: 400 }, (_, at) => {
      const name = at % 3 === 0 ? 'savings and savings' : 'savings';
      const balance = at % 2 === 0 ? at : 1 - at;
      return { _id: `a${at}`, ...inside, name, balance, ...(at >= 300 && this.#outside) };
    });
    await this.write(accounts);
    this.written.clear();
  }

  isInside(account: Account): boolean {
    return Object.entries(this.#outside).every(([field, value]) => Object(account)[field] !== value);
  }

  /** Each transfer also writes `a0`, and may take an account out of the selection or into it. */
  async transfer(): Promise<void> {
    const random = this.#random;
    const all = [...this.accounts.values()];
    const [hot] = all;
    const other = random.pick(all.slice(1));
    if (hot === undefined) throw new Error('the bank is not open');
    const paid = (amount: number) => ({ ...hot, balance: hot.balance + amount });
    const amount = random.pick([-500, 7, 500]);
    const step = this.isInside(other) ? random.pick(['move', 'move', 'leave', 'close', 'open']) : 'enter';
    if (step === 'move') await this.write([paid(-amount), { ...other, balance: other.balance + amount }]);
    else if (step === 'leave') await this.write([paid(other.balance), { ...other, ...this.#outside }]);
    else if (step === 'close') await this.write([paid(other.balance)], other._id);
    else {
      const _id = step === 'enter' ? other._id : `new${this.versions.length}`;
      await this.write([paid(-amount), { _id, ...inside, balance: amount }]);
    }
  }

  async write(documents: readonly Account[], removed = 'none'): Promise<void> {
    const text = `mutation ($documents: [JSON!]!, $removed: ID!) {
      upsertMany(collection: "accounts", documents: $documents) { __typename }
      remove(collection: "accounts", id: $removed) { __typename }
    }`;
    await post(this.#server, text, { documents, removed }).then(({ errors }) => expect(errors).toBeUndefined());
    for (const account of documents) this.accounts.set(account._id, account);
    for (const { _id } of documents) this.written.add(_id);
    this.accounts.delete(removed);
    this.versions.push(byId([...this.accounts.values()].filter((account) => this.isInside(account))));
  }
}

const byId = (accounts: readonly Account[]) => accounts.toSorted((one, other) => (one._id < other._id ? -1 : 1));

async function post({ url }: TestServer, query: string, variables: unknown, given: Record<string, unknown> = {}) {
  const body = JSON.stringify({ query, variables, extensions: given.viewAs ? given : { ...given, asAdmin: true } });
  const headers = { 'content-type': 'application/json' };
  return (await fetch(`${url}/graphql`, { method: 'POST', headers, body })).json();
}

interface Options {
  readonly selection?: Omit<Selection, 'collection'>;
  readonly viewAs?: object;
  /** Whether `changes` gets no token. Otherwise, it must never send everything. */
  readonly isTokenLost?: boolean;
  /** Runs before each request. */
  before?(query: string, variables: Record<string, unknown>): Promise<void>;
}

async function exported(server: TestServer, options: Options): Promise<readonly Account[]> {
  const { selection, viewAs, isTokenLost = false, before } = options;
  const unused = () => {
    throw new Error('an export does not call this');
  };
  const api: Api = {
    secret: undefined,
    request: unused,
    subscribe: unused,
    fetch: (path) => fetch(`${server.url}/${path}`),
    async send({ text }, variables, { extensions } = {}) {
      await before?.(text, Object(variables));
      const isChanges = text.includes('changes(');
      const sent = isChanges && isTokenLost ? { ...variables, after: undefined } : variables;
      const answer = await post(server, text, sent, { viewAs, ...extensions });
      if (isChanges) expect(answer.data.changes.initial).toBe(isTokenLost);
      return answer;
    },
  };
  let shown = 0;
  const file = await exportDocuments({
    api,
    selection: { collection: 'accounts', ...selection },
    format: 'json',
    signal: new AbortController().signal,
    onProgress: (documents) => {
      shown = documents;
    },
  });
  const accounts = JSON.parse(await file.text());
  expect(accounts).toHaveLength(shown);
  return accounts;
}

const openBankServer = () => openServer({ COLLECTIONS: join(import.meta.dirname, 'bank-collections.ts') });

const orderBy = [{ path: 'balance', direction: 'DESC' }];
const where = { path: 'kind', eq: 'open' };
const viewAs = { sub: 'ann' };
const search = 'savings';

it.each<[string, Partial<Account>, Options]>([
  ['a filter', { kind: 'frozen' }, { selection: { where, orderBy } }],
  ['a search', { name: 'loan' }, { selection: { search } }],
  ['the rules of a user', { holder: 'bob' }, { selection: { orderBy }, viewAs }],
  ['the search of a user', { name: 'loan' }, { selection: { search, where, orderBy }, viewAs }],
])('adds up, and keeps the order, with transfers before each request: %s', async (_, outside, options) => {
  await using server = await openBankServer();
  const bank = new Bank(server, outside);
  await bank.open();
  const atRest = await exported(server, options);

  const accounts = await exported(server, {
    ...options,
    async before() {
      for (let count = 0; count < 8; count += 1) await bank.transfer();
    },
  });

  expect(accounts.reduce((sum, { balance }) => sum + balance, 0)).toBe(0);
  expect(bank.versions.slice(1)).toContainEqual(byId(accounts));
  const unwritten = (all: readonly Account[]) =>
    all.filter(({ _id }) => !bank.written.has(_id) && bank.accounts.has(_id));
  expect(unwritten(accounts)).toEqual(unwritten(atRest));
  expect(unwritten(accounts)).not.toEqual(byId(unwritten(accounts)));
});

it.each([undefined, viewAs])('drops a row that was selected only while its page was read: %j', async (viewAs) => {
  await using server = await openBankServer();
  const bank = new Bank(server, { kind: 'frozen' });
  await bank.open();
  const visitor = { _id: 'visitor', ...inside, balance: -1000 };

  const accounts = await exported(server, {
    selection: { where, orderBy },
    viewAs,
    async before(query, { isFirst }) {
      if (isFirst === false) await bank.write([visitor]);
      if (query.includes('changes(')) await bank.write([], visitor._id);
    },
  });

  expect(byId(accounts)).toEqual(bank.versions[0]);
});

it('exports only the chosen ids, also if the server sends everything again', async () => {
  await using server = await openBankServer();
  const bank = new Bank(server, { name: 'loan' });
  await bank.open();

  const accounts = await exported(server, {
    selection: { ids: ['a2', 'a4', 'a6', 'a399'], search, orderBy },
    isTokenLost: true,
    async before(query) {
      if (query.includes('changes(')) await bank.write([{ _id: 'a8', ...inside, balance: 1 }], 'a4');
    },
  });

  expect(accounts).toEqual([bank.accounts.get('a6'), bank.accounts.get('a2')]);
});

it('fails if a searched text changes before each request', async () => {
  await using server = await openBankServer();
  const bank = new Bank(server, { name: 'loan' });
  const rename = () => bank.write([{ _id: 'a0', ...inside, name: `savings ${bank.versions.length}`, balance: 0 }]);

  await expect(exported(server, { selection: { search }, before: rename })).rejects.toThrow('cannot catch up');
});
