/** What the tests of transfers in a World share. */
import type { Client } from '../../../../clients/client/api/types.ts';
import type { ProxyBehaviour } from '../../../world/network/proxy.ts';
import { World } from '../../../world/world.ts';
import { upsert } from '../../adapters/members.ts';
import { admit, newMember } from '../site.ts';
import { app, crewSite, hashOf, snap } from './crew.ts';

/** A member's device behind a proxy. */
export async function openScene(behaviour: ProxyBehaviour = {}, { replicas = 1, hasStreams = true } = {}) {
  const world = World.present;
  const site = await world.openSite({ settings: crewSite, replicas });
  const server = site.at(0);
  const proxy = world.openProxy(site.replicas, behaviour);
  await upsert(server, 'boards', { _id: 'board' });
  for (const _id of ['job', 'other']) await upsert(server, 'jobs', { _id, board: 'board' });
  const member = await newMember('ann');
  await admit(server, 'board', member);
  const device = await world.openDevice({ ...member, server: proxy });
  device.hasStreams = hasStreams;
  const tab = device.openTab(app);
  await tab.client.synced();

  /** Another device adds a photo. */
  async function share(blob: Blob): Promise<string> {
    const other = (await world.openDevice({ name: await hashOf(blob), token: member.token, server })).openTab(app);
    await other.client.synced();
    const id = await snap(other.client, 'job', blob);
    await other.client.synced();
    await other.close();
    await world.settled();
    return id;
  }
  return { site, server, proxy, member, device, tab, client: tab.client, share };
}

export const uploadedBy = ({ files }: Client) => files.status.get().uploads[0]?.loaded ?? 0;
export const downloadedBy = ({ files }: Client) => files.status.get().downloads[0]?.loaded ?? 0;
export const hashAt = async ({ files }: Client, id: string) => await hashOf(await files.get(id));
