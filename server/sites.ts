/** Wires the links of a server to other sites: as a spoke to its hub, or as a hub to its spokes. */

import { StoreUnavailableError } from '../common/errors.ts';
import { linkLimits as defaultLimits } from '../common/limits/linked-sites.ts';
import { awaitedErasures } from '../replica/erasure/tombstones.ts';
import { hubSite } from '../resolvers/constraints/deciders.ts';
import type { Links } from '../resolvers/link-status.ts';
import type { AttachmentParts, openAttachments } from './attachments.ts';
import { needDeciders } from './deciders/key-scope.ts';
import { Duplicates } from './duplicates.ts';
import { claimsKeyScope, openClaimsKey } from './execution/claim-seals.ts';
import { isLoopback } from './http/origin-policy.ts';
import { keepEndedSessions } from './identity/ended-sessions.ts';
import { spokeSecretOf } from './identity/spoke-tokens.ts';
import { LinkKeeper } from './inspection/link-keeper.ts';
import { type HubContact, hubContactOf, SiteLinks } from './inspection/site-links.ts';
import type { Jobs } from './jobs/jobs.ts';
import type { JobAccess } from './jobs/tools.ts';
import { wait } from './jobs/waiting.ts';
import type { Minimums } from './minimums/minimums.ts';
import type { AuditLog } from './operation/audit-log.ts';
import { openPasses, type Passes } from './passes.ts';
import { Admission, lacksSecret } from './sites/admission.ts';
import { makeReceiptKey } from './sites/attachment-receipts.ts';
import { completeCascades } from './sites/cascades.ts';
import { decide, keepLostNumbers } from './sites/deciding.ts';
import { sweepDepartures } from './sites/departure-sweep.ts';
import { FileSender } from './sites/file-sender.ts';
import { hubCollectionsOf } from './sites/hub-collections.ts';
import { HubLink } from './sites/hub-link.ts';
import { sweepRequests } from './sites/request-sweep.ts';
import { SpokeSockets } from './sites/spoke-sockets.ts';
import { awaitedRefresh, misfitOf } from './sites/standing.ts';
import type { Dismissals } from './traffic/dismissals.ts';
import type { UpgradeCheck } from './upgrades/upgrade-check.ts';

export interface Sites {
  readonly spokes: SpokeSockets;
  /** For every request that a spoke sends to its hub. */
  readonly admission: Admission;
  /** Their status, which is the same at all replicas. */
  readonly links: Links;
  readonly duplicates: Duplicates;
  /** Why a new spoke, a restored site or an upgraded site serves nothing yet. */
  readonly awaited: () => string | undefined;
  /** Why the settings do not fit the site. */
  readonly misfit: () => string | undefined;
  /** Undefined without HUB_URL. Call it only while the replica is ready. */
  readonly hubContact: (() => HubContact) | undefined;
  /** Call it once the replica is ready. Resolves when the site may serve, or the server closes. */
  start(): Promise<void>;
}

interface SiteParts extends AttachmentParts, Awaited<ReturnType<typeof openAttachments>> {
  readonly audit: AuditLog | undefined;
  /** Undefined if no counter has a minimum. */
  readonly minimums: Minimums | undefined;
  readonly upgradeCheck: Pick<UpgradeCheck, 'awaited'>;
}

type SiteJobs = Pick<Jobs, 'run' | 'runHere'> & { readonly access: JobAccess };

