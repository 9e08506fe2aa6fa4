/** Finds the route of each HTTP request, refuses those that may not pass, and lets the others finish on shutdown. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import type { GraphQLSchema } from 'graphql';
import { anonymous, type Principal } from '../../access/principal.ts';
import { cookieUserHeader } from '../../common/cookie-user.ts';
import { hiddenMessage, StoreUnavailableError, TidelineError, UnauthenticatedError } from '../../common/errors.ts';
import { heapBytes } from '../../common/heap.ts';
import { answerError, answerThrown, errorCodes } from '../../common/http/answers.ts';
import { httpLimits } from '../../common/limits/http.ts';
import { drainLimits, shutdownLimits } from '../../common/limits/shutdown.ts';
import { socketLimits } from '../../common/limits/sockets.ts';
import { protocolIn } from '../../common/protocol.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import type { MaybePromise } from '../../replica/environment/turns.ts';
import type { Presence } from '../../replica/presence/presence.ts';
import type { Replica } from '../../replica/replica.ts';
import { consoleHandler } from '../console/console.ts';
import { graphiqlHandler } from '../graphiql/graphiql.ts';
import type { Identification } from '../identity/identity.ts';
import type { AuditLog } from '../operation/audit-log.ts';
import { protocolRefusal } from '../operation/client-protocol.ts';
import type { FailedRequests } from '../operation/failed-requests.ts';
import { publishFailure } from '../telemetry/failure-channel.ts';
import { healthOf } from '../telemetry/health.ts';
import { type Sender, senderOf } from '../traffic/clients.ts';
import { LeastRate, type Pace } from '../traffic/least-rate.ts';
import type { SharedAddress } from '../traffic/shared-address.ts';
import { Slowdown } from '../traffic/slowdown.ts';
import { SocketBuffers } from '../traffic/socket-buffers.ts';
import { refuseUpgrade, WebSockets, type WebSocketsOptions } from '../websocket/websocket.ts';
import { cookiesByRequest, credentialsOf } from './credentials.ts';
import { graphqlHandler } from './graphql-handler.ts';
import type { GraphQLHandler, GraphQLHandlerOptions } from './graphql-http.ts';
import { declineOffer, offersWebSocket } from './offered-protocol.ts';
import {
  type AccessPolicy,
  accessHeaders,
  answerPreflight,
  authorizationOf,
  clientAddress,
  crossSiteRefusal,
  type HeaderList,
  hostRefusal,
  pageHeaders,
  type Refusal,
  refusal,
  setHeaders,
} from './origin-policy.ts';
import { closeWithConnection } from './pipelining.ts';
import { pathOf, resolveTarget } from './request-target.ts';
import {
  type Handlers,
  hasPath,
  type IdentifiedRoute,
  matches,
  notFound,
  type OpenRoute,
  type Route,
  routesOf,
} from './routes.ts';
import { Tunnels, type TunnelsOptions } from './tunnels/tunnels.ts';

/** Takes the operations of all transports through the plugins. */
export interface PluggedTransports extends Required<Pick<WebSocketsOptions, 'interceptorOf'>> {
  graphqlHandler: typeof graphqlHandler;
}

