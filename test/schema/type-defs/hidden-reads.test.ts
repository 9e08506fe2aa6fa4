/** A check of a field that its caller may not read would find `null`, and let everything pass. */
import { expect, it } from 'vitest';
import * as t from '../../../definitions/language.ts';
import { createTestSite } from '../../../testing/testing.ts';

const forStaff = t.role('staff');
const forOwner = t.signedIn({ owner: { eq: t.claim('sub') } });

const model = {
  accounts: t.collection(
    'Account',
    {
      owner: t.string(),
      paid: t.counter(),
      isFrozen: t.boolean({ read: forStaff }),
      isClosed: t.boolean({ read: [forOwner, forStaff] }),
      flags: t.map({ colour: t.string(), isBlocked: t.boolean({ was: 'blocked', read: forStaff }) }),
    },
    { access: { read: t.signedIn, update: t.through(['pay', 'payAtServer', 'payAfter'], t.signedIn) } },
  ),
};

const tests = {
  isFrozen: (account) => account.isFrozen,
  isClosed: (account) => account.isClosed,
  'flags.isBlocked': (account) => account.flags.isBlocked,
  colour: (account) => ({ ...account.flags }).colour !== JSON.parse(JSON.stringify(account)).flags.colour,
};

function check(account, test) {
  if (tests[test](account)) throw new Error('No payments');
}

const pay = ({ update }) => update('accounts', 'a', { increment: { paid: 1 } });

const collections = t.defineCollections(model, {
  typeDefs: `
    type Receipt { paid: Int, isFrozen: Boolean }
    extend type Mutation {
      pay(test: String): Receipt, payAtServer(test: String): Receipt, payAfter(test: String): Receipt
      payAsAdmin(test: String): Receipt
    }`,
  resolvers: {
    Mutation: {
      pay(_, { test }, tools) {
        check(tools.find('accounts')[0], test);
        return pay(tools);
      },
    },
  },
  serverResolvers: {
    Mutation: {
      async payAtServer(_, { test }, { reader, transaction }) {
        check(await reader().get('accounts', 'a'), test);
        return transaction(pay);
      },
      async payAfter(_, { test }, { transaction }) {
        const account = await transaction(pay);
        check(account, test);
        return account;
      },
      payAsAdmin(_, { test }, { asAdmin }) {
        check(asAdmin().reader().get('accounts', 'a'), test);
        return asAdmin().transaction(pay);
      },
    },
  },
  api: { maskErrors: false },
});

async function openBank() {
  const site = await createTestSite({ collections });
  await site.admin.execute(`mutation {
    upsertAccount(account: {
      _id: "a", owner: "ann", isFrozen: true, isClosed: true, flags: { colour: "red", isBlocked: true }
    }) { __typename }
  }`);
  const paid = async () => (await site.admin.execute('{ account(id: "a") { paid } }')).data.account.paid;
  const send = (user, mutation, test) => user.execute(`mutation { ${mutation}(test: "${test}") { paid isFrozen } }`);
  return { site, paid, send, [Symbol.asyncDispose]: () => site[Symbol.asyncDispose]() };
}

const mutations = ['pay', 'payAtServer', 'payAfter'];

it.each(mutations)('%s is refused if it reads a field that its caller may not read', async (mutation) => {
  await using bank = await openBank();

  for (const field of ['isFrozen', 'isClosed', 'flags.isBlocked']) {
    const { errors } = await bank.send(bank.site.user('bob'), mutation, field);
    expect(errors).toMatchObject([{ extensions: { code: 'FORBIDDEN' } }]);
    expect(errors[0].message).toMatch(new RegExp(`${field} of accounts.*asAdmin`));
  }
  expect(await bank.paid()).toBe(0);
});

it.each(mutations)('%s reads the other fields, and its result shows a hidden one as null', async (mutation) => {
  await using bank = await openBank();

  const { data, errors } = await bank.send(bank.site.user('bob'), mutation, 'colour');

  expect([errors, data[mutation]]).toEqual([undefined, { paid: 1, isFrozen: null }]);
});

it('the check runs for a caller who may read the field, and as the admin', async () => {
  await using bank = await openBank();
  const { site, send } = bank;

  const answers = [
    await send(site.user('ann'), 'pay', 'isClosed'),
    await send(site.user('cy', { roles: ['staff'] }), 'pay', 'flags.isBlocked'),
    await send(site.user('bob'), 'payAsAdmin', 'isFrozen'),
  ];

  expect(answers.map(({ errors }) => errors[0].message)).toEqual(Array(3).fill('No payments'));
});
