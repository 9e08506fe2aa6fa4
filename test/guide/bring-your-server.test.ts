/** The commands and the example of docs/guide/bring-your-server.md. */
import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import type { Resolvers } from '../../clients/client/client.ts';
import { createTestSite } from '../../testing/testing.ts';
import { temporaryFolder } from '../replica/replicas.ts';
import { adminSecret, jwtSecret } from '../server/identity/tokens.ts';
import { openServer } from '../servers/tideline.ts';
import { root } from '../tidy/source-files.ts';
import { definitionsOf } from './page-code.ts';
import { blockOf, blocksOf } from './pages.ts';

const page = 'docs/guide/bring-your-server.md';
const example = blockOf(page, 'ts', 'collections').text;

function runCommand(name: string, cwd: string, env = {}) {
  const { text } = blocksOf(page).find((block) => block.text.startsWith(`npx tideline ${name}`)) ?? expect.fail(name);
  const words = text.trim().split(' ').slice(2);
  return promisify(execFile)(process.execPath, [join(root, 'scripts/cli.js'), ...words], {
    cwd,
    env: { ...process.env, ...env },
  });
}

it('infer proposes a collection for the stored type of the SDL', async () => {
  await using folder = await temporaryFolder();
  await writeFile(join(folder.path, 'schema.graphql'), /const typeDefs = `([^`]*)`/.exec(example)?.[1] ?? '');

  const { stdout } = await runCommand('infer', folder.path);

  expect(stdout).toMatch(/collection\(\s*'Topic'/);
  expect(stdout).not.toMatch(/collection\(\s*'Feed'/);
});

it("the old API's answer is imported, and served with its old ids", async () => {
  await using folder = await temporaryFolder();
  const COLLECTIONS = join(folder.path, 'collections.ts');
  const topics = [{ id: '7', title: 'Tides' }];
  await writeFile(COLLECTIONS, example);
  await writeFile(join(folder.path, 'answer.json'), JSON.stringify({ data: { topics } }));
  await using server = await openServer({ COLLECTIONS, JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret });

  await runCommand('import', folder.path, { PORT: new URL(server.url).port, ADMIN_SECRET: adminSecret });

  expect(await server.run('{ feed { rows { id title } total } }')).toEqual({ feed: { rows: topics, total: 1 } });
});

it('a user posts and votes across an offline restart, and has one vote however many devices they use', async () => {
  const { default: collections, resolvers } = await definitionsOf<{ resolvers: Resolvers }>(page);
  await using site = await createTestSite({ collections });
  const ann = site.user('ann');
  const feed = '{ feed { rows { title score hasVoted } } }';
  const vote = 'mutation ($id: ID!) { vote(id: $id) { score } }';
  const { data } = await site.user('bob').execute<{ post: { id: string } }>('mutation { post(title: "Tides") { id } }');
  const phone = await ann.device({ autoSync: true, resolvers });
  const tablet = await ann.device({ autoSync: true, resolvers });
  for (const device of [phone, tablet]) {
    await device.client.preload(feed);
    await device.goOffline();
    await device.execute(vote, data?.post);
  }
  await phone.execute('mutation { post(title: "Waves") { id } }');
  await phone.restart();
  const rows = [
    { title: 'Tides', score: 1, hasVoted: true },
    { title: 'Waves', score: 0, hasVoted: false },
  ];

  expect((await phone.execute(feed)).data).toEqual({ feed: { rows } });
  expect((await phone.execute(vote, data?.post)).errors).toMatchObject([{ message: 'You have voted already' }]);

  await phone.goOnline();
  await tablet.goOnline();

  expect((await ann.execute(feed)).data).toEqual({ feed: { rows } });
  expect(tablet.client.status.get().refused).toHaveLength(1);
});

it('only an admin sees and raises a salary', async () => {
  const { default: collections } = await definitionsOf('docs/guide/keep-your-checks.md');
  await using site = await createTestSite({ collections });
  await site.admin.execute('mutation { upsertUser(user: { _id: "cy", name: "Cy" }) { __typename } }');
  const raise = 'mutation { raise(id: "cy", salary: 5) { salary } }';

  expect((await site.user('ann', { roles: ['ADMIN'] }).execute(raise)).data).toEqual({ raise: { salary: 5 } });
  for (const query of [raise, '{ users { salary } }'])
    expect((await site.user('bob').execute(query)).errors).toMatchObject([{ message: 'Forbidden' }]);
});
