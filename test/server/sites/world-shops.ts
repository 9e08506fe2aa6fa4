/** The sites of files.ts in the present world. */
import { attachmentLimits } from '../../../common/limits/attachments.ts';
import { Collector } from '../../../uploads/collector.ts';
import { timers } from '../../replica/replicas.ts';
import { silentLogger } from '../../servers/silent-logger.ts';
import { sha256 } from '../../uploads/blobs/contract.ts';
import { type Hub, openHub } from '../../world/hub.ts';
import type { WorldServer } from '../../world/server.ts';
import type { SiteOptions } from '../../world/site.ts';
import { settings, withTeam } from './files.ts';

export const openShops = async (options: SiteOptions = {}): Promise<Hub> =>
  withTeam(await openHub({ ...options, settings: { ...settings, ...options.settings } }));

/** Runs the collector until all that is unused would be gone. */
export async function collectForMonths({ tideline: { replica }, blobs }: WorldServer) {
  let now = Date.now();
  const attachments = { deleteBlob: blobs.delete.bind(blobs) };
  const clock = { ...timers, now: () => now };
  const collector = new Collector({ replica, blobs, attachments, timers: clock, logger: silentLogger });
  for (let month = 0; month < 3; month += 1, now += attachmentLimits.expiredKeepMilliseconds) await collector.collect();
  return async (content: string) => (await blobs.size(sha256(Buffer.from(content)))) !== undefined;
}
