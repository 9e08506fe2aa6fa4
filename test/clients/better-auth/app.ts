/** An application with Better Auth and Tideline in one process, and browsers that keep its cookies. */
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type BetterAuthOptions, betterAuth } from 'better-auth';
import { admin, emailOTP, jwt, magicLink, organization, phoneNumber } from 'better-auth/plugins';
import {
  attachment,
  claim,
  collection,
  defineCollections,
  reference,
  role,
  signedIn,
  string,
} from '../../../definitions/language.ts';
import { authCollections, authenticateWith, tidelineAdapter } from '../../../server/better-auth/better-auth.ts';
import { createTideline, type TidelineOptions } from '../../../server/embedded.ts';
import { freePort } from '../../servers/free-port.ts';

/** Only names the application: tests hand its requests to a replica's handler. */
export const origin = 'http://localhost:3000';
export const password = 'a long password';

const mailsByAddress = new Map<string, string>();
const mail = async (address: string, text: string) => void mailsByAddress.set(address, text);
export const lastMailTo = (address: string): string => mailsByAddress.get(address) ?? '';

const options = {
  baseURL: origin,
  secret: 'a3f1c9e07b5d48629f0e1d2c3b4a5968',
  telemetry: { enabled: false },
  logger: { disabled: true },
  session: { cookieCache: { enabled: true } },
  user: {
    deleteUser: { enabled: true },
    additionalFields: { plan: { type: 'string', input: false, defaultValue: 'free' } },
  },
  emailAndPassword: {
    enabled: true,
    revokeSessionsOnPasswordReset: true,
    sendResetPassword: ({ user, token }) => mail(user.email, token),
  },
  emailVerification: { sendOnSignUp: true, sendVerificationEmail: ({ user, url }) => mail(user.email, url) },
  plugins: [
    organization({ teams: { enabled: true } }),
    magicLink({ sendMagicLink: ({ email, url }) => mail(email, url) }),
    emailOTP({ sendVerificationOTP: ({ email, otp }) => mail(email, otp) }),
    admin(),
    phoneNumber({ sendOTP: ({ phoneNumber, code }) => mail(phoneNumber, code), sendPasswordResetOTP() {} }),
    jwt(),
  ],
} satisfies BetterAuthOptions;

const me = { eq: claim('sub') };
const myTeam = { members: { some: { userId: me } } };
const inMyTeam = { organization: { is: myTeam } };
const byMember = signedIn(inMyTeam);

const typed = defineCollections(
  {
    ...authCollections(options, {
      users: {
        read: [signedIn({ _id: me }), signedIn({ members: { some: inMyTeam } }), role('admin')],
        fields: { email: signedIn({ _id: me }) },
      },
      organizations: { read: signedIn(myTeam) },
      members: { read: byMember },
      invitations: { read: [byMember, signedIn({ email: { eq: claim('email') } })] },
    }),
    tasks: collection(
      'Task',
      {
        title: string(),
        photo: attachment(),
        organization: reference('organizations', { onRemove: 'removeDependents' }),
        author: reference('users', { onCreate: claim('sub'), onRemove: 'clear' }),
      },
      { access: { read: byMember, create: byMember } },
    ),
  },
  { history: { days: 30 }, api: { generic: true, nonNull: true }, otherCollections: { access: { read: signedIn } } },
);

export const collections: NonNullable<TidelineOptions['collections']> = typed;

export function newAuth(plugins: NonNullable<BetterAuthOptions['plugins']> = []) {
  return betterAuth<BetterAuthOptions>({
    ...options,
    plugins: [...options.plugins, ...plugins],
    database: tidelineAdapter(),
  });
}

export interface App {
  readonly auth: ReturnType<typeof newAuth>;
  fetch(path: string, init: RequestInit): Promise<Response>;
}

export interface Replica extends App, AsyncDisposable {
  readonly url: string;
}

export async function startReplica(settings: TidelineOptions, auth = newAuth()): Promise<Replica> {
  const dataDir = await mkdtemp(join(tmpdir(), 'tideline-auth-'));
  const authenticate = authenticateWith(auth);
  const tideline = await createTideline({
    collections,
    authenticate,
    dataDir,
    logLevel: 'silent',
    ...settings,
  });
  await tideline.ready;
  const port = await freePort();
  const server = createServer(tideline.handler).on('upgrade', tideline.upgrade);
  await once(server.listen(port, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${port}`;
  return {
    auth,
    url,
    fetch: (path, init) => fetch(url + path, init),
    async [Symbol.asyncDispose]() {
      await tideline.close();
      server.close().closeAllConnections();
      await rm(dataDir, { recursive: true, force: true });
    },
  };
}

const json = { 'content-type': 'application/json' };
let browsers = 0;

export class Browser {
  readonly email = `person${++browsers}@example.com`;
  id = '';
  readonly #cookiesByName = new Map<string, string>();

  static async signedUp(app: App): Promise<Browser> {
    const browser = new Browser();
    const { user } = await browser.call(app, 'sign-up/email', { name: 'Ann', email: browser.email, password });
    browser.id = user.id;
    return browser;
  }

  get cookie(): string {
    return [...this.#cookiesByName.values()].join('; ');
  }

  /** A request to Better Auth. @param body makes it a POST */
  async send({ auth }: App, path: string, body?: object, headers: Record<string, string> = {}): Promise<Response> {
    const init = {
      headers: { ...json, origin, cookie: this.cookie, ...headers },
      ...(body && { method: 'POST', body: JSON.stringify(body) }),
    };
    const response = await auth.handler(new Request(new URL(path, `${origin}/api/auth/`), init));
    for (const line of response.headers.getSetCookie()) {
      const [cookie = ''] = line.split(';');
      const [name = '', value] = cookie.split('=');
      if (value) this.#cookiesByName.set(name, cookie);
      else this.#cookiesByName.delete(name);
    }
    return response;
  }

  /** Like `send`, for a request that must succeed. */
  async call(app: App, path: string, body?: object) {
    const response = await this.send(app, path, body);
    if (!response.ok) throw new Error(`${path}: ${response.status} ${await response.text()}`);
    return response.json();
  }
}

export async function ask(app: App, { cookie }: { readonly cookie: string }, query: string) {
  const response = await app.fetch('/graphql', {
    method: 'POST',
    headers: { ...json, cookie },
    body: JSON.stringify({ query }),
  });
  return response.json();
}

/** @returns the user's id, null for a visitor, or the code of an error */
export async function subjectAt(app: App, browser: { readonly cookie: string }): Promise<string | null> {
  const { data, errors } = await ask(app, browser, '{ viewer { subject } }');
  return errors?.[0].extensions.code ?? data.viewer.subject;
}

/** An owner's organization with one task, and a verified guest who is invited to it. */
export async function inviteGuest(app: App) {
  const owner = await Browser.signedUp(app);
  const guest = await Browser.signedUp(app);
  await guest.send(app, lastMailTo(guest.email));
  const { id: organizationId } = await owner.call(app, 'organization/create', { name: 'Acme', slug: owner.id });
  await ask(
    app,
    owner,
    `mutation { createTask(task: { title: "Plan", organization: "${organizationId}" }) { __typename } }`,
  );
  const { id: invitationId } = await owner.call(app, 'organization/invite-member', {
    email: guest.email,
    role: 'member',
    organizationId,
  });
  return { owner, guest, organizationId, invitationId };
}
