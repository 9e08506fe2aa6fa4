/** Fields, queries and mutations that a definitions file adds. */
import { GraphQLError } from 'graphql';
import { afterAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { anonymous, type Principal } from '../../../access/principal.ts';
import { rightsByRules } from '../../../access/rules.ts';
import { operationLimits } from '../../../common/limits/operations.ts';
import { checkDefinitions } from '../../../definitions/check.ts';
import {
  anyone,
  claim,
  collection,
  counter,
  defineCollections,
  float,
  role,
  signedIn,
  string,
} from '../../../definitions/language.ts';
import { type Api, openApi } from '../api.ts';

/** What the custom resolvers of this file wait for. */
let gate: { readonly entered: Promise<void>; enter(): void; readonly opened: Promise<void>; open(): void };
function closeGate() {
  let [enter, open] = [() => {}, () => {}];
  const entered = new Promise<void>((resolve) => {
    enter = resolve;
  });
  const opened = new Promise<void>((resolve) => {
    open = resolve;
  });
  gate = { entered, enter, opened, open };
}

const shop = defineCollections(
  {
    products: collection(
      'Product',
      { title: string(), stock: counter(), cost: float({ read: role('buyer') }) },
      { access: { read: anyone, create: role('buyer'), update: role('buyer') } },
    ),
    purchases: collection(
      'Purchase',
      { product: string(), buyer: string() },
      { access: { read: signedIn({ buyer: { eq: claim('sub') } }) } },
    ),
    accounts: collection(
      'Account',
      { name: string(), balance: counter() },
      {
        access: { read: anyone, create: anyone, update: anyone, remove: anyone },
        beforeCommit({ before, after }) {
          if (after === undefined && before !== undefined && before.balance !== 0)
            return { code: 'NOT_EMPTY', message: 'pay it out first' };
          const isOverdrawn = after !== undefined && after.balance < Math.min(0, before?.balance ?? 0);
          return isOverdrawn ? { code: 'OVERDRAWN', field: 'balance', message: 'would be below zero' } : undefined;
        },
      },
    ),
  },
  {
    extend(builder, { reader, transaction, live, asAdmin, issueToken }) {
      builder.objectFields('Product', (t) => ({
        isInStock: t.boolean({ resolve: ({ stock }) => stock > 0 }),
        margin: t.float({ nullable: true, resolve: ({ cost }) => cost && 2 * cost }),
        seenBy: t.string({ nullable: true, resolve: (_, __, { principal }) => principal.subject }),
      }));
      const Sale = builder.objectRef<{ readonly order: string; readonly left: number }>('Sale').implement({
        fields: (t) => ({
          left: t.exposeInt('left'),
          order: t.field({
            type: 'Purchase',
            nullable: true,
            resolve: ({ order }, _, context) => reader(context).get('purchases', order),
          }),
        }),
      });
      const Hit = builder.unionType('Hit', { types: ['Product', 'Account'] });
      builder.queryFields((t) => ({
        hits: t.field({
          type: [Hit],
          resolve: async (_, __, context) => [
            ...(await reader(context).find('products', { first: 1 })),
            ...(await reader(context).find('accounts')),
          ],
        }),
        available: t.field({
          type: ['Product'],
          args: { first: t.arg.int() },
          resolve: (_, { first }, context) =>
            reader(context).find('products', { where: { stock: { gt: 0 } }, orderBy: [{ title: 'DESC' }], first }),
        }),
        search: t.field({
          type: ['Product'],
          args: { where: t.arg({ type: 'ProductFilter', required: true }) },
          resolve: (_, { where }, context) => reader(context).find('products', { where }),
        }),
        broken: t.string({
          resolve: () => {
            throw new Error('a secret of the server');
          },
        }),
        careless: t.boolean({
          resolve: (_, __, context) => {
            void reader(context).find('products', { first: -1 });
            void live(context, 'products', { first: -1 });
            void issueToken({ sub: '' });
            return true;
          },
        }),
        never: t.string({ resolve: () => new Promise<string>(() => {}) }),
      }));
      builder.mutationFields((t) => ({
        sell: t.field({
          type: Sale,
          args: { product: t.arg.id({ required: true }) },
          resolve: (_, { product }, context) => {
            const order = transaction(asAdmin(context), ({ get, update, upsert }) => {
              if ((get('products', product)?.stock ?? 0) < 1)
                throw new GraphQLError('none is left', { extensions: { code: 'OUT_OF_STOCK' } });
              update('products', product, { increment: { stock: -1 } });
              return upsert('purchases', { product, buyer: context.principal.subject });
            });
            return { order: order._id, left: reader(context).get('products', product)?.stock ?? 0 };
          },
        }),
        rename: t.field({
          type: ['Product'],
          args: { title: t.arg.string({ required: true }) },
          resolve: (_, { title }, context) =>
            transaction(context, ({ update }) => [update('products', 'lamp', { set: { title } })]),
        }),
        add: t.field({
          type: 'Account',
          args: { account: t.arg({ type: 'AccountInput', required: true }) },
          resolve: (_, { account }, context) => transaction(context, ({ upsert }) => upsert('accounts', account)),
        }),
        // Decides by what it reads before its transaction, which others may change before the commit.
        payFirst: t.field({
          type: 'Account',
          nullable: true,
          resolve: (_, __, context) => {
            const { balance = 0 } = reader(context).get('accounts', 'a') ?? {};
            if (balance < 1) throw new GraphQLError('nothing is left');
            return transaction(context, ({ update }) => update('accounts', 'a', { increment: { balance: -1 } }));
          },
        }),
        wait: t.boolean({
          resolve: async () => {
            gate.enter();
            await gate.opened;
            return true;
          },
        }),
      }));
      builder.subscriptionFields((t) => ({
        soldOut: t.stringList({
          args: { after: t.arg({ type: 'CausalToken' }) },
          subscribe: (_, { after }, context) =>
            live(context, 'products', { where: { stock: { lt: 1 } }, orderBy: [{ title: 'ASC' }], after }),
          resolve: ({ documents }) => documents.map(({ title }) => title ?? ''),
        }),
        endless: t.boolean({
          async *subscribe() {
            yield true;
          },
          resolve: () => true,
        }),
      }));
    },
  },
);
const definitions = checkDefinitions(shop);
const principal = (subject: string, ...roles: string[]): Principal => ({
  ...anonymous,
  subject,
  roles,
  claims: { sub: subject },
});
const ann = principal('ann');
const buyer = principal('bea', 'buyer');

let api: Api;
beforeEach(async () => {
  closeGate();
  await api?.[Symbol.asyncDispose]();
  api = await openApi(definitions, { rightsOf: rightsByRules(definitions) });
  for (const [id, stock] of Object.entries({ lamp: 1, desk: 2, sofa: 0 })) {
    await api.as(buyer).run(
      `mutation ($id: ID!, $title: String!, $stock: Float!) {
        upsertProduct(product: { _id: $id, title: $title, cost: 10 }) { product { _id } }
        updateProduct(id: $id, increment: { stock: $stock }) { product { _id } }
      }`,
      { id, title: id, stock },
    );
  }
});
afterAll(() => api[Symbol.asyncDispose]());

const sell = 'mutation { sell(product: "lamp") { left order { product buyer } } }';

describe('a custom resolver', () => {
  it('adds queries, and fields to the types of collections', async () => {
    const query = '{ available(first: 5) { title isInStock } products(first: 1) { nodes { isInStock } } }';
    expect(await api.run(query)).toEqual({
      available: [
        { title: 'lamp', isInStock: true },
        { title: 'desk', isInStock: true },
      ],
      products: { nodes: [{ isInStock: true }] },
    });
  });

  it('ends no process by a refusal of a tool that it does not await', async () => {
    const unhandled = vi.fn();
    process.on('unhandledRejection', unhandled);
    onTestFinished(() => void process.off('unhandledRejection', unhandled));
    expect(await api.run('{ careless }')).toEqual({ careless: true });
    await new Promise(setImmediate);
    expect(unhandled).not.toHaveBeenCalled();
  });

  it('takes the inputs and filters of collections', async () => {
    const search = '{ search(where: { stock: { gt: 1 } }) { title } }';
    expect(await api.run(search)).toEqual({ search: [{ title: 'desk' }] });
    expect(await api.run('mutation { add(account: { _id: "b", name: "B" }) { _id name } }')).toEqual({
      add: { _id: 'b', name: 'B' },
    });
  });

  it('can put documents of several collections into a union', async () => {
    await api.run('mutation { add(account: { name: "A" }) { _id } }');
    const hits = '{ hits { __typename ... on Product { title } ... on Account { name } } }';
    expect(await api.run(hits)).toEqual({
      hits: [
        { __typename: 'Product', title: 'desk' },
        { __typename: 'Account', name: 'A' },
      ],
    });
  });

  it('sees and writes only what its caller may, unless it asks for more', async () => {
    const margin = '{ product(id: "lamp") { margin } }';
    expect(await api.as(ann).run(margin)).toEqual({ product: { margin: null } });
    expect(await api.as(buyer).run(margin)).toEqual({ product: { margin: 20 } });
    const rename = 'mutation { rename(title: "Light") { title } }';
    expect(await api.as(ann).refused(rename)).toMatchObject({ code: 'FORBIDDEN' });
    expect(await api.as(buyer).run(rename)).toEqual({ rename: [{ title: 'Light' }] });
    expect(await api.as(ann).run(sell)).toEqual({
      sell: { left: 0, order: { product: 'lamp', buyer: 'ann' } },
    });
    expect(await api.as(buyer).run('{ purchases { totalCount } }')).toEqual({ purchases: { totalCount: 0 } });
  });

  it('answers each subscriber by itself', async () => {
    const query = 'subscription { products(first: 1) { nodes { seenBy } } }';
    await using anns = await api.as(ann).subscribe(query);
    await using others = await api.as(principal('cyd')).subscribe(query);
    expect(await anns.next()).toEqual({ products: { nodes: [{ seenBy: 'ann' }] } });
    expect(await others.next()).toEqual({ products: { nodes: [{ seenBy: 'cyd' }] } });
  });

  it('adds subscriptions to live queries', async () => {
    await using events = await api.subscribe('subscription { soldOut }');
    expect(await events.next()).toEqual({ soldOut: ['sofa'] });
    await api.as(ann).run(sell);
    expect(await events.next()).toEqual({ soldOut: ['lamp', 'sofa'] });
    expect(await api.refused('subscription { endless }')).toMatchObject({ message: 'Unexpected error' });
  });

  it('writes in the transaction of the operation: a refusal undoes all of it', async () => {
    const twice = 'mutation { a: sell(product: "lamp") { left } b: sell(product: "lamp") { left } }';
    expect(await api.as(ann).refused(twice)).toEqual({ code: 'OUT_OF_STOCK', message: 'none is left' });
    expect(await api.run('{ product(id: "lamp") { stock } }')).toEqual({ product: { stock: 1 } });
  });

  it('keeps its unexpected errors to the log', async () => {
    expect(await api.refused('{ broken }')).toMatchObject({
      code: 'INTERNAL_SERVER_ERROR',
      message: 'Unexpected error',
    });
  });

  it('may wait without holding up others, and decides again at the commit', async () => {
    const waiting = api.as(ann).refused('mutation { sell(product: "lamp") { left } wait }');
    await gate.entered;
    expect(await api.as(ann).run(sell)).toMatchObject({ sell: { left: 0 } });
    gate.open();
    expect(await waiting).toMatchObject({ code: 'OUT_OF_STOCK' });
    expect(await api.run('{ product(id: "lamp") { stock } }')).toEqual({ product: { stock: 0 } });
  });

  it('fails if it has no result in time', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    try {
      const never = api.refused('{ never }');
      await vi.advanceTimersByTimeAsync(operationLimits.customResolverMilliseconds);
      expect(await never).toMatchObject({ message: 'Unexpected error' });
    } finally {
      vi.useRealTimers();
    }
  });
});

