/** The recipe of docs/guide/accounts.md, as it stands there. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { decodeJwt } from 'jose';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { createClient } from '../../clients/client/client.ts';
import { bearer, jwtSecret, tokenOf } from '../server/identity/tokens.ts';
import { type EmbeddedServer, openServer } from '../servers/tideline.ts';
import { blockOf, readPage } from './pages.ts';

const page = 'docs/guide/accounts.md';
const recipe = blockOf(page, 'ts', 'accounts').text;
const lookUp = blockOf(page, 'ts', 'test').text;
const [lookUpType] = /extend type Query \{.*?\}/.exec(readPage(page)) ?? [];
let folder: string;
let server: EmbeddedServer;

const open = (more = {}) => openServer({ COLLECTIONS: join(folder, 'collections.ts'), JWT_SECRET: jwtSecret, ...more });
const send = (name: string, email: string, password: string) =>
  server.ask(`mutation ($email: String!, $password: String!) { token: ${name}(email: $email, password: $password) }`, {
    email,
    password,
  });
const tokenIn = ({ data }: { data: unknown }) => (data as { token: string }).token;
const viewerOf = async (token: string) => (await server.ask('{ viewer { subject isAdmin } }', {}, bearer(token))).data;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'tideline-accounts-'));
  await writeFile(
    join(folder, 'collections.ts'),
    recipe.replace('typeDefs: `', `$&${lookUpType} `).replace('serverResolvers: {', `$&${lookUp}`),
  );
  server = await open();
});
afterAll(async () => {
  await server[Symbol.asyncDispose]();
  await rm(folder, { recursive: true });
});

it('The recipe has fewer than 40 lines', () => {
  expect(recipe.trimEnd().split('\n').length).toBeLessThan(40);
});

it('Who has signed up can sign in as the same user, and only with the password', async () => {
  const signedUp = await viewerOf(tokenIn(await send('signUp', 'Ada@example.org', 'a long password')));
  expect(signedUp).toEqual({ viewer: { subject: expect.any(String), isAdmin: false } });

  const [right, wrong, unknown] = await Promise.all([
    send('signIn', 'ada@example.org', 'a long password'),
    send('signIn', 'ada@example.org', 'another password'),
    send('signIn', 'nobody@example.org', 'a long password'),
  ]);

  expect(await viewerOf(tokenIn(right))).toEqual(signedUp);
  expect(wrong.errors).toMatchObject([{ extensions: { code: 'WRONG_PASSWORD' } }]);
  expect(unknown.errors).toEqual(wrong.errors);
});

it('A short password is refused', async () => {
  const { errors } = await send('signUp', 'bob@example.org', 'short');
  expect(errors).toMatchObject([{ extensions: { code: 'WEAK' } }]);
});

it('One operation cannot try a hundred passwords', async () => {
  await using limited = await open({ CLIENT_COST_PER_MINUTE: '600000', TRUST_PROXY: '1' });
  const guesses = Array.from({ length: 100 }, (_, n) => `g${n}: signIn(email: "ada@example.org", password: "${n}")`);

  const { errors } = await limited.ask(`mutation { ${guesses.join(' ')} }`, {}, { 'x-forwarded-for': '203.0.113.7' });

  expect(errors).toMatchObject([{ message: expect.stringContaining('cost') }]);
});

it('A user whose token has expired signs in again, and the device goes on', async () => {
  const file = join(folder, 'request.mts');
  await writeFile(file, blockOf(page, 'ts', 'request').text.replace('/graphql', `${server.url}/graphql`));
  const { requestToken } = await import(file);
  const { sub } = decodeJwt(await requestToken('signUp', 'cleo@example.org', 'a long password'));
  let token = await tokenOf({ sub, exp: 1 });
  const client = createClient({ url: `${server.url}/graphql`, accessToken: () => token });
  onTestFinished(() => client.close());
  const query = '{ userIdOf(email: "Cleo@example.org") }';
  expect((await client.execute(query)).errors).toMatchObject([{ extensions: { code: 'UNAUTHENTICATED' } }]);

  await expect(requestToken('signUp', 'cleo@example.org', 'a long password')).rejects.toThrow('This address is taken');
  token = await requestToken('signIn', 'cleo@example.org', 'a long password');
  await client.checkUser();

  expect((await client.execute(query)).data).toEqual({ userIdOf: sub });
});

it('Only a signed-in user finds the id of an address', async () => {
  const token = tokenIn(await send('signUp', 'dan@example.org', 'a long password'));
  const query = '{ dan: userIdOf(email: "dan@example.org") nobody: userIdOf(email: "nobody@example.org") }';

  expect((await server.ask(query, {}, bearer(token))).data).toEqual({ dan: decodeJwt(token).sub, nobody: null });
  expect((await server.ask(query)).data).toEqual({ dan: null, nobody: null });
});
