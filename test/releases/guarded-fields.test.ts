/** Release 0.2.0 records no guarded fields, and tells its rules only in words. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import { command } from '../../cli/commands/check.ts';
import { signSpokeToken } from '../../server/identity/spoke-tokens.ts';
import { employee, readEmployee, seenByUser, staffWith, upsert, withPay } from '../access/retired/staff.ts';
import { runCommand } from '../cli/start-script.ts';
import { temporaryFolder } from '../replica/replicas.ts';
import { adminSecret, jwtSecret } from '../server/identity/tokens.ts';
import { admin, openSite } from '../server/sinks/site.ts';
import { buildRelease } from './running.ts';

const deployed = `import * as t from 'tideline';
  const named = t.signedIn({ name: { eq: t.claim('sub') }, desk: { in: [1, 2] } });
  export default t.defineCollections({
    staff: t.collection('Employee', {
      name: t.string({ write: named }),
      desk: t.int(),
      pay: t.string({ read: t.role('billing', 'audit'), deprecated: 'No.' }),
    }, { access: { read: [named, t.role('hr')] } }),
  }, { history: { days: 30 } });`;

const keys = { ADMIN_SECRET: adminSecret, JWT_SECRET: jwtSecret };

let release: Awaited<ReturnType<typeof buildRelease>>;
beforeAll(async () => {
  release = await buildRelease('0697735b', deployed);
}, 300_000);
afterAll(() => release[Symbol.asyncDispose]());
afterEach(() => vi.unstubAllEnvs());

async function check(url: string, source: string) {
  await using folder = await temporaryFolder();
  const path = join(folder.path, 'collections.ts');
  await writeFile(path, source);
  vi.stubEnv('COLLECTIONS', path);
  vi.stubEnv('ADMIN_SECRET', adminSecret);
  return await runCommand(command, '--url', url);
}

it('A43: check compares the rules of the release, and stops an upgrade that removes a guarded field', async () => {
  await using server = await release.start(keys);

  const same = await check(server.url, deployed);
  const wider = await check(server.url, deployed.replace('[1, 2]', '[1, 2, 3]'));
  const removed = await check(server.url, deployed.replace(/pay: .*/, ''));

  expect(same).toEqual({ code: 0, stdout: 'The schema stays as it is.\n', stderr: '' });
  expect(wider).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('staff has a read rule that may allow more'),
  });
  expect(removed).toMatchObject({
    code: 1,
    stdout: expect.stringMatching(/^Leak.*\n {2}staff.pay leaves with its read rule/),
  });
});

it("A41: a spoke of the release keeps its hub's records unseen, and uses them after its upgrade", async () => {
  const options = { spokes: { shop: { staff: { write: true } } } };
  const hub = await openSite(staffWith(withPay, options));
  await hub.run(upsert('name: "Ada", pay: "secret"'));
  await using folder = await temporaryFolder();
  const token = await signSpokeToken({ name: 'store-7', kind: 'shop', claims: {} }, jwtSecret);
  const settings = { ...keys, HUB_URL: hub.url, HUB_TOKEN: token, DATA_DIR: folder.path, REPLICA_ID: 'till' };
  {
    await using released = await release.start(settings);
    const { data } = await released.ask('{ collections { name } replica { documentCount } }', {}, admin);
    expect(data).toEqual({ collections: [{ name: 'staff' }], replica: { documentCount: 1 } });
  }
  await hub.close();

  const spoke = await openSite(staffWith({}, options), settings);

  expect(await spoke.run(readEmployee)).toEqual(employee({ name: 'Ada', pay: 'secret' }));
  expect(await seenByUser(spoke)).toEqual(employee({ name: 'Ada' }));
  await spoke.close();
});
