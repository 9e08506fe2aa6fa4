/** One server without a port: opens the adapters, the replica and what answers requests, and closes them in reverse. */

import { ConfigurationError, StoreUnavailableError } from '../common/errors.ts';
import { lateImport } from '../common/late-import.ts';
import { indexesOfConflicts } from '../definitions/conflicts.ts';
import { haveMinimums } from '../definitions/counter-minimums.ts';
import type { Definitions } from '../definitions/definitions.ts';
import { impliedByCollection } from '../definitions/implied-defaults.ts';
import { ownersOf } from '../definitions/owners.ts';
import { LateRemovals } from '../replica/migration/late-removals.ts';
import { replicaNameAt, replicaNameAtHub } from '../replica/names/spoke-names.ts';
import { ImpliedValues } from '../replica/query/implied-values.ts';
import type { Replica } from '../replica/replica.ts';
import { recentDocumentBytesIn } from '../replica/store/machine.ts';
import { openParts } from '../replica/store/open-parts.ts';
import type { Store, StoreOptions } from '../replica/store/store.ts';
import { indexesOfShadows } from '../resolvers/constraints/shadows.ts';
import { loadSchema } from '../schema/load-schema.ts';
import { withDeclaredRoots } from '../schema/own-schema.ts';
import { contentPath } from '../uploads/records/attachments.ts';
import { createApi } from './api.ts';
import { attach, type Host, isAttachable } from './attached.ts';
import { openAttachments } from './attachments.ts';
import { seedSourceOf } from './backup/seed.ts';
import { openBackups } from './backups.ts';
import type { Configuration } from './config/configuration.ts';
import { readTrustedDocuments } from './config/trusted-documents.ts';
import { type CutOff, openCutOff } from './cut-off.ts';
import { type DrainOptions, drain } from './drain.ts';
import type { RequestHandler } from './http/listener.ts';
import { watchEndedSessions } from './identity/ended-sessions.ts';
import { openIdentity } from './identity/identity.ts';
import { tokenIssuer } from './identity/issue-token.ts';
import { release } from './inspection/release.ts';
import { type JobParts, openJobs } from './jobs.ts';
import { AuditLog } from './operation/audit-log.ts';
import { PersistedDocuments } from './operation/persisted-documents.ts';
import { openPresence } from './presence.ts';
import { readEndpoints } from './sinks/sinks.ts';
import { SiteRights } from './site-rights.ts';
import { withOwnJobs } from './sites/own-jobs.ts';
import { openSites, type Sites } from './sites.ts';
import { openStoreWithBuckets } from './snapshot-store.ts';
import { reportMisfits } from './stored-values.ts';
import type { System } from './system.ts';
import { openAuditFile } from './telemetry/audit-file.ts';
import { Deliveries } from './telemetry/deliveries.ts';
import { publishingErrors } from './telemetry/failure-channel.ts';
import { HeapWatch } from './telemetry/heap-watch.ts';
import { openTracing } from './telemetry/tracing/open-tracing.ts';
import { Dismissals } from './traffic/dismissals.ts';
import { UpgradeCheck } from './upgrades/upgrade-check.ts';

export interface Tideline extends RequestHandler {
  readonly replica: Replica;
  readonly jobs: Pick<ReturnType<typeof openJobs>, 'count' | 'sinks' | 'erasures'>;
  /** Resolves once the replica serves; until then, only health and status requests are answered. */
  readonly ready: Promise<void>;
  /** Hands the work to other replicas: see drain.ts. Resolves after the shutdown delay, or at `close`. Idempotent. */
  drain(): Promise<void>;
  /** @see Identity.reauthenticate */
  reauthenticate(subject: string): void;
  /** Refuses new requests, finishes the running ones, flushes, and releases everything. Idempotent. */
  close(): Promise<void>;
}

/** @throws {TidelineError} if the start fails; nothing stays open */
export const openTideline = (
  configuration: Configuration,
  definitions: Definitions,
  system: System,
): Promise<Tideline> =>
  openParts((closers) =>
    open(configuration, definitions, { ...system, logger: publishingErrors(system.logger) }, closers),
  );

export const loadMinimums = lateImport(() => import('./minimums/minimums.ts'));

