/**
 * The backend of docs/guide/teams.md, with the page's edits and production settings. test/package/next.test.ts builds
 * the pages, and opens them in a browser.
 */
import { randomUUID } from 'node:crypto';
import { cp, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseEnv } from 'node:util';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { WebSocket } from 'ws';
import { createClient } from '../../clients/client/client.ts';
import { checkSettings } from '../../create-tideline/template-next/server/settings.ts';
import { npmInstall, run } from '../package/installed.ts';
import { type Child, fromSource, startChild } from '../servers/child.ts';
import { compilerErrors } from '../servers/compiler.ts';
import { freePort } from '../servers/free-port.ts';
import { startMailService } from '../servers/mail-service.ts';
import { startProxy } from '../servers/proxy.ts';
import { clientOf } from '../servers/tideline.ts';
import { eventually } from '../servers/wait.ts';
import { root } from '../tidy/source-files.ts';
import { blocksOf, taggedIn } from './pages.ts';
import { addNotes, blockWith } from './teams-page.ts';

const patient = { timeout: 300_000 };
const template = join(
  root,
  'create-tideline',
  `template-${/--template (\w+)/.exec(blockWith('--template').text)?.[1]}`,
);
const writeSettings = blockWith('tideline env').text;
const origin = `https://${/tideline env (\S+)/.exec(writeSettings)?.[1]}`;
const [notesQuery = '', addNote = ''] = taggedIn(blockWith('// components/Notes.tsx'));

const port = await freePort();
const url = `http://127.0.0.1:${port}`;
const command = [fromSource, join(root, 'cli/main.ts')];

const mailService = await startMailService();

let folder: string;
let env: NodeJS.ProcessEnv;
let settings: NodeJS.ProcessEnv;
let server: Child;

/** Leads `tideline` to the sources. The folder lies in test/clients, which has the template's other packages. */
async function writeCheckedProject(): Promise<void> {
  const ofRoot = (await readFile(join(root, 'tsconfig.json'), 'utf8')).matchAll(/"(tideline[\w/-]*)": \["(.+)"\]/g);
  const paths = {
    ...Object.fromEntries([...ofRoot].map(([, name, path = '']) => [name, [join(root, path)]])),
    'better-auth': ['../node_modules/better-auth/dist/index.mts', '../node_modules/better-auth/dist/index.mjs'],
    'better-auth/*': ['../node_modules/better-auth/dist/*/index.mts', '../node_modules/better-auth/dist/*/index.mjs'],
  };
  const compilerOptions = { paths, incremental: false, target: 'ESNext', lib: ['ESNext', 'DOM'] };
  const project = { extends: './tsconfig.json', compilerOptions, include: ['**/*.ts', '**/*.tsx'] };
  await writeFile(join(folder, 'check.json'), JSON.stringify(project));
}

/** Of the template's packages, test/clients lacks only this one. */
async function installNodemailer(): Promise<void> {
  const { dependencies } = JSON.parse(await readFile(join(template, 'package.json'), 'utf8'));
  await writeFile(join(folder, 'package.json'), '{ "private": true }');
  await npmInstall(folder, `nodemailer@${dependencies.nodemailer}`);
}

/** Uses the rules of docs/guide/better-auth.md for a team's admins, and for nested data. */
async function addManagedCollections(): Promise<void> {
  const rule = blocksOf('docs/guide/better-auth.md').find((block) => block.text.includes('const byManager'))?.text;
  const added = `export const collections = {
      plans: collection('Plan', { organization: reference('organizations') }, { access: { read: byMember, create: byManager } }),
      steps: collection('Step', { plan: reference('plans') }, { access: { create: signedIn({ plan: { is: inMyTeam } }) } }),`;
  const file = join(folder, 'collections.ts');
  const text = await readFile(file, 'utf8');
  expect(text).toContain(rule);
  await writeFile(file, text.replace('export const collections = {', added));
}

beforeAll(async () => {
  folder = await mkdtemp(join(root, 'test/clients/.guide-'));
  await installNodemailer();
  await cp(template, folder, { recursive: true });
  await addNotes(folder);
  await addManagedCollections();
  await writeCheckedProject();
  env = { PATH: process.env.PATH, HOME: folder };
  const script = writeSettings.replace('npx tideline', [process.execPath, ...command].join(' '));
  await run('bash', ['-euc', script], { cwd: folder, env });
  settings = { ...parseEnv(await readFile(join(folder, 'production.env'), 'utf8')), SMTP_URL: mailService.url };
  const ofServer = { ...env, ...settings, PORT: String(port), BACKUP_TO: join(folder, 'backups') };
  server = startChild(process.execPath, [...command, 'serve'], { cwd: folder, env: ofServer });
  await server.said(url);
  await eventually('the server is ready', async () => (await fetch(`${url}/health/ready`)).ok);
}, patient.timeout);

