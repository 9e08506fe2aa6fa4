/** Wires offline passes into a server: a hub with OFFLINE_PASS_HOURS gives them, and a spoke accepts them. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { anonymous } from '../access/principal.ts';
import { ConfigurationError, StoreUnavailableError, UnauthenticatedError } from '../common/errors.ts';
import { answerError, answerJson, answerThrown } from '../common/http/answers.ts';
import { lateImport } from '../common/late-import.ts';
import { rateLimits } from '../common/limits/rates.ts';
import { once } from '../common/once.ts';
import { passPath, textOfAnnouncement } from '../common/passes.ts';
import type { SharedCollection } from '../replica/sites.ts';
import type { AttachmentParts } from './attachments.ts';
import type { Execution } from './execution/execution.ts';
import { credentialsOf } from './http/credentials.ts';
import { type AccessPolicy, clientAddress, requestUrl } from './http/origin-policy.ts';
import type { Route } from './http/routes.ts';
import type { Credentials } from './identity/identity.ts';
import { refusingPasses } from './identity/site-passes.ts';
import { isLinked } from './inspection/site-links.ts';
import type { AuditLog } from './operation/audit-log.ts';
import { HubVerdicts } from './passes/hub-verdicts.ts';
import { dropSecret, makeSecret, passScope } from './passes/keys.ts';
import { passCheckPath, relayedHeaders, relayedPassPath } from './passes/relayed.ts';
import { SpokePasses } from './passes/spoke-passes.ts';
import type { Admission } from './sites/admission.ts';
import type { HubSettings } from './sites/hub-settings.ts';
import type { ClientBudget } from './traffic/client-budget.ts';
import { clientOf } from './traffic/clients.ts';

export const loadPassIssuer = lateImport(() => import('./passes/issuer.ts'));
export const loadPassRelay = lateImport(() => import('./passes/relay.ts'));

export interface Passes {
  /** What the scope of each spoke gains. */
  readonly scope: readonly SharedCollection[];
  /** Call it at a hub, once its replica is ready. Never rejects. */
  start(): Promise<void>;
}

/** @throws {ConfigurationError} */
export function openPasses(parts: AttachmentParts): Passes {
  const { configuration, identity, store, system } = parts;
  const { offlinePassHours: hours, hub, publicUrl, identity: settings } = configuration;
  const { replica } = store;
  if (hub && !identity.isOpen) identity.passes = spokePassesOf(parts, hub);
  const failed = (err: unknown) => system.logger.warn({ err }, 'the key of offline passes could not be written');
  if (hours === undefined) return { scope: [], start: () => dropSecret(replica).catch(failed) };
  checkGivesPasses(parts);
  identity.passes = refusingPasses(textOfAnnouncement({ site: 'hub' }));
  const hubEndpoint = settings.authenticate && publicUrl ? `${publicUrl.href.replace(/\/$/, '')}/graphql` : '';
  return {
    scope: passScope({ hours, hubEndpoint }, identity.sessionsCollection),
    start: () => makeSecret(replica, system.random).catch(failed),
  };
}

type Deployment = Pick<AttachmentParts, 'configuration' | 'definitions'>;

function spokePassesOf({ configuration, store: { replica }, system: { timers } }: AttachmentParts, hub: HubSettings) {
  const verdicts = new HubVerdicts({ hub, timers, isLinked: () => isLinked(replica, hub.name) });
  return new SpokePasses({ replica, settings: configuration.identity, verdicts, now: timers.now });
}

/** @throws {ConfigurationError} OFFLINE_PASS_HOURS would have no effect */
export function checkGivesPasses(parts: Deployment): void {
  const problem = obstacleOf(parts);
  if (problem !== undefined) throw new ConfigurationError([(name) => `${name('OFFLINE_PASS_HOURS')}: ${problem}`]);
}