async function open(configuration: Configuration, given: Definitions, system: System, closers: AsyncDisposableStack) {
  const { timers, elapsed, logger } = system;
  const { bun } = process.versions;
  if (bun !== undefined)
    throw new ConfigurationError([`Under Bun ${bun}, devices may never sync: start the server with Node`]);
  const definitions = withOwnJobs(given, configuration.hub !== undefined, logger);
  const endpoints = readEndpoints(definitions, system.environment ?? {});
  const schema = await loadSchema(definitions, tokenIssuer(configuration.identity, timers.now));
  // Before anything copies the schema, as plugins may wrap its resolvers.
  const plug =
    definitions.plugins &&
    (await import('./plugins/transports.ts')).openPlugins(definitions.plugins, schema, logger, closers);
  const trusted = await readTrustedDocuments(configuration.trustedDocumentFiles, withDeclaredRoots(schema));
  const documents = new PersistedDocuments({
    trusted,
    trustedOnly: configuration.trustedDocumentsOnly,
    collections: configuration.trustedCollections,
  });
  const { identity: settings, dataFolder } = configuration;
  const identity = await openIdentity({ settings, dataFolder, logger, now: timers.now, elapsed });
  closers.defer(() => identity.close());
  const audit = openAuditLog(configuration.auditFile, system, closers);
  const { replicaName } = configuration;
  const tracing = await openTracing({ ...system, replicaName, definitions, schema }, closers);
  const deliveries = new Deliveries(timers.now, tracing?.writes);
  const heap = system.heap ?? new HeapWatch();
  closers.use(heap);
  const lateRemovals = definitions.collections.some(({ migrate }) => migrate) ? new LateRemovals() : undefined;
  const minimums = haveMinimums(definitions.collections) ? new (await loadMinimums()).Minimums(definitions) : undefined;
  const newCounterGuard = minimums && (() => minimums.newGuard(store.replica));
  const watchers = { writeObserver: deliveries, lateRemovals, newCounterGuard };
  const store: Store = await openWatchedStore(configuration, definitions, system, watchers, heap, closers);
  if (store.openTraceChannel) tracing?.writes.connect(store.openTraceChannel);
  const base = { configuration, definitions, system, store, identity, tracing, deliveries, heap };
  const siteRights = new SiteRights({ definitions, replica: store.replica, isOpen: identity.isOpen, timers, logger });
  closers.use(siteRights);
  const rightsOf = siteRights.of;
  const upgradeCheck = new UpgradeCheck({ definitions, store, timers, logger });
  closers.use(upgradeCheck);
  const parts = {
    ...base,
    schema,
    documents,
    audit,
    minimums,
    rightsOf,
    siteRights,
    upgradeCheck,
    backups: await openBackups(base),
    ...(await openAttachments(base, closers)),
  };
  const jobs = openJobs(parts, endpoints, lateRemovals);
  closers.defer(() => jobs.close());
  const dismissals = new Dismissals();
  const sites = openSites(parts, jobs, dismissals, closers);
  const cutOff = await openCutOff(parts, sites.hubContact, closers);
  const ready = startOnceReady({ ...parts, cutOff }, sites, jobs, closers);
  const reauthenticate = (subject: string) => identity.reauthenticate(subject);
  attachAuthenticate(parts, { access: jobs.access, ready, reauthenticate }, closers);
  const presence = openPresence(store, system, closers);
  const { sinks, schedules } = jobs;
  const http = createApi(
    { ...parts, sinks, schedules, presence, dismissals, sites, cutOff, plug },
    { ...jobs.figures, backups: parts.backups.report },
    closers,
  );
  closers.defer(() => http.close());
  const { replica } = store;
  const handOver = () => Promise.all([jobs.close(), replica.handOver()]);
  const milliseconds = configuration.shutdownDelaySeconds * 1_000;
  const draining = { milliseconds, router: http, dismissals, handOver, timers, elapsed };
  const handler: Tideline['handler'] = (request, response) => http.answer(request, response);
  const upgrade: Tideline['upgrade'] = (request, socket, head) => http.upgrade(request, socket, head);
  return { handler, upgrade, replica, jobs, ready, reauthenticate, drain: drainOnce(draining, replica, closers) };
}

function attachAuthenticate(
  { configuration, definitions, store, system }: JobParts,
  running: Pick<Host, 'access' | 'ready' | 'reauthenticate'>,
  closers: AsyncDisposableStack,
): void {
  const { authenticate } = configuration.identity;
  if (!isAttachable(authenticate)) return;
  const attached = authenticate[attach]({ ...running, definitions, replica: store.replica, timers: system.timers });
  closers.use(attached);
}