afterAll(async () => {
  await server?.end('SIGTERM');
  await mailService[Symbol.asyncDispose]();
  await rm(folder, { recursive: true, force: true });
});

let browsers = 0;

/** Sends requests as a page behind the proxy does. */
class User {
  id = '';
  readonly email = `${randomUUID()}@example.com`;
  readonly headers = { origin, cookie: '', 'x-forwarded-for': `203.0.113.${++browsers}` };

  static async signedIn(name: string): Promise<User> {
    const user = new User();
    const account = { name, email: user.email, password: 'a long password' };
    await user.auth('sign-up/email', account);
    const link = new URL(await user.#linkInMail('Verify your address'));
    expect(link.origin).toBe(origin);
    expect((await user.auth('sign-in/email', account)).status, 'before the verification').toBe(403);
    await fetch(url + link.pathname + link.search, { headers: user.headers, redirect: 'manual' });
    const response = await user.auth('sign-in/email', account);
    user.headers.cookie = response.headers.get('set-cookie')?.split(';')[0] ?? '';
    user.id = (await response.json()).user.id;
    return user;
  }

  async #linkInMail(subject: string): Promise<string> {
    const find = () => mailService.mails.find((mail) => mail.to === this.email && mail.subject === subject);
    await expect.poll(find, patient).toMatchObject({ from: 'noreply@teams.example.com' });
    return /https:\S+/.exec(find()?.text ?? '')?.[0] ?? '';
  }

  auth(path: string, body: object): Promise<Response> {
    const headers = { ...this.headers, 'content-type': 'application/json' };
    return fetch(`${url}/api/auth/${path}`, { method: 'POST', headers, body: JSON.stringify(body) });
  }

  ask(operation: string, variables = {}) {
    return clientOf(url).ask(operation, variables, this.headers);
  }

  async createTeam(): Promise<string> {
    return (await (await this.auth('organization/create', { name: 'Crew', slug: randomUUID() })).json()).id;
  }

  invite({ email }: User, organizationId: string): Promise<Response> {
    return this.auth('organization/invite-member', { organizationId, email, role: 'member' });
  }

  accept(invitationId: string): Promise<Response> {
    return this.auth('organization/accept-invitation', { invitationId });
  }

  remove({ email }: User, organizationId: string): Promise<Response> {
    return this.auth('organization/remove-member', { organizationId, memberIdOrEmail: email });
  }

  /** A device that shows the component's query. */
  async open(team: string) {
    const network = await startProxy({ port });
    const { headers } = this;
    const client = createClient({
      url: `http://127.0.0.1:${network.port}/graphql`,
      autoSync: true,
      waitFor: 'server',
      fetch: (target, init) =>
        fetch(target, { ...init, headers: { ...Object.fromEntries(new Headers(init?.headers)), ...headers } }),
      webSocketImpl: class extends WebSocket {
        constructor(target: string, protocols: string) {
          super(target, protocols, { headers });
        }
      },
    });
    onTestFinished(async () => {
      await client.close();
      await network[Symbol.asyncDispose]();
    });
    let shown: unknown;
    client.watch(notesQuery, { team }, ({ data }) => {
      shown = data;
    });
    await expect.poll(() => shown).toBeDefined();
    await client.synced();
    async function goOffline(): Promise<void> {
      network.cut();
      await expect.poll(() => client.status.get().isConnected).toBe(false);
    }
    const shows = () => expect.poll(() => shown, { timeout: 60_000 });
    return { client, goOffline, goOnline: network.heal, shows };
  }
}

async function teamOfTwo() {
  const ada = await User.signedIn('Ada');
  const bob = await User.signedIn('Bob');
  const team = await ada.createTeam();
  const invitation: string = (await (await ada.invite(bob, team)).json()).id;
  expect((await bob.accept(invitation)).status).toBe(200);
  return { ada, bob, team, invitation };
}

const list = (...nodes: object[]) => ({ organization: { notes: { nodes } } });
const forbidden = [{ extensions: { code: 'FORBIDDEN' } }];
const allNotes = '{ notes { nodes { text } } }';
const noNotes = { notes: { nodes: [] } };

it('The page quotes the rule of the template', async () => {
  expect(await readFile(join(template, 'collections.ts'), 'utf8')).toContain(blockWith('const byMember').text);
});