function obstacleOf({ configuration: { hub, identity }, definitions }: Deployment): string | undefined {
  if (hub !== undefined) return 'a spoke learns it from its hub: set it there, and unset it here';
  if (definitions.spokes === undefined)
    return 'only spokes accept passes: add spokes to defineCollections, or unset it';
  const hasUsers = identity.keys !== undefined || identity.authenticate !== undefined;
  return hasUsers ? undefined : 'nobody can sign in: give the hub keys for tokens or authenticate, or unset it';
}

export interface PassRouteParts extends AttachmentParts {
  readonly policy: AccessPolicy;
  readonly admission: Admission;
  readonly audit: AuditLog | undefined;
  readonly costs: ClientBudget;
  readonly execution: Pick<Execution, 'cutOffErrorFor'>;
  /** Whether the server knows the ended sessions. */
  readonly isReady: () => boolean;
}

type Answer = (request: IncomingMessage, response: ServerResponse) => Promise<void>;

/** None at a site that is neither a spoke nor gives passes. */
export function passRoutesOf(parts: PassRouteParts): readonly Route[] {
  const { hub, offlinePassHours: hours } = parts.configuration;
  if (hub !== undefined) return [routeAt(`/${passPath}`, relaying(hub, parts), parts)];
  return hours === undefined ? [] : hubRoutes(hours, parts);
}

/** The router identifies nobody here: a spoke cannot check each kind of credential that its hub can. */
function routeAt(path: string, answer: Answer, { isReady, execution, system, audit, policy }: PassRouteParts): Route {
  const checked: Answer = async (request, response) => {
    if (!isReady()) throw new StoreUnavailableError('this replica is not ready');
    const cutOff = execution.cutOffErrorFor(anonymous);
    if (cutOff !== undefined) throw cutOff;
    await answer(request, response);
  };
  return {
    paths: [path],
    methods: ['POST'],
    label: path,
    identity: 'none',
    answer: (request, response) =>
      checked(request, response).catch((error: unknown) => {
        const sender = { principal: anonymous, address: clientAddress(request, policy) };
        if (error instanceof UnauthenticatedError) audit?.refused(sender, error.code);
        answerThrown(response, error, system.logger);
      }),
  };
}

function relaying(hub: HubSettings, { identity, policy, system }: PassRouteParts): Answer {
  const relay = once(async () => new (await loadPassRelay()).PassRelay(hub, system.timers));
  return async (request, response) => {
    if (!identity.passes.areAccepted)
      return answerError(response, 'NOT_FOUND', 'there are no offline passes: set OFFLINE_PASS_HOURS at the hub');
    await (await relay()).answer(response, credentialsOf(request, policy));
  };
}

function hubRoutes(hours: number, parts: PassRouteParts): readonly Route[] {
  const { identity, definitions, store, system, policy, admission, costs } = parts;
  const options = {
    hours,
    identity,
    definitions,
    replica: store.replica,
    now: system.timers.now,
    random: system.random,
  };
  const issuer = once(async () => new (await loadPassIssuer()).PassIssuer(options));
  const issue = async (response: ServerResponse, credentials: Credentials) => {
    const sender = await identity.identifySender(credentials);
    costs.spend(clientOf(sender.principal, undefined), rateLimits.costOfOperation);
    await (await issuer()).answer(response, sender);
  };
  const forDevice: Answer = (request, response) => issue(response, credentialsOf(request, policy));
  const forSpoke: Answer = async (request, response) => {
    await admission.admit(request.headers.authorization);
    const { relayedCredentialsOf } = await loadPassIssuer();
    await issue(response, relayedCredentialsOf(request, requestUrl(request, policy)));
  };
  const check: Answer = async ({ headers }, response) => {
    await admission.admit(headers.authorization);
    answerJson(response, 200, await (await issuer()).verdictOn(headers[relayedHeaders.authorization]?.toString()));
  };
  return [
    routeAt(`/${passPath}`, forDevice, parts),
    routeAt(relayedPassPath, forSpoke, parts),
    routeAt(passCheckPath, check, parts),
  ];
}