function drainOnce(options: DrainOptions, replica: Replica, closers: AsyncDisposableStack): Tideline['drain'] {
  const closing = new AbortController();
  closers.defer(() => closing.abort());
  let drained: Promise<void> | undefined;
  return async () => {
    // A replica that is still starting has no clients and no leases.
    if (options.milliseconds > 0 && replica.status.ready) drained ??= drain(options, closing.signal);
    await drained;
  };
}

function openAuditLog(
  path: string | undefined,
  { logger, timers }: System,
  closers: AsyncDisposableStack,
): AuditLog | undefined {
  if (path === undefined) return undefined;
  const file = openAuditFile(path, logger);
  closers.defer(() => file.close());
  return new AuditLog(file.write, timers.now);
}

/** Opens a store that refuses writes while the heap is nearly full. */
async function openWatchedStore(
  configuration: Configuration,
  { collections, indexes, spokes }: Definitions,
  { timers, random, heapBytes, logger, turns, timing, reads, environment, openStore }: System,
  watchers: Pick<StoreOptions, 'writeObserver' | 'lateRemovals' | 'newCounterGuard'>,
  heap: HeapWatch,
  closers: AsyncDisposableStack,
): Promise<Store> {
  const { dataFolder, redisUrl, namespace, hub } = configuration;
  const options: StoreOptions = {
    folder: dataFolder,
    redisUrl,
    namespace,
    fetchSeed: seedSourceOf(configuration, timers, environment),
    name: replicaNameOf(configuration, spokes !== undefined),
    recentDocumentBytes: recentDocumentBytesIn(heapBytes),
    timers,
    random,
    memoryProblem: () => heap.problem,
    logger,
    indexes: [
      ...indexes,
      ...indexesOfConflicts(collections),
      ...(hub ? indexesOfShadows(collections) : []),
      contentPath,
    ],
    implied: new ImpliedValues(impliedByCollection(collections)),
    turns,
    timing,
    reads,
    ...watchers,
    ownersOf: (document) => ownersOf(collections, document),
    release,
  };
  return await openStoreWithBuckets(configuration, options, closers, openStore);
}

/** A replica of a spoke has the spoke's name in its own, as the hub accepts only origins with that name. */
function replicaNameOf({ replicaName, hub }: Configuration, hasSpokes: boolean): string {
  if (hub !== undefined) return replicaNameAt(hub.name, replicaName);
  return hasSpokes ? replicaNameAtHub(replicaName) : replicaName;
}

/** Starts the parts that read the replica. Rejects if the server will never be ready. */
function startOnceReady(
  parts: JobParts & { readonly cutOff: CutOff | undefined },
  sites: Sites,
  jobs: ReturnType<typeof openJobs>,
  closers: AsyncDisposableStack,
): Promise<void> {
  const { definitions, identity, attachments, collector, upgradeCheck } = parts;
  const { replica } = parts.store;
  const { logger } = parts.system;
  let isClosing = false;
  closers.defer(async () => {
    isClosing = true;
  });
  const ready = replica.ready.then(async () => {
    // A replica that is closed during its start never becomes ready, and does not report it in any other way.
    if (isClosing) throw new StoreUnavailableError('this replica is stopping');
    identity.storeKeys();
    await upgradeCheck.run();
    parts.cutOff?.start();
    if (!identity.isOpen || definitions.spokes) watchEndedSessions(replica, identity);
    // `sites.start` must not wait for a write: until it begins, a new spoke would answer without documents.
    await Promise.all([upgradeCheck.complete(jobs.access).then(() => parts.siteRights.start()), sites.start()]);
    await jobs.start();
    if (isClosing) throw new StoreUnavailableError('this replica is stopping');
    await attachments.start();
    collector.start();
    parts.backups.start({ run: jobs.run, access: jobs.access, attachments });
    reportMisfits(replica, definitions, logger, () => isClosing).catch((err: unknown) => {
      logger.error({ err }, 'stored documents could not be checked against their definitions');
    });
    sites.duplicates.run().catch((err: unknown) => {
      if (!isClosing) logger.error({ err }, 'stored documents could not be checked for duplicates');
    });
  });
  ready.catch((err: unknown) => {
    if (!isClosing) logger.error({ err }, 'this replica cannot serve');
  });
  return ready;
}
