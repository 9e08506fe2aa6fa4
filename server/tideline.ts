/** One server without a port: opens the adapters, the replica and what answers requests, and closes them in reverse. */

import type { IncomingMessage } from 'node:http';
import type { Principal } from '../access/principal.ts';
import { everyRight, rightsByRules } from '../access/rules.ts';
import { withoutUnused } from '../access/used.ts';
import { limits } from '../common/limits.ts';
import type { Definitions } from '../definitions/definitions.ts';
import { ruleWarnings } from '../definitions/rule-warnings.ts';
import { Turns } from '../replica/environment/turns.ts';
import type { Replica } from '../replica/replica.ts';
import { type Closers, openParts } from '../replica/store/closers.ts';
import { recentDocumentBytesIn } from '../replica/store/machine.ts';
import { openStore } from '../replica/store/store.ts';
import { buildSchema } from '../schema/schema.ts';
import { Collector, contentPath } from '../uploads/collector.ts';
import { attachmentsHandler } from '../uploads/http/routes.ts';
import { openAttachments } from '../uploads/service.ts';
import { SignedUrls } from '../uploads/signing/signed-urls.ts';
import { openSiteKeys } from '../uploads/signing/site-keys.ts';
import { AttachmentsOnceReady } from './attachments-once-ready.ts';
import { openBlobStore } from './blob-store.ts';
import type { Configuration } from './config/configuration.ts';
import { readTrustedDocuments } from './config/trusted-documents.ts';
import { Execution } from './execution/execution.ts';
import { Spending } from './execution/spending.ts';
import { type AccessPolicy, clientAddress, isDevelopment, isLoopback } from './http/access.ts';
import { HttpHandler } from './http/http.ts';
import type { RequestHandler } from './http/listener.ts';
import { watchEndedSessions } from './identity/ended-sessions.ts';
import { openIdentity } from './identity/identity.ts';
import { AuditLog } from './operation/audit-log.ts';
import { PersistedDocuments } from './operation/persisted-documents.ts';
import { restHandler } from './rest/rest.ts';
import { reportMisfits } from './stored-values.ts';
import type { System } from './system.ts';
import { openAuditFile } from './telemetry/audit-file.ts';
import { HeapWatch } from './telemetry/heap-watch.ts';
import { createMetrics } from './telemetry/metrics.ts';
import { ByteBudget } from './traffic/byte-budget.ts';
import { ClientBudget, type ClientBudgetOptions } from './traffic/client-budget.ts';
import { clientOf } from './traffic/clients.ts';

export interface Tideline extends RequestHandler {
  readonly replica: Replica;
  /** Resolves once the replica serves; until then, only health and status requests are answered. */
  readonly ready: Promise<void>;
  /** Refuses new requests, finishes the running ones, flushes, and releases everything. Idempotent. */
  close(): Promise<void>;
}

/** @throws {TidelineError} if the start fails; nothing stays open */
export const openTideline = (
  configuration: Configuration,
  definitions: Definitions,
  system: System,
): Promise<Tideline> => openParts((closers) => open(configuration, definitions, system, closers));

