/** `npx tideline sinks` against a real server. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { command } from '../../cli/commands/sinks.ts';
import { defineCollections, feed, webhook } from '../../definitions/language.ts';
import { adminSecret } from '../server/identity/tokens.ts';
import { endpoint, idsIn, openReceiver, openSite, sources } from '../server/sinks/site.ts';
import { allowLoggedError } from '../servers/failure-guard.ts';
import { runCommand } from './start-script.ts';

const collections = defineCollections(sources, {
  sinks: {
    crm: webhook({ collections: ['notes'], ...endpoint, deadLetterAfter: 1 }),
    all: feed({ collections: ['notes'] }),
  },
});

async function open(refuses: (id: string | undefined) => boolean) {
  const receiver = await openReceiver((response, { events }) =>
    refuses(idsIn(events)[0]) ? response.writeHead(500).end('no \u001b[31mway') : response.end(),
  );
  const site = await openSite(collections, receiver.variables);
  vi.stubEnv('ADMIN_SECRET', adminSecret);
  onTestFinished(() => void vi.unstubAllEnvs());
  return { site, receiver, sinks: (...args: readonly string[]) => runCommand(command, ...args, '--url', site.url) };
}

it('shows, pauses, resumes and replays sinks', async () => {
  const { site, receiver, sinks } = await open(() => false);
  await sinks('pause', 'crm');
  await site.write('a', 'b');

  const { code, stdout } = await sinks();

  expect(code).toBe(1);
  expect(stdout.replace(/\d+ s /, '0 s ')).toMatch(/^crm +webhook +paused +2 +0 s +0\nall +feed +ok +0 +0 s +0\n/m);
  expect(stdout).toContain('crm: an operator has paused it');
  await sinks('resume', 'crm');
  await expect.poll(receiver.ids).toEqual(['a', 'b']);
  await sinks('replay', 'crm', '--since', '1h');
  await expect.poll(receiver.ids).toEqual(['a', 'b', 'a', 'b']);
  expect((await sinks()).code).toBe(0);
});

it('lists, resends and drops dead letters', async () => {
  allowLoggedError('an event has become a dead letter');
  let isBroken = true;
  const { site, receiver, sinks } = await open(() => isBroken);
  await site.write('a', 'b');
  await expect.poll(site.status).toMatchObject({ deadLetters: 2 });
  isBroken = false;
  const [, second = ''] = receiver.requests.map(({ events }) => events[0]?.id);

  const { stdout } = await sinks('dead-letters', 'crm');

  expect(stdout.split('\n')[2]).toMatch(new RegExp(`^${second} .* status 500: no \\\\u001b\\[31mway$`));
  expect(idsIn([JSON.parse((await sinks('dead-letters', 'crm', second)).stdout).event])).toEqual(['b']);
  await sinks('resend', 'crm', second);
  await expect.poll(site.status).toMatchObject({ deadLetters: 1 });
  expect(receiver.ids()).toEqual(['a', 'b', 'b']);
  expect((await sinks('drop', 'crm')).stderr).toContain('name the ids of dead letters, or give --all');
  expect((await sinks('drop', 'crm', '--all')).stdout).toBe('Dead letters deleted: 1\n');
  expect(await site.status()).toMatchObject({ deadLetters: 0 });
});

it('says what is wrong with a command', async () => {
  const { sinks } = await open(() => false);
  const problemOf = async (...args: readonly string[]) => (await sinks(...args)).stderr;

  expect(await problemOf('pause', 'cmr')).toContain('the definitions have no sink cmr');
  expect(await problemOf('replay', 'all')).toContain('all is a feed');
  expect(await problemOf('replay', 'crm', '--since', '2026-13')).toContain('must be an instant');
  expect(await problemOf('skip', 'crm')).toContain('no event is failing');
  expect(await problemOf('dead-letters', 'crm', 'x')).toContain('has no dead letter x');
  expect(await problemOf('retry', 'crm')).toMatch(/retry is not a command of sinks: .*resume/);
  vi.stubEnv('ADMIN_SECRET', '');
  expect(await problemOf()).toMatch(/set ADMIN_SECRET .* If the server has none/);
});
