/** The chat app on two replicas without sticky sessions, and Ann's phone. */
import type { ClientOptions } from '../../../clients/client/api/types.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../../server/identity/tokens.ts';
import type { World } from '../../world/world.ts';
import { resolvers } from './resolvers.ts';
import { chatApp } from './schema.ts';

export const everything = ['users', 'chats', 'messages'].map((collection) => ({ collection }));

const firstRows = `mutation {
  upsertUsers(documents: [{ _id: "ann", name: "Ann", phone: "1" }, { _id: "bob", name: "Bob" }]) { __typename }
  upsertChats(documents: [{ _id: "ours", members: ["ann", "bob"] }, { _id: "his", members: ["bob"] }]) { __typename }
  upsertMessages(documents: [
    { _id: "hi", chat: "ours", sender: "bob", text: "hi", rank: 0 }
    { _id: "memo", chat: "his", sender: "bob", text: "hi", rank: 0 }
  ]) { __typename } }`;

export async function openChat(world: World, options: Partial<ClientOptions> = {}) {
  const settings = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };
  const site = await world.openSite({ collections: chatApp, settings, replicas: 2 });
  const token = await tokenOf({ sub: 'ann', roles: ['writer'], team: { name: 'red' } });
  async function ask(query: string, variables = {}, headers: Record<string, string> = {}, replica = 0) {
    const { data, errors } = await site.at(replica).ask(query, variables, { ...bearer(token), ...headers });
    return { data, errors: errors.length > 0 ? errors : undefined };
  }
  const asAdmin = (query: string, variables = {}) => ask(query, variables, bearer(adminSecret));
  await asAdmin(firstRows);
  await world.settled();
  const phone = await world.openDevice({ name: 'phone', token, server: world.openProxy(site.replicas) });
  // The tests compare the device's results with the server's.
  const tab = phone.openTab({ sync: everything, resolvers, waitFor: 'device', ...options });
  await tab.client.synced();
  return { site, phone, tab, client: tab.client, ask, asAdmin };
}
