/** A shop's server, its devices, and the operations that their tests share. */
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import type { Client, ClientOptions, Result } from '../../../clients/client/api/types.ts';
import type { EmbeddedServer } from '../../servers/tideline.ts';
import { root } from '../../tidy/source-files.ts';
import { closedSite } from '../adapters/members.ts';
import { Device, newMember } from './site.ts';

export const shop = { ...closedSite, COLLECTIONS: join(root, 'test/clients/device/shop-collections.ts') };
export const sync = [{ collection: 'orders' }, { collection: 'lines' }];
export const app = { sync, optimistic: { crash: () => true, dropSync: () => true } };

export async function openDevice(server: EmbeddedServer, options: Partial<ClientOptions> = {}) {
  const device = await Device.open(await newMember('ann'), server);
  onTestFinished(() => device[Symbol.asyncDispose]());
  return { device, client: await device.syncedTab({ ...app, ...options }) };
}

export const addOrder = 'mutation ($code: String) { upsertOrder(order: { code: $code }) { order { _id number } } }';
export const addLine = 'mutation ($order: ID!) { upsertLine(line: { order: $order }) { __typename } }';
export const setNote =
  'mutation ($id: ID!, $note: String) { updateOrder(id: $id, set: { note: $note }) { order { note } } }';
export const oneOrder = 'query ($id: ID!) { order(id: $id) { code note conflicts { retained { value } } } }';

export const codeOf = ({ errors }: Result) => errors?.[0]?.extensions?.code;
export const refusals = (client: Client) => client.status.get().refused.map(({ error }) => error.code);
export const orderOn = async (client: Client, id: string) => (await client.execute(oneOrder, { id })).data?.order;