export interface RouterOptions
  extends Omit<GraphQLHandlerOptions, 'socketBuffers' | 'tunnels'>,
    Pick<TunnelsOptions, 'openChannel' | 'random'>,
    Pick<WebSocketsOptions, 'admissions' | 'arrivals' | 'compressesSockets' | 'turns' | 'now'>,
    Pick<
      Handlers,
      | 'attachmentsHandler'
      | 'restHandler'
      | 'spokeSockets'
      | 'spokeFiles'
      | 'feed'
      | 'sinksHandler'
      | 'schedulesHandler'
      | 'proposalsHandler'
      | 'devSignInHandler'
      | 'backups'
      | 'passRoutes'
      | 'siteProbeRoute'
      | 'appRoutes'
      | 'pageHandler'
      | 'metrics'
      | 'maximumUploadBytes'
    > {
  readonly policy: AccessPolicy;
  /** Undefined in development. */
  readonly sharedAddress: SharedAddress | undefined;
  readonly schema: GraphQLSchema;
  readonly definitions: Definitions;
  readonly replica: Replica;
  readonly presence: Presence;
  /** Whether everybody may open GraphiQL; otherwise the admin alone. */
  readonly isSchemaPublic: boolean;
  readonly audit: AuditLog | undefined;
  readonly failures: FailedRequests;
  readonly maximumSockets: number;
  readonly pace: Pace | undefined;
  readonly plugged: PluggedTransports | undefined;
  /** Whether the replica serves requests. */
  isReady(): boolean;
  /** Set while the server is past MAX_CUT_OFF_SECONDS. */
  cutOffProblem(): string | undefined;
  /** What a new spoke waits for, or why the settings do not fit its site. */
  linkProblem(): string | undefined;
}

/** Who has sent a request: nobody, until its token is verified. */
interface Identified {
  principal: Principal;
}

export class Router {
  readonly #options: RouterOptions;
  readonly #policy: AccessPolicy;
  readonly #routes: readonly Route[];
  readonly #notFound: Route;
  readonly #graphql: GraphQLHandler;
  readonly #graphiql: (request: IncomingMessage, response: ServerResponse) => Promise<void>;
  readonly #webSockets: WebSockets;
  readonly #tunnels: Tunnels;
  readonly #leastRate: LeastRate;
  readonly #slowdown: Slowdown;
  readonly #loggedRefusals = new Set<string>();
  #isDraining = false;
  #isClosing = false;

