/** What `tideline check` can tell of the audience of an app's tokens. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { command } from '../../cli/commands/check.ts';
import { temporaryFolder } from '../replica/replicas.ts';
import { adminSecret } from '../server/identity/tokens.ts';
import { openServer } from '../servers/tideline.ts';
import { runCommand } from './start-script.ts';

async function checkWith(settings: Readonly<Record<string, string>>) {
  await using folder = await temporaryFolder();
  const COLLECTIONS = join(folder.path, 'collections.ts');
  await writeFile(COLLECTIONS, 'export default {};');
  await using server = await openServer({ ADMIN_SECRET: adminSecret, COLLECTIONS });
  onTestFinished(() => void vi.unstubAllEnvs());
  for (const [name, value] of Object.entries({ ADMIN_SECRET: adminSecret, COLLECTIONS, ...settings }))
    vi.stubEnv(name, value);
  const { code, stdout, stderr } = await runCommand(command, '--url', server.url);
  return { code, namesSetting: (stdout + stderr).includes('JWT_AUDIENCE') };
}

const of = (issuer: string) => ({ JWT_ISSUER: issuer, JWT_JWKS_URL: 'http://127.0.0.1/jwks.json' });

it('fails for a provider whose tokens all have an aud', async () => {
  expect(await checkWith(of('https://shop.eu.auth0.com/'))).toEqual({ code: 1, namesSetting: true });
});

it('warns for an issuer that it does not know', async () => {
  expect(await checkWith(of('https://sign-in.example'))).toEqual({ code: 0, namesSetting: true });
});

it.each<Record<string, string>>([
  { ...of('https://shop.eu.auth0.com/'), JWT_AUDIENCE: 'shop' },
  { ...of('https://clerk.example'), JWT_REQUIRED_CLAIMS: '{"azp":"https://shop.example"}' },
  { JWT_SECRET: adminSecret.toUpperCase() },
])('says nothing for %j', async (settings) => {
  expect(await checkWith(settings)).toEqual({ code: 0, namesSetting: false });
});
