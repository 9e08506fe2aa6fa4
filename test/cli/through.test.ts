/** The commands that read definitions, on a file whose mutation has checks. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { command as check } from '../../cli/commands/check.ts';
import { command as doctor } from '../../cli/commands/doctor.ts';
import { command as testAccess } from '../../cli/commands/test-access.ts';
import { temporaryFolder } from '../replica/replicas.ts';
import { adminSecret, jwtSecret } from '../server/identity/tokens.ts';
import { openServer } from '../servers/tideline.ts';
import { runCommand } from './start-script.ts';

const sourceWith = (rule: string) => `import * as t from 'tideline';
  const votes = t.collection('Vote', { topic: t.string() }, { access: { read: t.anyone, create: ${rule} } });
  export default t.defineCollections({ votes }, {
    typeDefs: 'extend type Mutation { vote: ID }',
    resolvers: { Mutation: { vote: (_, __, { upsert }) => upsert('votes', {})._id } },
  });`;

it('doctor asks for through, check plans its deploy, and all three notice a misspelt name', async () => {
  await using folder = await temporaryFolder();
  onTestFinished(() => void vi.unstubAllEnvs());
  const keys = { ADMIN_SECRET: adminSecret, JWT_SECRET: jwtSecret, DATA_DIR: join(folder.path, 'data') };
  for (const [name, value] of Object.entries(keys)) vi.stubEnv(name, value);
  async function define(file: string, rule: string): Promise<string> {
    const path = join(folder.path, file);
    await writeFile(path, sourceWith(rule));
    vi.stubEnv('COLLECTIONS', path);
    return path;
  }
  const table = join(folder.path, 'access.test.yaml');
  await writeFile(table, 'tests: [{ as: ann, through: vote, may: [create votes/v: {}] }]');
  await using server = await openServer({ ...keys, COLLECTIONS: await define('open.ts', 't.signedIn') });
  const url = ['--url', server.url];

  await server.ask('mutation { vote }', {}, { authorization: `Bearer ${adminSecret}` });
  expect((await runCommand(doctor, ...url)).stdout.match(/go around the checks of vote/g)).toHaveLength(1);

  await define('guarded.ts', "t.through(['vote'], t.signedIn)");
  expect((await runCommand(doctor, ...url)).stdout).not.toContain('go around');
  expect((await runCommand(check, ...url)).stdout).toContain('votes must be created through the mutation vote.');
  expect(await runCommand(testAccess, table)).toMatchObject({ code: 0, stdout: 'all 1 lines hold\n' });

  await define('misspelt.ts', "t.through(['vote', 'voet'], t.signedIn)");
  const fault = expect.stringContaining('through names voet, which is not a mutation of the schema');
  expect(await runCommand(doctor, ...url)).toMatchObject({ code: 1, stdout: fault });
  expect(await runCommand(check, ...url)).toMatchObject({ code: 1, stderr: fault });
  expect(await runCommand(testAccess, table)).toMatchObject({ code: 1, stderr: fault });
});
