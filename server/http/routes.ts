/** The table of routes: routing, the checks of a request, the labels of metrics and lists of paths follow from it. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { answerError, answerJson } from '../../common/http/answers.ts';
import type { MaybePromise } from '../../replica/environment/turns.ts';
import type { AttachmentsHandler } from '../../uploads/http/handler.ts';
import { protocolHeaders } from '../../uploads/http/tus-dialects.ts';
import { attachmentsPath, resumablePath } from '../../uploads/records/attachments.ts';
import { consolePath } from '../console/console.ts';
import { asksForPage } from '../graphiql/graphiql.ts';
import { linkedAttachmentsPath } from '../sites/attachment-paths.ts';
import { linkPath } from '../sites/hub-settings.ts';
import type { SpokeSockets } from '../sites/spoke-sockets.ts';
import type { Metrics } from '../telemetry/metrics.ts';
import type { Sender } from '../traffic/clients.ts';
import type { SocketBuffers } from '../traffic/socket-buffers.ts';
import type { WebSockets } from '../websocket/websocket.ts';
import type { GraphQLHandler } from './graphql-http.ts';
import type { HeaderList } from './origin-policy.ts';

interface Row {
  /** A path that ends with `*` stands for all that begin like it. */
  readonly paths: readonly string[];
  /** Undefined for all methods. */
  readonly methods?: readonly string[];
  /** A further condition on the request. */
  readonly when?: (request: IncomingMessage) => boolean;
  /** The route's name in metrics: one of a fixed few, whatever the path. */
  readonly label: string;
  /** The path that the answer to an unknown path suggests. */
  readonly listedAs?: string;
  /** Added to the answer to OPTIONS, which the router gives. */
  readonly optionsHeaders?: HeaderList;
  /** Takes the upgrades to WebSockets at these paths. */
  readonly webSockets?: Pick<WebSockets, 'upgrade'>;
}

export interface OpenRoute extends Row {
  /**
   * A probe is answered under any host name, and during the shutdown. The app's own routes and page are open to all
   * origins, as on any web server: providers of sign-in post to them from their own pages.
   */
  readonly identity: 'probe' | 'none' | 'app';
  answer(request: IncomingMessage, response: ServerResponse): MaybePromise<void>;
}

interface IdentifiedRow extends Row {
  /** Whether other sites may not even cause a GET, by a link or an image. */
  readonly refusesCrossSite?: true;
  /** Whether the handler is given the headers to write at once, which is faster. Its answers must not be pages. */
  readonly writesHeaders?: true;
  /** @param headers of the response that are not set yet */
  answer(request: IncomingMessage, response: ServerResponse, sender: Sender, headers: HeaderList): MaybePromise<void>;
}

/** Its client needs budget left, and a valid token or none. On an open server, everybody counts as the admin. */
export type IdentifiedRoute = IdentifiedRow &
  ({ readonly identity: 'client' } | { readonly identity: 'admin'; readonly refusal: string });

export type Route = OpenRoute | IdentifiedRoute;

export type RestHandler = (
  request: IncomingMessage,
  response: ServerResponse,
  sender: Sender,
  graphql: GraphQLHandler,
) => Promise<void>;

/** Serves the events of sinks. */
export interface FeedHandler {
  answer(request: IncomingMessage, response: ServerResponse, sender: Sender, buffers: SocketBuffers): Promise<void>;
  cutStreams(): void;
}

export interface Handlers {
  readonly graphql: GraphQLHandler;
  readonly graphiql: OpenRoute['answer'];
  readonly console: OpenRoute['answer'];
  readonly webSockets: WebSockets;
  readonly spokeSockets: SpokeSockets;
  readonly spokeFiles: OpenRoute['answer'];
  readonly attachmentsHandler: AttachmentsHandler;
  /** The API without GraphQL. */
  readonly restHandler: RestHandler;
  readonly feed: FeedHandler;
  /** The commands of operators. */
  readonly sinksHandler: OpenRoute['answer'];
  readonly schedulesHandler: OpenRoute['answer'];
  /** Only under `tideline dev`. */
  readonly proposalsHandler?: OpenRoute['answer'] | undefined;
  readonly devSignInHandler?: OpenRoute['answer'] | undefined;
  readonly backups: { answer(request: IncomingMessage, response: ServerResponse, sender: Sender): Promise<void> };
  readonly passRoutes: readonly Route[];
  readonly siteProbeRoute: Route;
  /** Those of tideline.config.ts. */
  readonly appRoutes: readonly Route[];
  /** Undefined without PUBLIC_DIR. */
  readonly pageHandler: OpenRoute['answer'] | undefined;
  readonly socketBuffers: SocketBuffers;
  readonly metrics: Metrics;
  readonly maximumUploadBytes: number;
  health(): { readonly ready: boolean };
}

