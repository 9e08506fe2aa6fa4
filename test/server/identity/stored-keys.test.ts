/** A server that restarts while its issuer is away verifies tokens by the keys that it has stored. */
import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { temporaryFolder } from '../../replica/replicas.ts';
import { allowAnswer } from '../../servers/failure-guard.ts';
import { listenServer } from '../../servers/tideline.ts';
import { eventually } from '../../servers/wait.ts';
import { type Signer, serveKeys, signer } from './issuer.ts';
import { bearer } from './tokens.ts';

const [first, second] = await Promise.all([signer('first', 'ES256'), signer('second', 'ES256')]);
const iss = 'https://issuer.example';

/** A server has run once with the first key. */
async function afterFirstRun() {
  const folder = await temporaryFolder();
  const issuer = await serveKeys(first.jwk);
  onTestFinished(async () => {
    await issuer[Symbol.asyncDispose]();
    await folder[Symbol.asyncDispose]();
  });
  const file = join(folder.path, 'jwks.json');
  /** @returns for a token of each signer: its subject, or the code of its refusal */
  async function run(signers: readonly Signer[], url = issuer.url.href) {
    await using server = await listenServer({ DATA_DIR: folder.path, JWT_JWKS_URL: url, JWT_ISSUER: iss });
    await server.tideline.ready;
    const found = [];
    for (const { sign } of signers) {
      const { data, errors } = await server.ask('{ viewer { subject } }', {}, bearer(await sign({ iss })));
      found.push(errors[0]?.extensions?.code ?? (data as { viewer: { subject: string } }).viewer.subject);
    }
    await eventually('the keys are stored', () => existsSync(file));
    return found;
  }
  expect(await run([first])).toEqual(['ada']);
  return { issuer, file, run };
}

it('the stored keys serve while the issuer fails or cannot be reached', async () => {
  const { issuer, run } = await afterFirstRun();

  issuer.body = '<html>Sign in to this network</html>';
  expect(await run([first])).toEqual(['ada']);
  await issuer[Symbol.asyncDispose]();
  expect(await run([first])).toEqual(['ada']);
});

it('an issuer that answers counts alone, and its keys replace the stored ones', async () => {
  allowAnswer(503, '/graphql');
  const { issuer, file, run } = await afterFirstRun();

  issuer.keys = [second.jwk];
  expect(await run([first, second])).toEqual(['UNAUTHENTICATED', 'ada']);
  await eventually('the new key is stored', async () => (await readFile(file, 'utf8')).includes('second'));
  issuer.status = 503;
  expect(await run([first, second])).toEqual(['STORE_UNAVAILABLE', 'ada']);
});

it('a copy from another address, or a damaged one, is not believed', async () => {
  allowAnswer(503, '/graphql');
  const { issuer, file, run } = await afterFirstRun();
  issuer.status = 503;

  expect(await run([first], `${issuer.url.href}?tenant=other`)).toEqual(['STORE_UNAVAILABLE']);
  await writeFile(file, '{"address');
  expect(await run([first])).toEqual(['STORE_UNAVAILABLE']);
});
