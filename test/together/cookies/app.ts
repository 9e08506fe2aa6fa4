/** An app of teams whose users have session cookies. */
import {
  attachment,
  claim,
  collection,
  defineCollections,
  feed,
  id,
  reference,
  role,
  signedIn,
  string,
} from '../../../definitions/language.ts';
import type { Authenticate, CookieClaims } from '../../../server/embedded.ts';
import { adminSecret, jwtSecret } from '../../server/identity/tokens.ts';
import type { World } from '../../world/world.ts';

const member = { members: { some: { user: { eq: claim('sub') } } } };
const byMember = signedIn({ team: { is: member } });

export const collections = defineCollections(
  {
    teams: collection('Team', { name: string() }, { access: { read: signedIn(member) } }),
    members: collection('Member', { team: reference('teams', { reverse: 'members' }), user: id() }),
    notes: collection(
      'Note',
      { team: reference('teams'), text: string(), author: id({ onCreate: claim('sub') }), photo: attachment() },
      { access: { read: [byMember, role('auditor')], create: byMember, update: byMember } },
    ),
  },
  {
    sinks: { teams: feed({ collections: ['teams'], read: signedIn }) },
    extend: (builder) => builder.mutationField('ping', (t) => t.boolean({ resolve: () => true })),
  },
);

export const asAdmin = { authorization: `Bearer ${adminSecret}` };

/** Ann and Bob share the team "both", and each has another. */
export const seed = `mutation {
  a: upsertTeam(team: { _id: "ann" }) { __typename }
  b: upsertTeam(team: { _id: "bob" }) { __typename }
  c: upsertTeam(team: { _id: "both" }) { __typename }
  d: upsertMember(member: { team: "ann", user: "ann" }) { __typename }
  e: upsertMember(member: { team: "bob", user: "bob" }) { __typename }
  f: upsertMember(member: { team: "both", user: "ann" }) { __typename }
  g: upsertMember(member: { team: "both", user: "bob" }) { __typename }
  h: upsertNote(note: { team: "ann", text: "of ann" }) { __typename }
  i: upsertNote(note: { team: "bob", text: "of bob" }) { __typename }
}`;

export class Sessions {
  readonly claimsByCookie = new Map<string, CookieClaims>();
  readonly requests: Request[] = [];
  failure: 'throws' | 'hangs' | undefined;
  #count = 0;

  /** @returns the cookie */
  signIn(sub: string, more = {}): string {
    const cookie = `session=${++this.#count}`;
    this.claimsByCookie.set(cookie, { sub, iat: Date.now() / 1_000, ...more });
    return cookie;
  }

  signOut(cookie = ''): void {
    this.claimsByCookie.delete(cookie);
  }

  readonly authenticate: Authenticate = async (request) => {
    this.requests.push(request);
    if (this.failure === 'throws') throw new Error('the database of sessions is away');
    if (this.failure === 'hangs') await new Promise(() => {});
    return this.claimsByCookie.get(request.headers.get('cookie') ?? '');
  };
}

export async function openApp(world: World) {
  const sessions = new Sessions();
  const settings = {
    ADMIN_SECRET: adminSecret,
    JWT_SECRET: jwtSecret,
    PUBLIC_URL: 'https://app.example.org',
    CORS_ORIGINS: 'https://admin.example.org',
  };
  const site = await world.openSite({ collections, settings, authenticate: sessions.authenticate, replicas: 2 });
  const { errors } = await site.at(0).ask(seed, {}, asAdmin);
  if (errors.length > 0) throw new Error(JSON.stringify(errors));
  await world.settled();
  return { sessions, site, server: site.at(0) };
}
