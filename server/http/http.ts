/** Routes HTTP requests, refuses those that may not pass, and lets the running ones finish on shutdown. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';
import { getHeapStatistics } from 'node:v8';
import type { GraphQLSchema } from 'graphql';
import { anonymous, type Principal } from '../../access/principal.ts';
import { hiddenMessage, StoreUnavailableError, UnauthenticatedError } from '../../common/errors.ts';
import { answerError, answerJson, answerThrown } from '../../common/http/answers.ts';
import { limits } from '../../common/limits.ts';
import type { Logger } from '../../common/logger.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import type { Replica } from '../../replica/replica.ts';
import { protocolHeaders } from '../../uploads/http/resumable.ts';
import type { AttachmentsHandler } from '../../uploads/http/routes.ts';
import { resumablePath } from '../../uploads/records/attachments.ts';
import type { UploadSession } from '../../uploads/upload-session.ts';
import type { Execution } from '../execution/execution.ts';
import { asksForPage, graphiqlHandler } from '../graphiql/graphiql.ts';
import type { Identity } from '../identity/identity.ts';
import type { AuditLog } from '../operation/audit-log.ts';
import { healthOf } from '../telemetry/health.ts';
import type { Metrics } from '../telemetry/metrics.ts';
import type { ByteBudget } from '../traffic/byte-budget.ts';
import type { ClientBudget } from '../traffic/client-budget.ts';
import { type Sender, senderOf } from '../traffic/clients.ts';
import { LeastRate, type Pace } from '../traffic/least-rate.ts';
import { Slowdown } from '../traffic/slowdown.ts';
import { SocketBuffers } from '../traffic/socket-buffers.ts';
import { refuseUpgrade, WebSockets } from '../websocket/websocket.ts';
import {
  type AccessPolicy,
  accessHeaders,
  answerCors,
  authorizationOf,
  clientAddress,
  crossSiteRefusal,
  type HeaderList,
  pageHeaders,
  type Refusal,
  refusal,
  setHeaders,
} from './access.ts';
import { type GraphQLHandler, graphqlHandler } from './graphql-http.ts';
import { declineOffer, offersWebSocket } from './offered-protocol.ts';
import { pathOf, resolveTarget } from './request-target.ts';

/** Answers the requests to paths of its own; returns false for all others without touching them. Never rejects. */
export type PathHandler = (
  request: IncomingMessage,
  response: ServerResponse,
  sender: Sender,
  graphql: GraphQLHandler,
) => Promise<boolean>;

export interface HttpHandlerOptions {
  readonly policy: AccessPolicy;
  readonly schema: GraphQLSchema;
  readonly definitions: Definitions;
  readonly replica: Replica;
  readonly execution: Execution;
  readonly identity: Identity;
  /** Whether everybody may open GraphiQL; otherwise the admin alone. */
  readonly isSchemaPublic: boolean;
  readonly metrics: Metrics;
  readonly audit: AuditLog | undefined;
  readonly logger: Logger;
  /** A monotonic clock, in milliseconds. */
  readonly elapsed: () => number;
  readonly attachmentsHandler: AttachmentsHandler;
  /** The API without GraphQL. */
  readonly restHandler: PathHandler;
  beginUploads(request: IncomingMessage, principal: Principal): UploadSession;
  readonly maximumSockets: number;
  readonly maximumUploadBytes: number;
  readonly budget: ByteBudget;
  readonly costs: ClientBudget;
  readonly pace: Pace | undefined;
  /** Whether the replica serves requests. */
  isReady(): boolean;
}

const graphqlPath = '/graphql';

export class HttpHandler {
  readonly #options: HttpHandlerOptions;
  readonly #policy: AccessPolicy;
  readonly #graphql: GraphQLHandler;
  readonly #graphiql: (request: IncomingMessage, response: ServerResponse) => Promise<void>;
  readonly #webSockets: WebSockets;
  readonly #leastRate: LeastRate;
  readonly #slowdown: Slowdown;
  readonly #loggedRefusals = new Set<string>();
  #isClosing = false;

  constructor(options: HttpHandlerOptions) {
    const { policy, schema, metrics, logger } = options;
    this.#options = options;
    this.#policy = policy;
    this.#slowdown = new Slowdown(options.costs);
    this.#leastRate = new LeastRate(options.elapsed, tooSlow, options.pace);
    const socketBuffers = new SocketBuffers({ maximumBytes: bufferedBytesAllowed(), logger });
    this.#graphql = graphqlHandler({ ...options, socketBuffers });
    this.#graphiql = graphiqlHandler(schema, options.definitions);
    const { sockets, limited } = metrics;
    this.#webSockets = new WebSockets({ ...options, socketBuffers, sockets, limited: () => limited('sockets') });
  }

