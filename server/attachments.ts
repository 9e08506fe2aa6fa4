/** Wires the attachments of a server: their blob store, their service, and the collector of unused ones. */
import { withoutUnused } from '../access/used.ts';
import type { Definitions } from '../definitions/definitions.ts';
import type { Store } from '../replica/store/store.ts';
import { Collector } from '../uploads/collector.ts';
import { AttachmentService } from '../uploads/service.ts';
import { SignedUrls } from '../uploads/signing/signed-urls.ts';
import { openSiteKeys } from '../uploads/signing/site-keys.ts';
import { openBlobStore } from './blob-store.ts';
import type { Configuration } from './config/configuration.ts';
import type { Identity } from './identity/identity.ts';
import { isOffline } from './inspection/site-links.ts';
import { HubFiles } from './sites/hub-files.ts';
import type { System } from './system.ts';

export interface AttachmentParts {
  readonly configuration: Configuration;
  readonly definitions: Definitions;
  readonly system: System;
  readonly store: Store;
  readonly identity: Identity;
}

/** The caller starts the service and the collector once the replica is ready. */
export async function openAttachments(parts: AttachmentParts, closers: AsyncDisposableStack) {
  const { configuration, definitions, identity } = parts;
  const { replica, channel } = parts.store;
  const { timers, random, logger } = parts.system;
  const blobs = parts.system.blobs ?? (await openBlobStore(configuration, timers.now(), logger, closers));
  const openSignedUrls = async () =>
    new SignedUrls({
      keys: await openSiteKeys({ replica, timers, random, logger }),
      now: timers.now,
      reduced: withoutUnused(definitions),
      sessionsEndedAt: (subject) => identity.sessionsEndedAt(subject),
    });
  const { hub } = configuration;
  const hubFiles =
    hub && new HubFiles({ settings: hub, replica, isOffline: () => isOffline(replica, hub.name), timers, logger });
  closers.use(hubFiles);
  const attachments = new AttachmentService({
    id: () => replica.id,
    channel,
    blobs,
    peers: () => replica.status.peers.map(({ id }) => id),
    lastWriteAt: () => replica.status.lastWriteAtMilliseconds,
    timers,
    random,
    logger,
    publicUrl: configuration.publicUrl,
    openSignedUrls: identity.isOpen ? undefined : openSignedUrls,
    maximumUploadBytes: configuration.maximumUploadBytes,
    hub: hubFiles,
    hasSpokes: definitions.spokes !== undefined,
  });
  closers.defer(() => attachments.close());
  const collector = new Collector({ replica, blobs, attachments, timers, logger });
  closers.use(collector);
  return { attachments, collector, hubFiles };
}