export const openApiPath = '/api/v1/openapi.json';

/** The paths that Tideline answers itself. An app's route below one would be shadowed, so the start refuses it. */
export const ownPrefixes: readonly string[] = [
  '/graphql',
  attachmentsPath,
  '/api/v1',
  '/events',
  '/sinks',
  '/schedules',
  '/dev/collections',
  linkPath,
  '/backup',
  consolePath,
  '/health/live',
  '/health/ready',
  '/metrics',
];

/** A request takes the first route that matches it. */
export function routesOf(handlers: Handlers): readonly Route[] {
  const { graphql, graphiql, webSockets, attachmentsHandler, restHandler, metrics, maximumUploadBytes } = handlers;
  const atGraphql = { paths: ['/graphql', '/graphql/'], label: '/graphql' };
  const attachments: Pick<IdentifiedRow, 'label' | 'answer'> = {
    label: attachmentsPath,
    answer: (request, response, { principal }) => attachmentsHandler(request, response, principal),
  };
  const rest: IdentifiedRoute = {
    paths: ['/api/v1', '/api/v1/*'],
    label: '/api',
    identity: 'client',
    answer: (request, response, sender) => restHandler(request, response, sender, graphql),
  };
  const page = handlers.pageHandler && pageRoute(handlers.pageHandler);
  return [
    { ...atGraphql, methods: ['POST'], identity: 'client', writesHeaders: true, answer: graphql.answer },
    handlers.siteProbeRoute,
    { ...atGraphql, methods: ['GET', 'HEAD'], when: asksForPage, identity: 'none', answer: graphiql },
    { ...atGraphql, methods: ['PUT'], identity: 'none', answer: refuseReservation },
    { ...atGraphql, when: hasOtherMethod, identity: 'none', answer: refuseMethod },
    {
      ...atGraphql,
      listedAs: '/graphql',
      identity: 'client',
      refusesCrossSite: true,
      answer: graphql.answer,
      webSockets,
    },
    {
      ...attachments,
      paths: [`${resumablePath}*`],
      identity: 'client',
      optionsHeaders: [...protocolHeaders, 'Tus-Max-Size', String(maximumUploadBytes)],
    },
    { ...attachments, paths: [attachmentsPath, `${attachmentsPath}/*`], listedAs: attachmentsPath, identity: 'client' },
    ...handlers.passRoutes,
    { ...rest, listedAs: openApiPath },
    // Only programs call these paths, and many apps have a page such as /events/42.
    ...(page
      ? [{ ...page, paths: ['/events/*', '/sinks', '/sinks/*', '/schedules/*', linkPath], when: asksForPage }]
      : []),
    {
      paths: ['/events/*'],
      methods: ['GET'],
      label: '/events',
      identity: 'client',
      refusesCrossSite: true,
      answer: (request, response, sender) => handlers.feed.answer(request, response, sender, handlers.socketBuffers),
    },
    {
      paths: ['/sinks', '/sinks/*'],
      label: '/sinks',
      identity: 'admin',
      refusal: 'sinks are steered by the admin: send `Authorization: Bearer` and ADMIN_SECRET',
      answer: handlers.sinksHandler,
    },
    {
      paths: ['/schedules/*'],
      label: '/schedules',
      identity: 'admin',
      refusal: 'schedules are run by the admin: send `Authorization: Bearer` and ADMIN_SECRET',
      answer: handlers.schedulesHandler,
    },
    ...(handlers.proposalsHandler ? [proposalsRoute(handlers.proposalsHandler)] : []),
    ...(handlers.devSignInHandler ? [devSignInRoute(handlers.devSignInHandler)] : []),
    {
      paths: [linkPath],
      label: linkPath,
      identity: 'none',
      answer: (_, response) => answerError(response, 'BAD_REQUEST', 'spokes link here, by a WebSocket'),
      webSockets: handlers.spokeSockets,
    },
    {
      paths: [linkedAttachmentsPath, `${linkedAttachmentsPath}/*`],
      methods: ['GET', 'POST', 'PATCH'],
      label: linkedAttachmentsPath,
      identity: 'none',
      answer: handlers.spokeFiles,
    },
    {
      paths: ['/backup'],
      methods: ['POST'],
      label: '/backup',
      identity: 'admin',
      refusal: 'backups are for the admin: send `Authorization: Bearer` and ADMIN_SECRET',
      refusesCrossSite: true,
      answer: (request, response, sender) => handlers.backups.answer(request, response, sender),
    },
    {
      ...at(consolePath),
      paths: [consolePath, `${consolePath}/*`],
      methods: ['GET', 'HEAD'],
      identity: 'none',
      answer: handlers.console,
    },
    { ...at('/health/live'), identity: 'probe', answer: (_, response) => answerJson(response, 200, { live: true }) },
    {
      ...at('/health/ready'),
      identity: 'probe',
      answer(_, response) {
        const health = handlers.health();
        answerJson(response, health.ready ? 200 : 503, health);
      },
    },
    {
      ...at('/metrics'),
      identity: 'admin',
      refusal: 'metrics are for the admin: send `Authorization: Bearer` and ADMIN_SECRET',
      async answer(_, response) {
        response.writeHead(200, { 'Content-Type': metrics.contentType }).end(await metrics.read());
      },
    },
    ...handlers.appRoutes,
    // The JSON API explains its paths to whoever has left out the version.
    { ...rest, paths: ['/api/*'] },
    ...(page ? [page] : []),
    {
      paths: ['/'],
      label: '/',
      identity: 'client',
      answer: (_, response) => void response.writeHead(302, { Location: './graphql' }).end(),
    },
  ];
}

