/** What `tideline check` says about deploys that show somebody more than before. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { command } from '../../cli/commands/check.ts';
import { temporaryFolder } from '../replica/replicas.ts';
import { adminSecret, jwtSecret } from '../server/identity/tokens.ts';
import { openReceiver } from '../server/sinks/site.ts';
import { openServer } from '../servers/tideline.ts';
import { runCommand } from './start-script.ts';

const clinic = `import * as t from 'tideline';
  const isMember = { posts: { some: { user: { eq: t.claim('sub') }, job: { in: ['doctor', 'nurse'] } } } };
  export default t.defineCollections({
    wards: t.collection('Ward', { name: t.string() }, { access: { read: t.signedIn(isMember) } }),
    posts: t.collection('Post', {
      ward: t.reference('wards', { reverse: 'posts' }),
      user: t.id({ onCreate: t.claim('sub') }),
      job: t.string({ write: t.role('chief') }),
    }, { access: { create: t.role('hr') } }),
    charts: t.collection('Chart', {
      ward: t.reference('wards'),
      pay: t.string({ read: t.role('billing', 'audit'), deprecated: 'No.' }),
    }, { access: { read: t.signedIn({ ward: { is: isMember } }), history: t.role('legal') } }),
    news: t.collection('Article', { text: t.string() }, { access: { read: t.anyone } }),
    codes: t.collection('Code', { text: t.string() }, { api: false, access: { read: t.signedIn } }),
  }, {
    history: { days: 30 },
    api: { generic: false },
    otherCollections: { access: { read: t.role('staff') } },
    sinks: {
      log: t.feed({ collections: ['charts'], read: t.role('clerk') }),
      hook: t.webhook({ collections: ['wards'], role: 'mailer', urlFrom: 'HOOK_URL', secretFrom: 'HOOK_SECRET' }),
    },
  });`;

const withoutPay = clinic.replace(/pay: .*/, '');

/** Deploys definitions one after another, and checks the next ones against the last server. */
async function check(deploys: readonly string[], next: string, ...flags: readonly string[]) {
  await using folder = await temporaryFolder();
  const receiver = await openReceiver();
  async function deploy(source: string, number: number) {
    const path = join(folder.path, `deploy-${number}.ts`);
    await writeFile(path, source);
    const keys = { ADMIN_SECRET: adminSecret, JWT_SECRET: jwtSecret };
    return await openServer({ ...keys, ...receiver.variables, COLLECTIONS: path, DATA_DIR: join(folder.path, 'data') });
  }
  for (const [number, source] of deploys.slice(0, -1).entries()) {
    await using _ = await deploy(source, number);
  }
  await using server = await deploy(deploys.at(-1) ?? '', deploys.length);
  await writeFile(join(folder.path, 'next.ts'), next);
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv('COLLECTIONS', join(folder.path, 'next.ts'));
  vi.stubEnv('ADMIN_SECRET', adminSecret);
  return await runCommand(command, '--url', server.url, ...flags);
}

function widerIn(report: string): readonly string[] {
  const section = report.split('\n\n').find((text) => text.startsWith('Wider access')) ?? '';
  return section.trim().split('\n  ').slice(1);
}

const mayAllowMore = 'has a read rule that may allow more.';
const decides = 'decides who reads wards, charts, and';

