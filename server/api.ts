/** Wires what answers requests: the execution of operations, and the transports in front of it. */

import type { IncomingMessage, ServerResponse } from 'node:http';
import type { GraphQLSchema } from 'graphql';
import { anonymous, type Principal } from '../access/principal.ts';
import type { Rights } from '../access/rights.ts';
import { answerThrown } from '../common/http/answers.ts';
import { lateImport } from '../common/late-import.ts';
import { httpLimits } from '../common/limits/http.ts';
import { socketLimits } from '../common/limits/sockets.ts';
import { once } from '../common/once.ts';
import type { Presence } from '../replica/presence/presence.ts';
import type { Collector } from '../uploads/collector.ts';
import type { AttachmentService } from '../uploads/service.ts';
import type { AttachmentParts } from './attachments.ts';
import { Backups } from './backup/handler.ts';
import type { ServerBackups } from './backups.ts';
import { clientBudgets } from './budgets.ts';
import { mayBeOfFetchProxy } from './compression/fetch-proxies.ts';
import { Secrets } from './compression/secrets.ts';
import type { Configuration } from './config/configuration.ts';
import type { CutOff } from './cut-off.ts';
import { Execution } from './execution/execution.ts';
import { LogEnd } from './execution/log-end.ts';
import { Spending } from './execution/spending.ts';
import { appRoutesOf } from './http/app-routes.ts';
import { devSignInHandler } from './http/dev-sign-in.ts';
import { type AccessPolicy, clientAddress, isDevelopment, isLoopback } from './http/origin-policy.ts';
import { proposalsHandler } from './http/proposed-collections.ts';
import { Router } from './http/router.ts';
import { Deprecations } from './inspection/deprecations.ts';
import { Inspector } from './inspection/inspector.ts';
import type { Schedule } from './jobs/schedule.ts';
import { schedulesHandler } from './jobs/schedule-commands.ts';
import type { AuditLog } from './operation/audit-log.ts';
import { FailedRequests } from './operation/failed-requests.ts';
import type { PersistedDocuments } from './operation/persisted-documents.ts';
import { passRoutesOf } from './passes.ts';
import type { Plug } from './plugins/transports.ts';
import { commandsHandler } from './sinks/commands.ts';
import { Feed } from './sinks/feed.ts';
import type { Sinks } from './sinks/sinks.ts';
import { siteProbeRoute } from './site-probe.ts';
import type { SiteRights } from './site-rights.ts';
import type { HubFiles } from './sites/hub-files.ts';
import type { Sites } from './sites.ts';
import { Admissions } from './subscriptions/admissions.ts';
import type { Deliveries } from './telemetry/deliveries.ts';
import type { HeapWatch } from './telemetry/heap-watch.ts';
import type { JobFigures } from './telemetry/job-metrics.ts';
import { createMetrics } from './telemetry/metrics.ts';
import { ReplicaLag } from './telemetry/replica-lag.ts';
import type { Tracing } from './telemetry/tracing/tracing.ts';
import { ByteBudget } from './traffic/byte-budget.ts';
import { clientOf } from './traffic/clients.ts';
import type { Dismissals } from './traffic/dismissals.ts';
import { Arrivals, Precedence } from './traffic/precedence.ts';
import { SharedAddress } from './traffic/shared-address.ts';
import type { UpgradeCheck } from './upgrades/upgrade-check.ts';

export interface ApiParts extends AttachmentParts {
  readonly schema: GraphQLSchema;
  readonly documents: PersistedDocuments;
  readonly audit: AuditLog | undefined;
  readonly attachments: AttachmentService;
  readonly backups: ServerBackups;
  readonly collector: Collector;
  readonly sinks: Sinks;
  readonly schedules: readonly Schedule[];
  readonly presence: Presence;
  /** Undefined without plugins. */
  readonly plug?: Plug | undefined;
  readonly dismissals: Dismissals;
  readonly sites: Sites;
  /** Undefined without MAX_CUT_OFF_SECONDS. */
  readonly cutOff: CutOff | undefined;
  /** Undefined without HUB_URL. */
  readonly hubFiles: HubFiles | undefined;
  readonly deliveries: Deliveries;
  readonly heap: HeapWatch;
  readonly tracing: Tracing | undefined;
  readonly rightsOf: (principal: Principal) => Rights;
  readonly upgradeCheck: UpgradeCheck;
  readonly siteRights: Pick<SiteRights, 'start' | 'onNarrowed' | 'ofEvents'>;
}

export const loadAttachments = lateImport(() => import('../uploads/http/handler.ts'));
export const loadSpokeFiles = lateImport(() => import('./sites/attachment-routes.ts'));
export const loadRest = lateImport(() => import('./rest/rest.ts'));
export const loadPage = lateImport(() => import('./page/page.ts'));

