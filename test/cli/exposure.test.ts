/** `doctor` and `check` name what would stop the start of an app whose schema only seems to protect its documents. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { command as check } from '../../cli/commands/check.ts';
import { command as doctor } from '../../cli/commands/doctor.ts';
import { temporaryFolder } from '../replica/replicas.ts';
import { adminSecret, jwtSecret } from '../server/identity/tokens.ts';
import { openServer } from '../servers/tideline.ts';
import { runCommand } from './start-script.ts';

const source = `import * as t from 'tideline';
  const users = t.collection('User', { name: t.string(), resetCode: t.string() }, { access: { read: t.signedIn } });
  export default t.defineCollections({ users }, {
    typeDefs: 'directive @auth on FIELD_DEFINITION type User { name: String } type Query { users: [User] @auth }',
    resolvers: { Query: { users: (_, __, { find }) => find('users') } },
    api: { generated: false },
  });`;

it('the start, doctor and check give the same list', async () => {
  await using folder = await temporaryFolder();
  onTestFinished(() => void vi.unstubAllEnvs());
  const keys = { ADMIN_SECRET: adminSecret, JWT_SECRET: jwtSecret };
  const COLLECTIONS = join(folder.path, 'collections.ts');
  await writeFile(COLLECTIONS, source);
  await using deployed = await openServer(keys);
  const list = await openServer({ ...keys, COLLECTIONS }).then(
    () => expect.fail('the server starts'),
    (error: Error) => error.message,
  );
  const environment = { ...keys, COLLECTIONS, DATA_DIR: join(folder.path, 'data') };
  for (const [name, value] of Object.entries(environment)) vi.stubEnv(name, value);

  expect(list).toMatch(/@auth has no entry.*field resetCode: the type User lacks/s);
  const listed = expect.stringContaining(list);
  expect(await runCommand(doctor, '--url', deployed.url)).toMatchObject({ code: 1, stdout: listed });
  expect(await runCommand(check, '--url', deployed.url)).toMatchObject({ code: 1, stderr: listed });
});
