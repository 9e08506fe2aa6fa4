/** The recipe of docs/guide/accounts.md, as it stands there. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { bearer, jwtSecret } from '../server/identity/tokens.ts';
import { type EmbeddedServer, openServer } from '../servers/tideline.ts';
import { blocksOf } from './pages.ts';

const recipe = blocksOf('docs/guide/accounts.md').find(({ tag }) => tag === 'accounts')?.text ?? '';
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
  await writeFile(join(folder, 'collections.ts'), recipe);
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