  constructor(options: RouterOptions) {
    const { policy, schema, metrics, logger } = options;
    this.#options = options;
    this.#policy = policy;
    this.#slowdown = new Slowdown(options.costs);
    this.#leastRate = new LeastRate(options.elapsed, tooSlow, options.pace);
    const socketBuffers = new SocketBuffers({ maximumBytes: bufferedBytesAllowed(), logger });
    this.#graphiql = graphiqlHandler(schema, options.definitions);
    const { sockets, limited } = metrics;
    this.#webSockets = new WebSockets({
      ...options,
      ...options.plugged,
      socketBuffers,
      sockets,
      limited: () => limited('sockets'),
    });
    const tunnels = new Tunnels({ ...options, socketBuffers, webSockets: this.#webSockets });
    this.#tunnels = tunnels;
    this.#graphql = (options.plugged?.graphqlHandler ?? graphqlHandler)({ ...options, socketBuffers, tunnels });
    const { isOpen, hasAdmin } = options.identity;
    const showConsole = consoleHandler(
      isOpen ? 'open' : hasAdmin ? 'secret' : 'closed',
      undefined,
      options.proposalsHandler !== undefined,
    );
    this.#routes = routesOf({
      ...options,
      graphql: this.#graphql,
      graphiql: (request, response) => this.#showPage(request, response),
      console: (request, response) => showConsole(request, response, pathOf(request)),
      webSockets: this.#webSockets,
      socketBuffers,
      health: () =>
        healthOf(options.replica.status, {
          isReady: options.isReady(),
          isClosing: this.#isDraining || this.#isClosing,
          linkProblem: options.linkProblem(),
          cutOffProblem: options.cutOffProblem(),
        }),
    });
    this.#notFound = notFound(this.#routes);
  }

  /** From now on it is not ready, and each response closes its connection, so that no proxy keeps an idle one. */
  drain(): void {
    this.#isDraining = true;
  }

  declineSockets(): void {
    this.#webSockets.decline();
    this.#options.spokeSockets.decline();
  }

  /** Refuses new requests, lets running ones finish, and then cuts them off; within limits of time. */
  async close(): Promise<void> {
    const { settleMilliseconds, goodbyeMilliseconds } = shutdownLimits;
    if (this.#isDraining) await sleep(drainLimits.lingerMilliseconds);
    const begun = this.#options.elapsed();
    this.#isClosing = true;
    await Promise.all([this.#webSockets.close(this.#isDraining), this.#options.spokeSockets.close()]);
    await this.#tunnels.close();
    this.#graphql.cutStreams();
    this.#options.feed.cutStreams();
    const rest = settleMilliseconds - (this.#options.elapsed() - begun);
    await this.#leastRate.close(Math.max(rest, goodbyeMilliseconds));
  }

  /** Answers a request. Never throws. */
  answer(request: IncomingMessage, response: ServerResponse): void {
    const { arrivals, elapsed, metrics, logger } = this.#options;
    arrivals.noteRequest();
    const begun = elapsed();
    const isResolved = resolveTarget(request);
    const pathname = pathOf(request);
    const route = this.#routes.find((route) => matches(route, pathname, request)) ?? this.#notFound;
    const identified: Identified = { principal: anonymous };
    const wasServing = this.#isServing();
    // `on` is cheaper than `once`, and the event comes only once.
    const exchange = this.#leastRate.begin(request, response);
    response.on('close', () => {
      this.#leastRate.end(exchange);
      metrics.requested(route.label, response.statusCode, elapsed() - begun);
      this.#noteFailure(route, request, response, identified);
      if (response.statusCode >= 500) this.#publishFailure(request, response, wasServing);
    });
    closeWithConnection(response);
    if (this.#isDraining) response.shouldKeepAlive = false;
    // A response may be written to after its client has disconnected.
    response.on('error', destroy);
    const failed = (err: unknown) => {
      logger.error({ err, pathname }, 'a request failed unexpectedly');
      if (response.headersSent) response.destroy();
      else if (err instanceof StoreUnavailableError) answerThrown(response, err, logger);
      else answerError(response, 'INTERNAL_SERVER_ERROR', hiddenMessage);
    };
    try {
      if (isResolved) this.#check(route, request, response, identified)?.catch(failed);
      else answerError(response, 'BAD_REQUEST', unresolved);
    } catch (error) {
      failed(error);
    }
  }

  #isServing(): boolean {
    return !this.#isClosing && this.#options.isReady();
  }

  #publishFailure(request: IncomingMessage, response: ServerResponse, wasServing: boolean): void {
    publishFailure({
      kind: 'answer',
      status: response.statusCode,
      method: request.method ?? '',
      path: pathOf(request),
      code: errorCodes.get(response)?.toString(),
      isServing: wasServing && this.#isServing(),
    });
  }

  /** Paths that lead nowhere, and probes, would only be noise in the list. */
  #noteFailure(route: Route, request: IncomingMessage, response: ServerResponse, { principal }: Identified): void {
    const code = errorCodes.get(response) ?? (response.statusCode < 400 ? undefined : `HTTP_${response.statusCode}`);
    if (code === undefined || route === this.#notFound || route.identity === 'probe') return;
    const sender = { principal, address: clientAddress(request, this.#policy), traceHeaders: request.headers };
    this.#options.failures.request(sender, `${request.method} ${route.label}`, String(code));
  }

  /** Checks the host and origin of a request, answers a preflight, and passes the others on. */
  #check(route: Route, request: IncomingMessage, response: ServerResponse, identified: Identified): MaybePromise<void> {
    const policy = this.#policy;
    if (route.identity === 'app') return this.#passToApp(route.answer, request, response);
    const refused = refusal(request, policy);
    if ('writesHeaders' in route && refused === undefined && !this.#isClosing) {
      return this.#identify(route, request, response, accessHeaders(request, policy), identified);
    }
    setHeaders(response, pageHeaders);
    if (route.identity === 'probe') return route.answer(request, response);
    if (refused !== undefined) return this.#refuse(request, response, refused);
    if (this.#isClosing) return this.#turnAway(response);
    if (request.method === 'OPTIONS') setHeaders(response, route.optionsHeaders ?? []);
    setHeaders(response, accessHeaders(request, policy));
    if (answerPreflight(request, response, policy)) return;
    if (route.identity !== 'client' && route.identity !== 'admin') return route.answer(request, response);
    const crossSite = route.refusesCrossSite && crossSiteRefusal(request, policy);
    if (crossSite) return this.#refuse(request, response, crossSite);
    return this.#identify(route, request, response, [], identified);
  }

  /** The app sets its own policy for its pages, and checks origins itself. Pages of allowed origins get CORS. */
  #passToApp(answer: OpenRoute['answer'], request: IncomingMessage, response: ServerResponse): MaybePromise<void> {
    const refused = hostRefusal(request, this.#policy);
    if (refused !== undefined) return this.#refuse(request, response, refused);
    if (this.#isClosing) return this.#turnAway(response);
    setHeaders(response, accessHeaders(request, this.#policy));
    const isAllowedPreflight =
      request.headers['access-control-request-method'] !== undefined &&
      response.hasHeader('Access-Control-Allow-Origin');
    if (isAllowedPreflight && answerPreflight(request, response, this.#policy)) return;
    this.#options.sharedAddress?.note(senderOf(anonymous, clientAddress(request, this.#policy)), request.headers);
    return answer(request, response);
  }

  /**
   * Calls the handler with the sender of the request. Refuses a token that is not valid, a client whose budget is used
   * up, and one who is not the admin where the route requires that.
   * @param headers of the response that are not set yet
   */
  #identify(
    route: IdentifiedRoute,
    request: IncomingMessage,
    response: ServerResponse,
    headers: HeaderList,
    identified: Identified,
  ): MaybePromise<void> {
    const { identity, costs, audit, logger } = this.#options;
    const answerRefusal = (error: unknown) => {
      setHeaders(response, headers);
      answerThrown(response, error, logger);
    };
    const refuse = (error: unknown, sender?: Sender) => {
      if (sender === undefined) this.#auditToken(request, error);
      else if (error instanceof TidelineError) audit?.refused(sender, error.code);
      answerRefusal(error);
    };
    const begin = (sender: Sender, cookieUser: string | undefined) => {
      try {
        // Before its body is read and parsed.
        costs.spend(sender.client, 0);
      } catch (error) {
        return refuse(error, sender);
      }
      if (route.identity === 'admin' && !identity.isOpen && !sender.principal.isAdmin) {
        return refuse(new UnauthenticatedError(route.refusal), sender);
      }
      const unserved = route.identity === 'client' ? this.#whyUnserved(request, sender) : undefined;
      if (unserved !== undefined) return answerRefusal(unserved);
      return route.answer(request, response, sender, cookieUser ? [...headers, cookieUserHeader, cookieUser] : headers);
    };
    const admit = ({ principal, cookie, cookieUser }: Identification) => {
      identified.principal = principal;
      if (cookie) cookiesByRequest.set(request, cookie);
      const sender = senderOf(principal, clientAddress(request, this.#policy));
      this.#options.sharedAddress?.note(sender, request.headers);
      return this.#slowdown.before(sender.client)?.then(() => begin(sender, cookieUser)) ?? begin(sender, cookieUser);
    };
    const found = identity.identifySender(credentialsOf(request, this.#policy));
    return found instanceof Promise ? found.then(admit, refuse) : admit(found);
  }

  #whyUnserved(request: IncomingMessage, { principal }: Sender): TidelineError | undefined {
    return protocolRefusal(protocolIn(request.headers.accept)) ?? this.#options.execution.cutOffErrorFor(principal);
  }

  /** Serves GraphiQL. If only the admin may open it, browsers ask their user for the password. */
  async #showPage(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { isSchemaPublic, identity } = this.#options;
    if (isSchemaPublic) return this.#graphiql(request, response);
    const authorization = authorizationOf(request);
    const { isAdmin } = await Promise.resolve(identity.identify(authorization)).catch((error: unknown) => {
      this.#auditToken(request, error);
      return anonymous;
    });
    if (isAdmin) return this.#graphiql(request, response);
    if (!identity.hasAdmin) {
      response.writeHead(403, { 'Content-Type': 'text/plain; charset=utf-8' });
      response.end(
        'GraphiQL is closed: set ADMIN_SECRET to open it for the admin, or INTROSPECTION=everyone for all\n',
      );
      return;
    }
    response.setHeader('WWW-Authenticate', 'Basic realm="Tideline", charset="UTF-8"');
    const problem = 'GraphiQL is for the admin, whose password is ADMIN_SECRET: set INTROSPECTION=everyone to open it';
    answerError(response, 'UNAUTHENTICATED', problem);
  }

  #turnAway(response: ServerResponse): void {
    response.shouldKeepAlive = false;
    answerThrown(response, new StoreUnavailableError('this server is shutting down'), this.#options.logger);
  }

  #refuse(request: IncomingMessage, response: ServerResponse, refused: Refusal): void {
    this.#logRefusal(request, refused);
    answerError(response, 'FORBIDDEN', refused.problem);
  }

  /** Logs each origin and host once: a refused page tries again and again. */
  #logRefusal(request: IncomingMessage, { problem, subject }: Refusal): void {
    this.#audited(request, 'FORBIDDEN');
    if (this.#loggedRefusals.has(subject) || this.#loggedRefusals.size >= httpLimits.loggedRefusals) return;
    this.#loggedRefusals.add(subject);
    this.#options.logger.warn({ refused: subject, client: clientAddress(request, this.#policy) }, problem);
  }

  #auditToken(request: IncomingMessage, error: unknown): void {
    if (error instanceof UnauthenticatedError) this.#audited(request, error.code);
  }

  #audited(request: IncomingMessage, code: string): void {
    this.#options.audit?.refused({ principal: anonymous, address: clientAddress(request, this.#policy) }, code);
  }

  /** Answers a request that offers another protocol: opens a WebSocket, or refuses it. */
  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    if (!offersWebSocket(request)) {
      declineOffer(request, socket);
      return;
    }
    const isResolved = resolveTarget(request);
    const routes = this.#routes.filter(({ webSockets }) => webSockets !== undefined);
    const webSockets = routes.find((route) => hasPath(route, pathOf(request)))?.webSockets;
    const refused = refusal(request, this.#policy, true);
    if (!isResolved) refuseUpgrade(socket, 400, unresolved);
    else if (refused !== undefined) {
      this.#logRefusal(request, refused);
      const sender = { principal: anonymous, address: clientAddress(request, this.#policy) };
      this.#options.failures.request(sender, 'WebSocket', 'FORBIDDEN');
      refuseUpgrade(socket, 403, refused.problem);
    } else if (webSockets === undefined) {
      refuseUpgrade(socket, 404, `WebSockets are at ${routes.flatMap(({ listedAs }) => listedAs ?? []).join(' and ')}`);
    } else {
      const client = { address: clientAddress(request, this.#policy), ...credentialsOf(request, this.#policy) };
      webSockets.upgrade(request, socket, head, client);
    }
  }
}

const bufferedBytesAllowed = () =>
  Math.min(socketLimits.socketsBufferedBytes, heapBytes * socketLimits.socketsBufferedHeapShare);

const unresolved = "the request's target must be a path or an http URL";

/** Refuses a slow request without waiting for the rest of it. */
function tooSlow(response: ServerResponse): void {
  response.setHeader('Connection', 'close');
  // Node does not end the request after the response, so a reader of its body would wait for ever.
  response.once('finish', () => response.req.destroy());
  answerError(response, 'REQUEST_TOO_SLOW', 'the body arrived too slowly, so the request was given up');
}

function destroy(this: ServerResponse): void {
  this.destroy();
}