it.each([
  ["read: t.role('billing', 'audit'),", '', ['charts.pay loses its read rule.']],
  ["'audit'", "'sales'", [`charts.pay ${mayAllowMore}`]],
  ["'nurse'", "'nurse', 'guest'", [`wards ${mayAllowMore}`, `charts ${mayAllowMore}`]],
  ['t.signedIn(isMember)', 't.anyone', ['wards becomes readable without a sign-in.']],
  ['{ create:', '{ read: t.signedIn, create:', ['posts was only for the admin, and gets a read rule.']],
  ["t.role('staff')", 't.signedIn', [`otherCollections ${mayAllowMore}`]],
  ['api: false,', '', ['codes had api: false, and its readers get it.']],
  ['generic: false', 'generic: true', ['api.generic is on, and users get the generic fields.']],
  [", history: t.role('legal')", '', ['charts loses its history rule, so writers get their own versions.']],
  ["'legal'", "'legal', 'press'", ['charts has a history rule that may allow more.']],
  [
    't.anyone',
    't.anyone, history: t.anyone',
    ['news gets a history rule, which shows users the versions that others wrote.'],
  ],
  ["t.role('hr')", 't.signedIn', [`posts ${decides} its create rule may allow more.`]],
  ["write: t.role('chief')", '', [`posts.job ${decides} more users may write it.`]],
  ['write:', "default: 'nurse', write:", [`posts.job ${decides} its default changes.`]],
  ["onCreate: t.claim('sub')", '', [`posts.user ${decides} the server does not set it as before.`]],
  ["t.role('clerk')", 't.signedIn', ['sinks.log gets more readers.']],
  [
    "['charts']",
    "['charts', 'wards'], before: true",
    ['sinks.log also shows the changes of wards.', 'sinks.log also shows the values before each change.'],
  ],
  ["t.role('clerk')", "t.role('clerk'), keepHours: 1000", ['sinks.log keeps its events longer.']],
  ["role: 'mailer',", '', ['sinks.hook sends what the admin sees.']],
])('names the change from %s to %s, and exits with 0', async (from, to, lines) => {
  const { code, stdout } = await check([clinic], clinic.replace(from, to));

  expect(widerIn(stdout)).toEqual(lines);
  expect(stdout).not.toContain('Additive');
  expect(code).toBe(0);
});

it('names the collections whose history users get', async () => {
  const { stdout } = await check([clinic.replace('history: { days: 30 },', '')], clinic);

  expect(widerIn(stdout)).toEqual(['charts gets a history, which its rule shows to users.']);
});

it('names the collections whose history gets longer', async () => {
  const { stdout } = await check([clinic], clinic.replace('days: 30', 'days: 90'));

  expect(widerIn(stdout)).toEqual(['charts shows its versions for 90 days instead of 30.']);
});

it('names a default that rules begin to read in older documents', async () => {
  const withDefault = clinic.replace('write:', "required: true, default: 'nurse', write:");

  const { stdout } = await check([withDefault.replace('generic: false', 'nonNull: false')], withDefault);

  expect(widerIn(stdout)).toEqual([`posts.job ${decides} documents that lack it read its default.`]);
});

it('names a retired field that is defined again', async () => {
  const { stdout } = await check([clinic, withoutPay], clinic.replace(/pay: .*/, 'pay: t.string(),'));

  expect(widerIn(stdout)).toEqual(['charts.pay once had a read rule, and its stored values show again.']);
});

it('fails if a collection falls to the wider rules of otherCollections', async () => {
  const { code, stdout } = await check([clinic], clinic.replace(/codes: .*/, ''));

  expect(stdout).toContain('Leak: guarded data would show\n  codes loses its own rules');
  expect(code).toBe(1);
});

it.each([
  ['a wider rule', clinic.replace("'audit'", "'sales'"), 1],
  ['the same rules', clinic, 0],
  ['the removal of a recorded field', withoutPay, 0],
  ['a rule that is split', clinic.replace("t.role('billing', 'audit')", "[t.role('audit'), t.role('billing')]"), 0],
  ['fewer values', clinic.replace("in: ['doctor', 'nurse']", "eq: 'doctor'"), 0],
  ['a further condition', clinic.replace('t.signedIn(isMember)', "t.role('a')({ name: { eq: 'b' }, ...isMember })"), 0],
  [
    'a new collection',
    clinic.replace('news:', "tips: t.collection('Tip', { a: t.int() }, { access: { read: t.anyone } }), news:"),
    0,
  ],
])('--fail-on-wider-access judges %s', async (_, next, code) => {
  expect(await check([clinic], next, '--fail-on-wider-access')).toMatchObject({ code, stderr: '' });
});
