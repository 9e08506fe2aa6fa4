/** A device stores no password, neither in its queue nor in its list of refusals. */
import { GraphQLError } from 'graphql';
import { beforeEach, describe, expect, it } from 'vitest';
import { isSecretName } from '../../../../clients/device/secrets.ts';
import { collection, defineCollections, type Resolvers, signedIn, string } from '../../../../definitions/language.ts';
import { jwtSecret, tokenOf } from '../../../server/identity/tokens.ts';
import { openWorld, pass } from '../../../world/present.ts';
import { World } from '../../../world/world.ts';
import { storedText } from './stored-text.ts';

beforeEach(openWorld);

const access = { read: signedIn, create: signedIn, update: signedIn };
const model = { profiles: collection('Profile', { name: string(), password: string() }, { access }) };

interface Input {
  readonly name: string;
  readonly password?: string;
}

const resolvers = {
  Mutation: {
    editProfile: (_, { input }: { input: Input }, { upsert }) => upsert('profiles', { _id: 'ann', ...input }),
    unlock: (_, { input }: { input: Input }, { upsert }) => upsert('profiles', { name: input.name }),
    saveLogin: (_, { input }: { input: Input }, { upsert }) => upsert('profiles', { ...input }),
  },
} satisfies Resolvers<typeof model>;

function refuse(): never {
  throw new GraphQLError('Wrong password', { extensions: { code: 'WRONG_PASSWORD' } });
}

const collections = defineCollections(model, {
  typeDefs: `
    input ProfileEdit { name: String!, password: String }
    extend type Mutation {
      editProfile(input: ProfileEdit!): Profile
      rename(input: ProfileEdit!): Profile
      unlock(input: ProfileEdit!): Profile
      saveLogin(input: ProfileEdit!): Profile
    }`,
  resolvers,
  serverResolvers: { Mutation: { editProfile: refuse, rename: refuse } },
});

async function open() {
  const world = World.present;
  const site = await world.openSite({ collections, settings: { JWT_SECRET: jwtSecret } });
  const device = await world.openDevice({ name: 'phone', token: await tokenOf({ sub: 'ann' }), server: site.at(0) });
  const optimistic = { rename: () => undefined };
  const openTab = () => device.openTab({ sync: [{ collection: 'profiles' }], resolvers, optimistic });
  const tab = openTab();
  const { client } = tab;
  await client.synced();
  const run = (field: string, input: Input) =>
    world.within(
      20_000,
      client.execute(`mutation ($input: ProfileEdit!) { ${field}(input: $input) { name } }`, { input }),
    );
  return { device, tab, openTab, client, run };
}

const withPassword = { name: 'Ann', password: 'hunter2' };

it.each(['editProfile', 'rename'])('gives the refusal of %s to its caller, and stores no password', async (field) => {
  const { device, run } = await open();

  const { errors } = await run(field, withPassword);

  expect(errors).toMatchObject([{ extensions: { code: 'WRONG_PASSWORD' } }]);
  expect(await storedText(device)).not.toContain('hunter2');
});

it.each(['editProfile', 'rename', 'unlock'])('does not queue %s with a password offline', async (field) => {
  const { device, run } = await open();
  device.goOffline();

  const { errors } = await run(field, withPassword);

  expect(errors).toMatchObject([{ message: expect.stringContaining('password'), extensions: { code: 'NOT_SYNCED' } }]);
  expect(await storedText(device)).not.toContain('hunter2');
});

it('does not keep a password that has failed without a token for the former user', async () => {
  const { device, client, run } = await open();
  device.token = undefined;
  await client.checkUser();

  const { errors } = await run('unlock', withPassword);

  expect(errors).toHaveLength(1);
  expect(await storedText(device)).not.toContain('hunter2');
});

it.each([
  ['editProfile', { name: 'Ann' }],
  ['editProfile', { name: 'Ann', password: '' }],
  ['saveLogin', withPassword],
])('queues %s with %j, which has no secret beyond the rows', async (field, input) => {
  const { device, client, run } = await open();
  device.goOffline();

  const { errors } = await run(field, input);

  expect(errors).toBeUndefined();
  expect(client.status.get().waiting).toBe(1);
});

describe('a mutation that 0.4.0 has stored with a password', () => {
  async function stored(field: string, state: 'queued' | 'refused') {
    const { device, tab, openTab, run } = await open();
    device.goOffline();
    // The present client stores only a password that is written into a row.
    await run(field, { name: 'Annie', password: field === 'saveLogin' ? 'hunter2' : '' });
    await tab.close();
    const errors = state === 'refused' ? [{ message: 'No', extensions: { code: 'FORBIDDEN' } }] : undefined;
    const asOld = (key: string, part: unknown) =>
      key === 'password' ? 'hunter2' : key === 'claims' ? undefined : part;
    const writes = [...(await device.storage.read(''))].filter(([key]) => key.includes('outbox write'));
    const old = writes.map(
      ([key, write]) => [key, { ...JSON.parse(JSON.stringify(write, asOld)), state, errors }] as const,
    );
    await device.storage.update([], () => new Map(old));
    expect(await storedText(device)).toContain('hunter2');
    device.goOnline();
    return { device, openTab };
  }

  it.each([
    ['editProfile', 'refused'],
    ['rename', 'refused'],
    ['editProfile', 'queued'],
  ] as const)('loses it, and keeps its other input, if %s was %s', async (field, state) => {
    const { device, openTab } = await stored(field, state);

    const first = openTab();
    await pass(10_000);
    await first.close();

    expect(await storedText(device)).not.toContain('hunter2');
    const { client } = openTab();
    await client.synced();
    const code = state === 'queued' ? 'WRONG_PASSWORD' : 'FORBIDDEN';
    expect(client.status.get().refused).toMatchObject([{ variables: { input: { name: 'Annie' } }, error: { code } }]);
  });

  it('loses it although its user has signed out', async () => {
    const { device, openTab } = await stored('editProfile', 'refused');
    device.token = undefined;

    openTab();
    await pass(10_000);

    expect(await storedText(device)).toContain('Annie');
    expect(await storedText(device)).not.toContain('hunter2');
  });

  it('keeps it if it was meant for a row', async () => {
    const { openTab } = await stored('saveLogin', 'refused');
    const first = openTab();
    await pass(10_000);
    await first.close();

    const { client } = openTab();
    await client.synced();

    expect(client.status.get().refused).toMatchObject([{ variables: { input: { password: 'hunter2' } } }]);
  });
});

it('tells a secret by the words of its name', () => {
  const secrets = ['password', 'newPassword', 'password_confirmation', 'PIN', 'clientSecret', 'apiKey', 'resetToken'];
  const others = ['secretary', 'secretSantaId', 'pinId', 'shipping', 'key', 'pushToken', 'passenger'];

  expect([...secrets, ...others].filter(isSecretName)).toEqual(secrets);
});