  /** Refuses new requests, lets running ones finish, and then cuts them off; within limits of time. */
  async close(): Promise<void> {
    const { settleMilliseconds, goodbyeMilliseconds } = limits;
    const begun = this.#options.elapsed();
    this.#isClosing = true;
    await this.#webSockets.close();
    this.#graphql.cutStreams();
    const rest = settleMilliseconds - (this.#options.elapsed() - begun);
    await this.#leastRate.close(Math.max(rest, goodbyeMilliseconds));
  }

  /** Answers a request. Never throws. */
  answer(request: IncomingMessage, response: ServerResponse): void {
    const { elapsed, metrics, logger } = this.#options;
    const begun = elapsed();
    const isResolved = resolveTarget(request);
    const pathname = graphqlPathOr(pathOf(request));
    // `on` is cheaper than `once`, and the event comes only once.
    const exchange = this.#leastRate.begin(request, response);
    response.on('close', () => {
      this.#leastRate.end(exchange);
      metrics.requested(routeOf(pathname), response.statusCode, elapsed() - begun);
    });
    // A response may be written to after its client has disconnected.
    response.on('error', destroy);
    if (!isResolved) {
      answerError(response, 'BAD_REQUEST', "the request's target must be a path or an http URL");
      return;
    }
    this.#route(pathname, request, response).catch((err: unknown) => {
      logger.error({ err, pathname }, 'a request failed unexpectedly');
      if (response.headersSent) response.destroy();
      else answerError(response, 'INTERNAL_SERVER_ERROR', hiddenMessage);
    });
  }

  /** Sends the common case, a GraphQL POST, straight to its handler, which writes all headers at once. */
  #route(pathname: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const isOperation = pathname === graphqlPath && request.method === 'POST' && !this.#isClosing;
    if (!isOperation || refusal(request, this.#policy) !== undefined)
      return this.#answerOther(pathname, request, response);
    const headers = accessHeaders(request, this.#policy);
    return this.#identified(request, response, headers, (sender) => {
      return this.#graphql.answer(request, response, headers, sender);
    });
  }

  /** Continues with the sender of the request; refuses a token that is not valid, and a client whose budget is used up. */
  #identified(
    request: IncomingMessage,
    response: ServerResponse,
    headers: HeaderList,
    proceed: (sender: Sender) => Promise<void>,
  ): Promise<void> {
    const { identity, costs, logger } = this.#options;
    const refuse = async (error: unknown) => {
      if (error instanceof UnauthenticatedError) this.#audited(request, error.code);
      setHeaders(response, headers);
      answerThrown(response, error, logger);
    };
    const begin = (sender: Sender) => {
      try {
        // Before its body is read and parsed.
        costs.spend(sender.client, 0);
      } catch (error) {
        this.#options.audit?.refused(sender, 'RATE_LIMITED');
        return refuse(error);
      }
      return proceed(sender);
    };
    const admit = (principal: Principal) => {
      const sender = senderOf(principal, clientAddress(request, this.#policy));
      return this.#slowdown.before(sender.client)?.then(() => begin(sender)) ?? begin(sender);
    };
    const principal = identity.identify(authorizationOf(request));
    return principal instanceof Promise ? principal.then(admit, refuse) : admit(principal);
  }

  async #answerOther(pathname: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { replica } = this.#options;
    setHeaders(response, pageHeaders);
    if (pathname === '/health/live') return answerJson(response, 200, { live: true });
    if (pathname === '/health/ready') {
      const ready = this.#options.isReady() && !this.#isClosing;
      return answerJson(response, ready ? 200 : 503, healthOf(replica.status, ready, this.#isClosing));
    }
    const refused = refusal(request, this.#policy);
    if (refused !== undefined) return this.#refuse(request, response, refused);
    if (this.#isClosing) return this.#turnAway(response);
    if (request.method === 'OPTIONS' && pathname.startsWith(resumablePath))
      setHeaders(response, [...protocolHeaders, 'Tus-Max-Size', String(this.#options.maximumUploadBytes)]);
    if (answerCors(request, response, this.#policy)) return;
    if (pathname === graphqlPath) {
      if (asksForPage(request)) return this.#showPage(request, response);
      if (request.method === 'PUT') return refuseReservation(response);
      const crossSite = crossSiteRefusal(request, this.#policy);
      if (crossSite !== undefined) return this.#refuse(request, response, crossSite);
    }
    // The headers are set already.
    return this.#identified(request, response, [], (sender) => {
      return this.#answerTo(sender, pathname, request, response);
    });
  }

  /** Serves GraphiQL. If only the admin may open it, browsers ask their user for the password. */
  async #showPage(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { isSchemaPublic, identity } = this.#options;
    if (isSchemaPublic) return this.#graphiql(request, response);
    const authorization = authorizationOf(request);
    const { isAdmin } = await Promise.resolve(identity.identify(authorization)).catch((error: unknown) => {
      if (error instanceof UnauthenticatedError) this.#audited(request, error.code);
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

  async #answerTo(sender: Sender, pathname: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { metrics, attachmentsHandler, restHandler, identity } = this.#options;
    const { principal } = sender;
    if (pathname === graphqlPath) return this.#graphql.answer(request, response, [], sender);
    if (await attachmentsHandler(request, response, principal)) return;
    if (await restHandler(request, response, sender, this.#graphql)) return;
    if (pathname === '/metrics') {
      if (!identity.isOpen && !principal.isAdmin) {
        const refusal = new UnauthenticatedError(
          'metrics are for the admin: send `Authorization: Bearer` and ADMIN_SECRET',
        );
        this.#options.audit?.refused(sender, refusal.code);
        return answerThrown(response, refusal, this.#options.logger);
      }
      response.writeHead(200, { 'Content-Type': metrics.contentType }).end(await metrics.read());
    } else if (pathname === '/') {
      response.writeHead(302, { Location: `.${graphqlPath}` }).end();
    } else {
      const places = `${graphqlPath}, /attachments, /api/v1/openapi.json, /health/live, /health/ready and /metrics`;
      answerError(response, 'NOT_FOUND', `nothing is at this path: see ${places}`);
    }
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
    if (this.#loggedRefusals.has(subject) || this.#loggedRefusals.size >= limits.loggedRefusals) return;
    this.#loggedRefusals.add(subject);
    this.#options.logger.warn({ refused: subject, client: clientAddress(request, this.#policy) }, problem);
  }

  #audited(request: IncomingMessage, code: string): void {
    this.#options.audit?.refused({ principal: anonymous, address: clientAddress(request, this.#policy) }, code);
  }

  /** Answers a request that offers another protocol: opens a WebSocket, or refuses it. */
  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    if (!offersWebSocket(request)) {
      declineOffer(request, socket, head);
      return;
    }
    const isResolved = resolveTarget(request);
    const pathname = graphqlPathOr(pathOf(request));
    const refused = refusal(request, this.#policy, true);
    if (!isResolved) refuseUpgrade(socket, 400, "the request's target must be a path or an http URL");
    else if (refused !== undefined) {
      this.#logRefusal(request, refused);
      refuseUpgrade(socket, 403, refused.problem);
    } else if (pathname !== graphqlPath) refuseUpgrade(socket, 404, `WebSockets are at ${graphqlPath}`);
    else {
      const client = { address: clientAddress(request, this.#policy), authorization: authorizationOf(request) };
      this.#webSockets.upgrade(request, socket, head, client);
    }
  }
}

const bufferedBytesAllowed = () =>
  Math.min(limits.socketsBufferedBytes, getHeapStatistics().heap_size_limit * limits.socketsBufferedHeapShare);

/** Strips the trailing slash from GraphQL's path. */
const graphqlPathOr = (pathname: string): string => (pathname === `${graphqlPath}/` ? graphqlPath : pathname);

const routes: ReadonlySet<string> = new Set(['/', graphqlPath, '/health/live', '/health/ready', '/metrics']);

/** The route's label in metrics: one of a fixed few, whatever the path. */
function routeOf(pathname: string): string {
  if (pathname.startsWith('/attachments')) return '/attachments';
  if (pathname.startsWith('/api/')) return '/api';
  return routes.has(pathname) ? pathname : 'other';
}

/**
 * Clients of GraphQL over server-sent events use PUT to reserve a stream in single connection mode. They show their
 * user only the reason phrase of a refusal.
 */
function refuseReservation(response: ServerResponse): void {
  const problem =
    'Method Not Allowed: this server has no single connection mode; leave out singleConnection, or use graphql-ws';
  response.statusMessage = problem;
  response.setHeader('Allow', 'GET, POST');
  answerError(response, 'METHOD_NOT_ALLOWED', problem);
}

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