export function createApi(parts: ApiParts, jobs: JobFigures, closers: AsyncDisposableStack): Router {
  const { configuration, definitions, system, schema, documents, identity, audit, attachments, rightsOf, sinks } =
    parts;
  const { presence, deliveries, dismissals, sites, cutOff } = parts;
  const { replica, usage } = parts.store;
  const { elapsed, processorTime, logger, timers } = system;
  const { isSchemaPublic, maximumUploadBytes, trustedDocumentsOnly: isTrustedOnly } = configuration;
  const policy = { ...policyOf(configuration), passes: () => identity.passes.announcement };
  const lag = new ReplicaLag(replica, timers.now);
  closers.use(lag);
  const stalledReaders = () => execution.subscriptions.topics().reduce((sum, topic) => sum + topic.stalledReaders, 0);
  const metrics = createMetrics(
    parts.store,
    () => attachments.counters,
    parts.collector.counters,
    () => sinks.statuses(),
    jobs,
    () => presence.figures,
    { deliveries, lag, stalledReaders },
    definitions,
    sites,
    configuration.dataFolder,
    cutOff,
  );
  const { costs, time, uploads } = clientBudgets(configuration, usage, system, metrics.limited);
  const budget = system.budget ?? new ByteBudget(httpLimits.inFlightBytes);
  const addressOf = (request: IncomingMessage) => clientAddress(request, policy);
  const beginUploads = (request: IncomingMessage, principal: Principal) => {
    const client = clientOf(principal, addressOf(request));
    return attachments.beginUploads((bytes) => uploads.spend(client, bytes));
  };
  const arrivals = new Arrivals();
  const admissions = new Admissions(replica.turns, new Precedence(arrivals, elapsed), system.waitingBytes);
  const sparesFetchProxies = configuration.compression === 'auto';
  const secrets = configuration.compression === 'off' ? undefined : new Secrets(definitions, { sparesFetchProxies });
  const deprecations = new Deprecations({ definitions, schema, replica, timers, logger });
  closers.defer(() => deprecations.close());
  const failures = new FailedRequests(definitions, timers.now);
  const spending = new Spending({ budget: costs, time, elapsed, processorTime });
  const execution: Execution = new Execution({
    schema,
    documents,
    replica,
    definitions,
    attachments,
    logger,
    presence,
    observer: {
      ...metrics,
      finished(kind, code, milliseconds) {
        metrics.finished(kind, code, milliseconds);
        if (kind === 'query' || kind === 'mutation') inspector.answered(milliseconds);
      },
    },
    inspection: () => inspector,
    random: system.random,
    deprecations,
    now: timers.now,
    tracer: parts.tracing?.operations,
    deliveries,
    heap: parts.heap,
    admissions,
    logEnd: replica.status.storage === 'REDIS' ? new LogEnd(replica, timers) : undefined,
    secrets,
    awaited: sites.awaited,
    cutOff,
    checkWritable: () => sinks.checkRegistered(),
    audit,
    failures,
    logsRefusals: ['debug', 'trace'].includes(configuration.logLevel),
    viewedAs: (described) => identity.viewedAs(described),
    spending,
    isSchemaPublic,
    rightsOf,
    elapsed,
    turns: replica.turns,
    warns: isDevelopment(policy),
    slowMilliseconds: configuration.slowOperationMilliseconds,
  });
  parts.siteRights.onNarrowed(() => restartSubscriptions(execution, dismissals));
  cutOff?.onPassed(() => restartSubscriptions(execution, dismissals));
  const sharedAddress = isLocal(policy) ? undefined : new SharedAddress(logger);
  const inspected = { replica, execution, deprecations, failures, schedules: jobs.schedules, links: sites.links };
  const inspector = new Inspector({ ...system, ...parts, ...inspected, sharedAddress });
  closers.use(inspector);
  const presentRightsOf = (principal: Principal) => rightsOf(execution.roles.of(principal));
  const isReady = () => attachments.isReady && sites.awaited() === undefined;
  return new Router({
    policy,
    sharedAddress,
    schema,
    definitions,
    replica,
    execution,
    presence,
    dismissals,
    identity,
    isSchemaPublic,
    metrics,
    audit,
    failures,
    logger,
    elapsed,
    now: timers.now,
    random: system.random,
    openChannel: parts.store.openPresenceChannel,
    maximumSockets: system.maximumSockets ?? socketLimits.sockets,
    admissions,
    arrivals,
    turns: replica.turns,
    secrets,
    compressesSockets: configuration.compression === 'all',
    maximumUploadBytes,
    budget,
    costs,
    pace: system.pace,
    plugged: parts.plug?.({ execution, definitions, documents, spending, rightsOf, replica }),
    attachmentsHandler: onFirstRequest(async () =>
      (await loadAttachments()).attachmentsHandler({
        replica,
        attachments,
        rightsOf: presentRightsOf,
        beginUploads,
        logger,
        uploaded: (request, principal, outcome) => audit?.upload({ principal, address: addressOf(request) }, outcome),
      }),
    ),
    restHandler: onFirstRequest(async () =>
      (await loadRest()).restHandler({
        execution,
        definitions,
        isSchemaPublic,
        isTrustedOnly,
        isOpen: identity.isOpen,
        logger,
        budget,
        costs,
      }),
    ),
    feed: new Feed({
      sinks,
      awaited: parts.upgradeCheck.awaited,
      replica,
      definitions,
      identity,
      roles: execution.roles,
      rightsOf: parts.siteRights.ofEvents,
      costs,
      dismissals,
      timers,
      logger,
      random: system.random,
    }),
    sinksHandler: commandsHandler(sinks, replica.turns, logger),
    schedulesHandler: schedulesHandler(parts.schedules, logger),
    proposalsHandler: system.dev && proposalsHandler(system.dev.saveProposal, definitions),
    devSignInHandler: system.dev && devSignInHandler(system.dev.consoleTicket, configuration.identity.adminSecret),
    backups: new Backups({ replica, copies: parts.backups.copies, definitions, audit, timers, logger }),
    passRoutes: passRoutesOf({ ...parts, policy, admission: sites.admission, costs, execution, isReady }),
    siteProbeRoute: siteProbeRoute({ replica, rightsOf: presentRightsOf, isReady }),
    appRoutes: appRoutesOf(configuration.routes ?? {}, { policy, budget, logger }),
    pageHandler: pageHandlerOf(configuration),
    beginUploads,
    spokeSockets: sites.spokes,
    spokeFiles: onFirstRequest(async () => {
      const routes = new (await loadSpokeFiles()).AttachmentRoutes({
        replica,
        attachments,
        admission: sites.admission,
        logger,
        beginUploads: (spoke) => attachments.beginUploads((bytes) => uploads.spend(`spoke ${spoke}`, bytes)),
        refused: (request, code) => audit?.refused({ principal: anonymous, address: addressOf(request) }, code),
      });
      return async (request, response) => {
        // A server that has been disconnected for too long refuses spokes too, as their tokens may have been revoked.
        const error = execution.cutOffErrorFor(anonymous);
        if (error === undefined) await routes.answer(request, response);
        else answerThrown(response, error, logger);
      };
    }),
    isReady,
    cutOffProblem: () => cutOff?.problem,
    linkProblem: () => sites.misfit() ?? sites.awaited(),
  });
}