describe('beforeCommit', () => {
  const add = (by: number) => `updateAccount(id: "a", increment: { balance: ${by} }) { account { balance } }`;
  const refusal = { code: 'OVERDRAWN', message: 'balance: would be below zero' };
  beforeEach(() => api.run(`mutation { upsertAccount(account: { _id: "a" }) { account { _id } } ${add(1)} }`));

  it('judges what the whole mutation does, through every API', async () => {
    expect(await api.refused(`mutation { ${add(-2)} }`)).toMatchObject(refusal);
    const operations = '[{ increment: { path: "balance", by: -2 } }]';
    const generic = `mutation { update(collection: "accounts", id: "a", operations: ${operations}) { document { _id } } }`;
    const { errors } = await api.answer(generic);
    expect(errors?.[0]?.extensions).toEqual({ code: 'OVERDRAWN', field: 'balance', retry: 'never' });
    expect(await api.refused('mutation { removeAccount(id: "a") { ids } }')).toMatchObject({ code: 'NOT_EMPTY' });
    expect(await api.run(`mutation { a: ${add(-2)} b: ${add(1)} }`)).toMatchObject({ b: { account: { balance: 0 } } });
    expect(await api.run('mutation { removeAccount(id: "a") { ids } }')).toEqual({ removeAccount: { ids: ['a'] } });
  });

  it('judges by the documents at the commit', async () => {
    const waiting = api.refused(`mutation { ${add(-1)} wait }`);
    await gate.entered;
    await api.run(`mutation { ${add(-1)} }`);
    gate.open();
    expect(await waiting).toMatchObject(refusal);
    expect(await api.run('{ account(id: "a") { balance } }')).toEqual({ account: { balance: 0 } });
  });

  it('is not reached if what a resolver has read outside of its transaction has changed', async () => {
    await api.run(`mutation { ${add(1)} }`);
    const waiting = api.refused('mutation { payFirst { balance } wait }');
    await gate.entered;
    await api.run(`mutation { ${add(-1)} }`);
    gate.open();
    expect(await waiting).toMatchObject({ code: 'TRANSACTION_CONFLICT' });
    expect(await api.run('{ account(id: "a") { balance } }')).toEqual({ account: { balance: 1 } });
  });

  it('lets a document change that other replicas have brought below zero', async () => {
    const transaction = api.replica.begin();
    const isCounter = () => true;
    transaction.request((writer) =>
      writer.update('accounts', 'a', [{ kind: 'increment', path: ['balance'], by: -5 }], isCounter),
    );
    await api.replica.commit(transaction);
    const rename = 'mutation { updateAccount(id: "a", set: { name: "A" }) { account { name balance } } }';
    expect(await api.run(rename)).toEqual({ updateAccount: { account: { name: 'A', balance: -4 } } });
    expect(await api.refused(`mutation { ${add(-1)} }`)).toMatchObject(refusal);
  });

  it('that gives no valid answer refuses the mutation', async () => {
    const notes = { type: 'Note', fields: { text: string() }, beforeCommit: async () => undefined };
    await using other = await openApi(checkDefinitions({ notes }));
    const write = 'mutation { upsertNote(note: { text: "a" }) { note { _id } } }';
    expect(await other.refused(write)).toMatchObject({ message: 'Unexpected error' });
    expect(() => checkDefinitions({ notes: { ...notes, beforeCommit: true } })).toThrow(
      'beforeCommit must be a function',
    );
  });
});