it('Two members post offline, and then both see both notes', patient, async () => {
  const { ada, bob, team } = await teamOfTwo();
  const laptop = await ada.open(team);
  const phone = await bob.open(team);

  for (const device of [laptop, phone]) await device.goOffline();
  await laptop.client.execute(addNote, { team, text: 'By Ada' });
  await phone.client.execute(addNote, { team, text: 'By Bob' });
  await laptop.shows().toMatchObject(list({ text: 'By Ada', _pending: true }));
  await phone.shows().toMatchObject(list({ text: 'By Bob', _pending: true }));
  laptop.goOnline();
  await laptop.shows().toMatchObject(list({ _pending: false }));
  phone.goOnline();

  const both = list(
    { text: 'By Bob', _pending: false, author: { name: 'Bob' } },
    { text: 'By Ada', _pending: false, author: { name: 'Ada' } },
  );
  for (const device of [laptop, phone]) await device.shows().toMatchObject(both);
});

it('A stranger can neither read, write nor join, and a plain member cannot invite or remove', patient, async () => {
  const { ada, bob, team } = await teamOfTwo();
  const eve = await User.signedIn('Eve');
  await ada.ask(addNote, { team, text: 'Secret' });
  const forAnother: string = (await (await ada.invite(new User(), team)).json()).id;
  const member = `{ organization: $team, user: "${eve.id}", role: "member", createdAt: "2030-01-01T00:00:00Z" }`;
  const enter = `mutation ($team: ID!) { upsertMember(member: ${member}) { __typename } }`;

  expect((await eve.accept(forAnother)).status).toBe(403);
  expect((await eve.invite(eve, team)).ok).toBe(false);
  expect((await bob.invite(eve, team)).status).toBe(403);
  expect((await bob.remove(ada, team)).ok).toBe(false);
  expect((await eve.ask(enter, { team })).errors).toMatchObject(forbidden);
  expect((await eve.ask(addNote, { team, text: 'Spam' })).errors).toMatchObject(forbidden);
  expect((await eve.ask(allNotes)).data).toEqual(noNotes);
  expect((await eve.ask('{ users { nodes { name } } }')).data).toEqual({ users: { nodes: [{ name: 'Eve' }] } });
  expect((await new User().ask(allNotes)).data).toEqual(noNotes);
});

it('Only the author changes a note, within their teams, and the note goes with its team', patient, async () => {
  const { ada, bob, team } = await teamOfTwo();
  const other = await bob.createTeam();
  const id = randomUUID();
  const update = (set: string) => `mutation { updateNote(id: "${id}", set: { ${set} }) { __typename } }`;
  await ada.ask(`mutation { createNote(note: { _id: "${id}", organization: "${team}", text: "A" }) { __typename } }`);

  expect((await ada.ask(update('text: "B"'))).errors).toEqual([]);
  expect((await bob.ask(update('text: "C"'))).errors).toMatchObject(forbidden);
  expect((await bob.ask(`mutation { removeNote(id: "${id}") { __typename } }`)).errors).toMatchObject(forbidden);
  expect((await ada.ask(update(`organization: "${other}"`))).errors).toMatchObject(forbidden);
  expect((await ada.ask(update('author: "bob"'))).errors).not.toEqual([]);

  await ada.auth('organization/delete', { organizationId: team });
  const asAdmin = { authorization: `Bearer ${settings.ADMIN_SECRET}` };
  const { data } = await clientOf(url).ask(`{ note(id: "${id}") { text } }`, {}, asAdmin);
  expect(data).toEqual({ note: null });
});

it('One removal ends access, empties the device, and refuses its offline note', patient, async () => {
  const { ada, bob, team, invitation } = await teamOfTwo();
  expect((await ada.invite(bob, team)).ok, 'a second membership').toBe(false);
  await bob.ask(addNote, { team, text: 'Early' });
  const phone = await bob.open(team);
  await phone.goOffline();
  await phone.client.execute(addNote, { team, text: 'Too late' });

  expect((await ada.remove(bob, team)).status).toBe(200);
  phone.goOnline();

  await phone.shows().toEqual({ organization: null });
  await expect.poll(() => phone.client.status.get().refused).toMatchObject([{ error: { code: 'FORBIDDEN' } }]);
  expect((await bob.accept(invitation)).ok).toBe(false);
  expect((await bob.ask(allNotes)).data).toEqual(noNotes);
  expect((await ada.ask(notesQuery, { team })).data).toMatchObject(list({ text: 'Early' }));
});

it(
  'A sign-up does not wait for a hanging mail service, whose failure is logged without the link',
  patient,
  async () => {
    const user = new User();
    const account = { name: 'Ada', email: user.email, password: 'a long password' };
    const hanging = mailService.hangOnce();

    expect((await user.auth('sign-up/email', account)).status).toBe(200);

    const failure = `The mail to ${user.email} was not sent`;
    expect(server.lastWords).not.toContain(failure);
    await hanging;
    await server.said(`${failure}: Greeting never received`);
    await user.auth('sign-in/email', account);
    await expect.poll(() => mailService.mails.map(({ to }) => to), patient).toContain(user.email);
    expect(server.lastWords).not.toContain('token=');
  },
);