type Handler<Rest extends unknown[]> = (
  request: IncomingMessage,
  response: ServerResponse,
  ...rest: Rest
) => Promise<void>;

/** A site whose clients never call a route does not load its code. */
function onFirstRequest<Rest extends unknown[]>(open: () => Promise<Handler<Rest>>): Handler<Rest> {
  const opened = once(open);
  return async (request, response, ...rest) => {
    const handler = await opened();
    // A handler would wait in vain for the body of a client that has left meanwhile.
    if (!response.destroyed) await handler(request, response, ...rest);
  };
}

function pageHandlerOf({ pageFolder: folder, compression }: Configuration): Handler<[]> | undefined {
  if (folder === undefined) return undefined;
  // The page's files hold no secrets, so only a proxy that would garble them is a reason not to compress.
  const mayCompress = (request: IncomingMessage) =>
    compression === 'auto' ? !mayBeOfFetchProxy(request) : compression !== 'off';
  return onFirstRequest(async () => (await loadPage()).pageHandler({ folder, mayCompress }));
}

/** A subscription keeps the rights with which it began, so its client must connect again. */
function restartSubscriptions({ subscriptions }: Execution, dismissals: Dismissals): void {
  for (const topic of subscriptions.topics()) topic.freeze();
  dismissals.dismiss(1);
}

/** In development, all users do have one address. `tideline dev` may set PUBLIC_URL to the page's local address. */
const isLocal = ({ loopback, publicUrl }: AccessPolicy): boolean =>
  loopback && (publicUrl === undefined || isLoopback(publicUrl.hostname));

function policyOf(configuration: Configuration): AccessPolicy {
  return {
    corsOrigins: configuration.corsOrigins,
    publicUrl: configuration.publicUrl,
    trustedHops: configuration.trustedHops,
    clientAddressHeader: configuration.clientAddressHeader,
    hasTls: configuration.hasTls,
    isForThisMachine: configuration.isForThisMachine,
    loopback: configuration.isOnLoopback,
    takesCookies: configuration.identity.authenticate !== undefined,
  };
}