export function openSites(
  parts: SiteParts,
  jobs: SiteJobs,
  dismissals: Dismissals,
  closers: AsyncDisposableStack,
): Sites {
  const { configuration, definitions, identity, attachments, audit } = parts;
  const { replica } = parts.store;
  const { logger, timers, random, linkLimits } = parts.system;
  const observer = new LinkKeeper({ replica, timers, logger, isSpoke: configuration.hub !== undefined });
  closers.defer(() => observer.close());
  const common = { replica, logger, timers, observer, limits: { ...defaultLimits, ...linkLimits } };
  const hub = configuration.hub && new HubLink({ ...common, settings: configuration.hub, random });
  const secret = spokeSecretOf(configuration.identity);
  const isReady = () => attachments.isReady;
  const passes = openPasses(parts);
  const admitting = { definitions, identity, secret, isSpoke: hub !== undefined, replica, isReady };
  const takesCookies = configuration.identity.authenticate !== undefined;
  const identityScope = [...passes.scope, ...(takesCookies ? [claimsKeyScope] : [])];
  const admission = new Admission({ ...admitting, identityScope });
  const spokes = new SpokeSockets({ ...common, admission, dismissals, audit });
  const closing = new AbortController();
  closers.defer(() => closing.abort());
  if (hub && lacksTls(hub.settings.url)) logger.warn({ hub: hub.settings.url }, withoutTls);
  if (!hub && definitions.spokes && secret === undefined && !identity.isOpen) logger.warn({}, lacksSecret);
  let isStarted = false;
  const refresh = () => awaitedRefresh(replica, hub);
  // The attachments start once the erasures are repeated, so later requests skip this check.
  const erasures = () => (!isReady() && replica.status.ready ? awaitedErasures(replica.watches.reader) : undefined);
  const awaited = () => parts.upgradeCheck.awaited() ?? (isStarted ? (refresh() ?? erasures()) : undefined);
  const misfit = () => (isStarted ? misfitOf(replica, hub) : undefined);
  const isLinked = hub !== undefined || definitions.spokes !== undefined;
  const duplicates = new Duplicates({ replica, definitions, logger, timers, isLinked, signal: closing.signal });
  const standing = { hub: configuration.hub, misfit, unstored: observer.unstored };
  const links = new SiteLinks({ ...standing, duplicates, replica, timers, definitions, audit });

  async function untilRefreshed(): Promise<void> {
    if (refresh() !== undefined) logger.info({}, `${refresh()}, and is not ready before`);
    while (refresh() !== undefined)
      if (!(await wait(timers, common.limits.refreshLookMilliseconds, closing.signal)))
        throw new StoreUnavailableError('this replica is stopping');
  }

  async function start(): Promise<void> {
    isStarted = true;
    const problem = misfit();
    if (problem !== undefined) logger.error({}, problem);
    else {
      if (hub) startSpoke(parts, jobs, hub);
      else await startHub(parts, jobs, links, passes);
      startDeciding(parts, jobs);
    }
    await untilRefreshed();
  }

  const hubContact = hub && (() => hubContactOf(replica, hub.settings.name, hub.bridge));
  return { spokes, admission, links, duplicates, awaited, misfit, hubContact, start };
}

function startSpoke({ store, system, attachments, hubFiles }: SiteParts, jobs: SiteJobs, hub: HubLink): void {
  if (hubFiles === undefined) return;
  const { replica } = store;
  jobs.run('bridge', (signal) => keepEndedSessions(replica).then(() => hub.work(signal)));
  const sending = { replica, attachments, hub: hubFiles, timers: system.timers, logger: system.logger };
  jobs.run('files', (signal) => new FileSender(sending, signal).run());
}

async function startHub(parts: SiteParts, jobs: SiteJobs, links: SiteLinks, passes: Passes): Promise<void> {
  const { configuration, definitions } = parts;
  if (definitions.spokes === undefined) return;
  const { replica } = parts.store;
  const { logger, timers, random } = parts.system;
  const collections = hubCollectionsOf(definitions);
  replica.spokes.collections = collections;
  const upkeep = { replica, definitions, links, timers, logger, access: jobs.access };
  if (collections.testedPaths.size > 0) jobs.run('departures', (signal) => sweepDepartures(upkeep, signal));
  jobs.run('requests', (signal) => sweepRequests(upkeep, signal));
  if (collections.withDependents.size > 0) jobs.run('cascades', (signal) => completeCascades(upkeep, signal));
  await makeReceiptKey(replica, random).catch((err: unknown) => logger.warn({ err }, lacksKey));
  if (configuration.identity.authenticate !== undefined)
    await openClaimsKey(replica, random).catch((err: unknown) => logger.warn({ err }, lacksClaimsKey));
  await passes.start();
}

function startDeciding(parts: SiteParts, jobs: Pick<Jobs, 'run' | 'runHere'>): void {
  const { configuration, definitions, store, system } = parts;
  const site = configuration.hub?.name ?? (definitions.spokes && hubSite);
  if (site === undefined || !needDeciders(definitions)) return;
  const deciding = { replica: store.replica, definitions, timers: system.timers, site };
  jobs.run('decider', async (signal) => {
    await Promise.all([decide(deciding, signal), parts.minimums?.grant(deciding, signal)]);
  });
  const failed = (err: unknown) => system.logger.error({ err }, 'the numbers of removed documents could not be kept');
  // Under a lease, the job would miss the removals between two holders.
  if (site === hubSite) jobs.runHere((signal) => keepLostNumbers(deciding, signal).catch(failed));
}

export const lacksTls = (url: string): boolean => url.startsWith('http:') && !isLoopback(new URL(url).hostname);

const lacksClaimsKey = "the key of cookies' claims could not be written: a device's first sync tries again";
const lacksKey = 'the key for the receipts of attachments could not be made; the next start tries again';

const withoutTls =
  'HUB_URL has no TLS, so others on the network can read the token and the documents: use https://, unless a VPN carries the link';