const at = (path: string) => ({ paths: [path], label: path, listedAs: path });

const pageRoute = (answer: OpenRoute['answer']): Route => ({
  paths: ['/*'],
  methods: ['GET', 'HEAD'],
  label: 'page',
  identity: 'app',
  answer,
});

const proposalsRoute = (answer: OpenRoute['answer']): Route => ({
  paths: ['/dev/collections'],
  methods: ['POST'],
  label: '/dev/collections',
  identity: 'admin',
  refusal: 'definitions are saved by the admin: send `Authorization: Bearer` and ADMIN_SECRET',
  answer,
});

const devSignInRoute = (answer: OpenRoute['answer']): Route => ({
  paths: ['/dev/sign-in'],
  methods: ['POST'],
  label: '/dev/sign-in',
  identity: 'none',
  answer,
});

/** The route of the requests that match no other. */
export function notFound(routes: readonly Route[]): Route {
  const listed = routes.flatMap(({ listedAs }) => listedAs ?? []);
  const problem = `nothing is at this path: see ${listed.slice(0, -1).join(', ')} and ${listed.at(-1)}`;
  return {
    paths: [],
    label: 'other',
    identity: 'client',
    answer: (_, response) => answerError(response, 'NOT_FOUND', problem),
  };
}

export function hasPath({ paths }: Route, path: string): boolean {
  for (const own of paths) if (own.endsWith('*') ? path.startsWith(own.slice(0, -1)) : own === path) return true;
  return false;
}

export const matches = (route: Route, path: string, request: IncomingMessage): boolean =>
  hasPath(route, path) && (route.methods?.includes(request.method ?? '') ?? true) && (route.when?.(request) ?? true);

/** Yoga would read the body of a QUERY request without our limits, and the Fetch API cannot express TRACE. */
const hasOtherMethod = ({ method = '' }: IncomingMessage): boolean => !['GET', 'POST', 'OPTIONS'].includes(method);

function refuseMethod(_: IncomingMessage, response: ServerResponse): void {
  response.setHeader('Allow', 'GET, POST');
  answerError(response, 'METHOD_NOT_ALLOWED', 'GraphQL only supports GET and POST requests.');
}

/**
 * Clients of GraphQL over server-sent events use PUT to reserve a stream in single connection mode. They show their
 * user only the reason phrase of a refusal.
 */
function refuseReservation(_: IncomingMessage, response: ServerResponse): void {
  const problem =
    'Method Not Allowed: this server has no single connection mode; leave out singleConnection, or use graphql-ws';
  response.statusMessage = problem;
  response.setHeader('Allow', 'GET, POST');
  answerError(response, 'METHOD_NOT_ALLOWED', problem);
}