it.for([
  ['BETTER_AUTH_SECRET', { BETTER_AUTH_SECRET: 'secret' }],
  ['PUBLIC_URL', { PUBLIC_URL: undefined }],
  ['PUBLIC_URL', { PUBLIC_URL: undefined, NODE_ENV: undefined, HOST: '0.0.0.0' }],
  ['SMTP_URL', { SMTP_URL: undefined, PUBLIC_URL: 'http://localhost:3000' }],
  ['SMTP_URL', { SMTP_URL: undefined, NODE_ENV: 'development' }],
  ['MAIL_FROM', { MAIL_FROM: undefined }],
] as const)('The app demands %s in production: %o', ([name, changes]) => {
  onTestFinished(() => void vi.unstubAllEnvs());
  for (const [key, value] of Object.entries({ ...settings, NODE_ENV: 'production', ...changes }))
    vi.stubEnv(key, value);

  expect(checkSettings).toThrow(`Set ${name} to`);
});

it('The app demands no address of a command such as doctor, on the machine of its developer', () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  for (const name of ['PUBLIC_URL', 'SMTP_URL', 'HOST', 'NODE_ENV']) vi.stubEnv(name, undefined);
  vi.stubEnv('BETTER_AUTH_SECRET', 's'.repeat(32));

  expect(checkSettings).not.toThrow();
});

it('Each client has its own limit of wrong passwords', patient, async () => {
  const guesser = new User();
  const guess = async (user: User) =>
    (await user.auth('sign-in/email', { email: user.email, password: 'wrong' })).status;

  const statuses = await Promise.all(Array.from({ length: 5 }, () => guess(guesser)));

  expect(statuses.sort()).toEqual([401, 401, 401, 429, 429]);
  expect(await guess(new User())).toBe(401);
});

it('A member reads the history of a task, but cannot remove it', patient, async () => {
  const { ada, bob, team } = await teamOfTwo();
  const remove = 'mutation { removeTask(id: "rope") { __typename } }';
  await bob.ask(`mutation { createTask(task: { _id: "rope", organization: "${team}", title: "A" }) { __typename } }`);

  const { data } = await bob.ask('{ history(collection: "tasks", id: "rope") { nodes { kind subject } } }');

  expect(data).toEqual({ history: { nodes: [{ kind: 'CREATED', subject: bob.id }] } });
  expect((await bob.ask(remove)).errors).toMatchObject(forbidden);
  expect((await ada.ask(remove)).errors).toEqual([]);
});

it("Only a team's owners and admins pass the rule for managers, and a child follows its parent", patient, async () => {
  const { ada, bob, team } = await teamOfTwo();
  const eve = await User.signedIn('Eve');
  await eve.createTeam();
  const plan = (id: string) =>
    `mutation { createPlan(plan: { _id: "${id}", organization: "${team}" }) { __typename } }`;
  const step = 'mutation { createStep(step: { plan: "first" }) { __typename } }';

  expect((await ada.ask(plan('first'))).errors).toEqual([]);
  for (const user of [bob, eve]) expect((await user.ask(plan('second'))).errors).toMatchObject(forbidden);
  expect((await bob.ask(step)).errors).toEqual([]);
  expect((await eve.ask(step)).errors).toMatchObject(forbidden);

  const membership = await ada.ask(`{ members(where: { userId: { eq: "${bob.id}" } }) { nodes { _id } } }`);
  const [{ _id: memberId }] = (membership.data as { members: { nodes: [{ _id: string }] } }).members.nodes;
  await ada.auth('organization/update-member-role', { organizationId: team, memberId, role: ['member', 'admin'] });

  expect((await bob.ask(plan('second'))).errors).toEqual([]);
});

it('The app compresses a large response behind its proxy', patient, async () => {
  const aliases = Array.from({ length: 200 }, (_, index) => `${'a'.repeat(100)}${index}: __typename`);

  const { headers } = await new User().ask(`{ ${aliases.join(' ')} }`);

  expect(headers.get('content-encoding')).toMatch(/gzip|br/);
});

it('The app serves the console', patient, async () => {
  const response = await fetch(`${url}/console`);

  expect(response.headers.get('content-security-policy')).toContain("default-src 'none'");
});

it('The app passes the type checker after `npm run types`', patient, async () => {
  const { stdout } = await run(process.execPath, [...command, 'print-schema'], { cwd: folder, env });
  await writeFile(join(folder, 'schema.graphql'), stdout);
  await run(process.execPath, ['../node_modules/.bin/gql.tada', 'generate-output'], { cwd: folder, env });

  expect(await compilerErrors(folder, ['--project', 'check.json'])).toBe('');
});
