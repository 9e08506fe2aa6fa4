/** An app whose shared resolvers read the claims of a cookie, some of which must stay at the server. */

import { shortHash } from '../../../access/text.ts';
import * as language from '../../../definitions/language.ts';
import { adminSecret, jwtSecret } from '../../server/identity/tokens.ts';
import type { Device } from '../../world/device.ts';
import type { Program } from '../../world/program.ts';
import type { World } from '../../world/world.ts';
import { Sessions } from './app.ts';

export const claims = {
  roles: ['editor'],
  plan: 'gold',
  team: 'red',
  upstreamKey: 'secret-key',
  risk: 'secret-risk',
  tier: 'secret-tier',
  source: 'secret-source',
  grade: 'secret-grade',
  org: 'acme',
  desk: 'north',
  score: 8_765,
  origin: { country: 'NO', address: 'secret-address' },
};

type Claims = Readonly<Record<string, unknown>>;

function caught(read: () => unknown): unknown {
  try {
    return read();
  } catch {
    return 'caught';
  }
}

/** Each of these needs a claim that the app has not named. None shows a secret. */
export const withheldReads = {
  byName: (given: Claims) => shortHash(String(given.upstreamKey)),
  byAbsentName: (given: Claims) => given.isSuspect,
  belowName: (given: Claims) => Object.keys(Object(given.origin)),
  bySpread: (given: Claims) => Object.keys({ ...given }).length,
  byIn: (given: Claims) => 'upstreamKey' in given,
  byHasOwn: (given: Claims) => Object.hasOwn(given, 'upstreamKey'),
  byKeys: (given: Claims) => Object.keys(given).length,
  byStringify: (given: Claims) => JSON.stringify(given).length,
  inTry: (given: Claims) => caught(() => given.upstreamKey !== undefined),
};

const namedReads = {
  named: (given: Claims) => [given.sub, given.plan, 'plan' in given, given.trial, 'trial' in given, given.exp],
};

const reads = Object.entries({ ...withheldReads, ...namedReads });

const sourcesIn = ({ claim, collection, int, role, signedIn, string }: typeof language) => ({
  notes: collection(
    'Note',
    {
      text: string(),
      team: string({ onCreate: claim('team') }),
      country: string({ onCreate: claim('origin.country') }),
    },
    { access: { read: signedIn, create: signedIn } },
  ),
  reports: collection(
    'Report',
    { risk: string({ onCreate: claim('risk') }) },
    { access: { read: role('staff'), create: signedIn } },
  ),
  ratings: collection(
    'Rating',
    { score: int({ max: 10, onCreate: claim('score') }) },
    { access: { create: signedIn } },
  ),
  tips: collection(
    'Tip',
    { source: string({ onCreate: claim('source') }), state: string({ write: role('staff') }) },
    { access: { read: [role('staff'), signedIn({ state: { eq: 'published' } })], create: signedIn } },
  ),
  exams: collection(
    'Exam',
    { grade: string({ onCreate: claim('grade'), read: signedIn({ _id: { eq: 'sample' } }) }) },
    { access: { read: signedIn, create: signedIn } },
  ),
  memos: collection(
    'Memo',
    { org: string({ onCreate: claim('org') }) },
    { access: { read: signedIn({ org: { eq: claim('org') } }), create: signedIn } },
  ),
  calls: collection(
    'Call',
    { clerk: string(), desk: string({ onCreate: claim('desk') }) },
    { access: { read: signedIn({ clerk: { eq: claim('sub') } }), create: signedIn({ clerk: { eq: claim('sub') } }) } },
  ),
  notices: collection(
    'Notice',
    { tier: string({ onCreate: claim('tier') }) },
    { access: { read: signedIn({ tier: { eq: claim('tier') } }), create: role('staff') } },
  ),
});

type Tools = { readonly principal: { readonly claims: Claims; readonly roles: readonly string[] } };

const queries = {
  ...Object.fromEntries(
    reads.map(([name, read]) => [
      name,
      (_: unknown, __: unknown, { principal }: Tools) => JSON.stringify([read(principal.claims)]),
    ]),
  ),
  myRoles: (_: unknown, __: unknown, { principal }: Tools) => principal.roles.join(),
};

const mutations = {
  notePlan: (_, __, { principal, upsert }) => upsert('notes', { text: String(principal.claims.plan) }),
  noteKey: (_, __, { principal, upsert }) =>
    upsert('notes', { text: String(caught(() => principal.claims.upstreamKey !== undefined)) }),
} satisfies language.Resolvers<ReturnType<typeof sourcesIn>>['Mutation'];

/** `held` hands the claims to another resolver, which reads them after the first has returned. */
export const resolvers = {
  Query: { ...queries, held: (_: unknown, __: unknown, { principal }: Tools) => ({ claims: principal.claims }) },
  Held: { hasKey: (held: { claims: Claims }) => String(caught(() => 'upstreamKey' in held.claims)) },
  Mutation: mutations,
};

export const collectionsWith = (deviceClaims?: readonly string[]) =>
  language.defineCollections(sourcesIn(language), {
    deviceClaims,
    extend(builder, { shared }) {
      const held = builder.objectRef<{ claims: Claims }>('Held').implement({
        fields: (t) => ({ hasKey: t.string({ resolve: shared(resolvers.Held.hasKey) }) }),
      });
      builder.queryField('held', (t) => t.field({ type: held, resolve: shared(resolvers.Query.held) }));
      for (const [name, resolve] of Object.entries(queries))
        builder.queryField(name, (t) => t.string({ resolve: shared(resolve) }));
      for (const [name, resolve] of Object.entries(mutations))
        builder.mutationField(name, (t) => t.field({ type: 'Note', resolve: shared(resolve) }));
    },
  });

export const tabOptions = {
  accessToken: undefined,
  resolvers,
  sync: [{ collection: 'notes' }, { collection: 'notices' }],
};

interface Opening {
  readonly collections?: object;
  readonly program?: Program;
}

export async function openClaimsApp(world: World, opening: Opening = {}) {
  const sessions = new Sessions();
  const site = await world.openSite({
    collections: collectionsWith(['plan', 'trial']),
    settings: { ADMIN_SECRET: adminSecret, JWT_SECRET: jwtSecret },
    authenticate: sessions.authenticate,
    ...opening,
  });
  const device = await world.openDevice({ name: 'laptop', server: site.at(0) });
  const cookie = sessions.signIn('ann', claims);
  device.cookie = cookie;
  const ask = (text: string) => site.at(0).ask(text, {}, { cookie });
  return { site, device, ask };
}

export const secretsOn = async ({ storage }: Device): Promise<readonly string[]> =>
  JSON.stringify([...(await storage.read(''))]).match(/secret-\w+/g) ?? [];