async function open(configuration: Configuration, definitions: Definitions, system: System, closers: Closers) {
  const { host, corsOrigins, publicUrl, trustedHops, isSchemaPublic, maximumUploadBytes } = configuration;
  const hasTls = configuration.certificateFiles !== undefined;
  const policy: AccessPolicy = { corsOrigins, publicUrl, trustedHops, hasTls, loopback: isLoopback(host) };
  const { timers, random, elapsed, processorTime, heapBytes, logger, timing, reads, maximumSockets, pace } = system;
  const budget = system.budget ?? new ByteBudget(limits.inFlightBytes);
  const schema = buildSchema(definitions);
  for (const warning of ruleWarnings(definitions)) logger.warn({}, warning);
  const trusted = await readTrustedDocuments(configuration.trustedDocumentFiles, schema);
  const identity = await openIdentity({ settings: configuration.identity, logger, now: timers.now, elapsed });
  closers.push(() => Promise.resolve(identity.close()));
  const { auditFile } = configuration;
  const auditLines = auditFile === undefined ? undefined : openAuditFile(auditFile, logger);
  closers.push(() => Promise.resolve(auditLines?.close()));
  const audit = auditLines && new AuditLog(auditLines.write, timers.now);

  const heap = new HeapWatch();
  closers.push(async () => heap[Symbol.dispose]());
  const { replica, channel, usage, close } = await openStore({
    folder: configuration.dataFolder,
    redisUrl: configuration.redisUrl,
    namespace: configuration.namespace,
    name: configuration.replicaName,
    recentDocumentBytes: recentDocumentBytesIn(heapBytes),
    timers,
    random,
    memoryProblem: () => heap.problem,
    logger,
    indexes: [...definitions.indexes, contentPath],
    timing,
    reads,
  });
  closers.push(close);
  const blobs = await openBlobStore(configuration, timers.now(), logger, closers);
  const openSignedUrls = async () =>
    new SignedUrls({
      keys: await openSiteKeys({ replica, timers, random, logger }),
      now: timers.now,
      reduced: withoutUnused(definitions),
      sessionsEndedAt: (subject) => identity.sessionsEndedAt(subject),
    });
  // The replica's id, by which others request bytes, is known once it is ready.
  const attachments = new AttachmentsOnceReady(replica, async () => {
    if (!identity.isOpen) watchEndedSessions(replica, identity);
    return await openAttachments({
      id: replica.id,
      channel: channel?.(replica.id),
      blobs,
      peers: () => replica.status.peers.map(({ id }) => id),
      siteFormat: () => replica.status.format,
      lastWriteAt: () => replica.status.lastWriteAtMilliseconds,
      timers,
      random,
      logger,
      publicUrl,
      signedUrls: identity.isOpen ? undefined : await openSignedUrls(),
      maximumUploadBytes,
    });
  });
  let isClosing = false;
  attachments.opened.catch((err: unknown) => {
    if (!isClosing) logger.error({ err }, 'this replica cannot serve');
  });
  closers.push(() => {
    isClosing = true;
    return attachments.close();
  });
  const collector = new Collector({ replica, blobs, attachments, timers, logger });
  closers.push(() => collector[Symbol.asyncDispose]());
  void attachments.opened.then(
    () => {
      collector.start();
      return reportMisfits(replica, definitions, logger, () => isClosing).catch((err: unknown) => {
        logger.error({ err }, 'stored documents could not be checked against their definitions');
      });
    },
    // Logged above.
    () => {},
  );

  const openRights = everyRight(definitions);
  const rightsOf = identity.isOpen ? () => openRights : rightsByRules(definitions);
  const metrics = createMetrics(replica, () => attachments.counters, collector.counters);
  const budgetOf = (name: string, period: Pick<ClientBudgetOptions, 'maximum' | 'burst' | 'seconds'>, rule: string) =>
    new ClientBudget({
      ...period,
      rule,
      elapsed,
      report: usage && ((client, amount) => usage.add(name, client, amount, period.seconds)),
      refused: () => metrics.limited(name),
    });
  const { clientCostPerMinute: cost, clientUploadBytesPerDay: uploadBytes } = configuration;
  const burst = Math.floor(cost * limits.clientCostBurst);
  const costs = budgetOf(
    'cost',
    { maximum: cost, burst, seconds: 60 },
    `the operations of one client may cost ${cost} a minute, and ${burst} at once`,
  );
  const uploaded = budgetOf(
    'uploads',
    { maximum: uploadBytes, burst: uploadBytes, seconds: 86_400 },
    `one client may upload ${uploadBytes} bytes a day`,
  );
  const addressOf = (request: IncomingMessage) => clientAddress(request, policy);
  const beginUploads = (request: IncomingMessage, principal: Principal) => {
    const client = clientOf(principal, addressOf(request));
    return attachments.beginUploads((bytes) => uploaded.spend(client, bytes));
  };
  const execution = new Execution({
    schema,
    documents: new PersistedDocuments({ trusted, trustedOnly: configuration.trustedDocumentsOnly }),
    replica,
    definitions,
    attachments,
    logger,
    observer: metrics,
    audit,
    spending: new Spending({ budget: costs, elapsed, processorTime }),
    isSchemaPublic,
    rightsOf,
    elapsed,
    turns: new Turns({ elapsed, next: setImmediate, milliseconds: limits.turnMilliseconds }),
    warns: isDevelopment(policy),
  });
  const http = new HttpHandler({
    policy,
    schema,
    definitions,
    replica,
    execution,
    identity,
    isSchemaPublic,
    metrics,
    audit,
    logger,
    elapsed,
    maximumSockets: maximumSockets ?? limits.sockets,
    maximumUploadBytes,
    budget,
    costs,
    pace,
    attachmentsHandler: attachmentsHandler({
      replica,
      attachments,
      rightsOf,
      beginUploads,
      logger,
      uploaded: (request, principal, outcome) => audit?.upload({ principal, address: addressOf(request) }, outcome),
    }),
    restHandler: restHandler({
      execution,
      definitions,
      isSchemaPublic,
      isTrustedOnly: configuration.trustedDocumentsOnly,
      logger,
      budget,
      costs,
    }),
    beginUploads,
    isReady: () => attachments.isOpen,
  });
  closers.push(() => http.close());
  const handler: Tideline['handler'] = (request, response) => http.answer(request, response);
  const upgrade: Tideline['upgrade'] = (request, socket, head) => http.upgrade(request, socket, head);
  return { handler, upgrade, replica, ready: attachments.opened };
}
