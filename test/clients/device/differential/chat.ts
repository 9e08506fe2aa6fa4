/** The backend of the stories: messages that the members of their chat may read and write. */

import type { ServerResponse } from 'node:http';
import {
  claim,
  collection,
  counter,
  defineCollections,
  int,
  reference,
  signedIn,
  string,
} from '../../../../definitions/language.ts';
import { encodeGlobalId } from '../../../../resolvers/global-ids.ts';
import { adminSecret, jwtSecret } from '../../../server/identity/tokens.ts';
import type { Site } from '../../../world/site.ts';
import type { World } from '../../../world/world.ts';
import { asAdmin, upsert } from '../../adapters/members.ts';
import { bobsRank, firstRanks, type Write } from './story.ts';

export const cookieOf = (person: string): string => `session=${person}`;

const member = { memberships: { some: { user: { eq: claim('sub') } } } };
const inMyChat = signedIn({ chat: { is: member } });

const collectionsWith = (options: { readonly plugins?: [object] }) =>
  defineCollections(
    {
      chats: collection('Chat', { name: string() }, { access: { read: signedIn(member) } }),
      memberships: collection('Membership', {
        chat: reference('chats', { reverse: 'memberships' }),
        user: string({ index: true }),
      }),
      messages: collection(
        'Message',
        {
          chat: reference('chats', { reverse: 'messages' }),
          rank: int({ index: true }),
          text: string(),
          votes: counter(),
        },
        {
          access: { read: inMyChat, create: inMyChat, update: inMyChat, remove: inMyChat },
          beforeCommit: ({ after }) => (after?.text === 'spam' ? { code: 'SPAM', message: 'is spam' } : undefined),
        },
      ),
    },
    {
      ...options,
      // Only the server can run these.
      extend(builder, { transaction }) {
        builder.objectField('Message', 'quote', (t) => t.string({ resolve: ({ rank }) => `q${rank}` }));
        builder.objectField('Message', 'loud', (t) =>
          t.string({ nullable: true, resolve: ({ votes }) => `${votes ?? 0}!` }),
        );
        builder.mutationField('signIn', (t) =>
          t.boolean({
            args: { person: t.arg.string({ required: true }) },
            resolve(_, { person }, context) {
              const response: ServerResponse = Reflect.get(context, 'res');
              response.appendHeader('set-cookie', `${cookieOf(person)}; Path=/; HttpOnly`);
              return true;
            },
          }),
        );
        builder.mutationField('cheer', (t) =>
          t.field({
            type: 'Message',
            nullable: true,
            args: { id: t.arg.id({ required: true }) },
            resolve: (_, { id }, context) =>
              transaction(context, ({ update }) => update('messages', id, { increment: { votes: 1 } })),
          }),
        );
      },
    },
  );

export const idOf = (rank: number): string => encodeGlobalId({ view: 'typed', collection: 'messages', id: `m${rank}` });

export const messageOf = ({ action, rank }: Write) => ({ _id: `m${rank}`, chat: 'ours', rank, text: action });

export function writeAt(site: Site, write: Write): Promise<unknown> {
  const id = `id: "m${write.rank}"`;
  if (write.action === 'add' || write.action === 'shout') return upsert(site.at(0), 'messages', messageOf(write));
  const field = write.action === 'remove' ? `removeMessage(${id})` : `updateMessage(${id}, increment: { votes: 1 })`;
  return asAdmin(site.at(0), `mutation { ${field} { __typename } }`);
}

const withTokens = { collections: collectionsWith({}) };

const withCookies = {
  // With a plugin, a resolver's context has the response.
  collections: collectionsWith({ plugins: [{}] }),
  authenticate({ headers }: Request) {
    const sub = /session=(ann|bob)/.exec(headers.get('cookie') ?? '')?.[1];
    return sub === undefined ? undefined : { sub };
  },
};

export async function openChat(world: World, usesCookies = false): Promise<Site> {
  const settings = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };
  const site = await world.openSite({ ...(usesCookies ? withCookies : withTokens), settings });
  for (const _id of ['ours', 'theirs']) await upsert(site.at(0), 'chats', { _id });
  await upsert(site.at(0), 'memberships', { chat: 'ours', user: 'ann' });
  await upsert(site.at(0), 'messages', { chat: 'theirs', rank: bobsRank });
  for (const rank of firstRanks) await writeAt(site, { action: 'add', rank });
  return site;
}
