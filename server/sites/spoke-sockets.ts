/** S22. The hub's end of the links: takes the WebSockets of spokes, and hands them to the replica. */
import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { LRUCache } from 'lru-cache';
import { type WebSocket, WebSocketServer } from 'ws';
import { anonymous } from '../../access/principal.ts';
import { ForbiddenError, hiddenMessage, TidelineError, UnauthenticatedError } from '../../common/errors.ts';
import { siteLimits } from '../../common/limits/linked-sites.ts';
import { shutdownLimits } from '../../common/limits/shutdown.ts';
import type { Replica } from '../../replica/replica.ts';
import type { SiteConnection } from '../../replica/sites.ts';
import type { SpokeToken } from '../identity/spoke-tokens.ts';
import { shortened } from '../jobs/problems.ts';
import type { AuditLog } from '../operation/audit-log.ts';
import type { Dismissals } from '../traffic/dismissals.ts';
import { withinTime } from '../traffic/within-time.ts';
import type { Upgraded } from '../websocket/session-options.ts';
import { refuseUpgrade } from '../websocket/websocket.ts';
import type { Admission, AdmittedSpoke } from './admission.ts';
import { erasesHeader, newSiteHeader, siteHeader } from './hub-settings.ts';
import { LinkLog, type LinkLogOptions } from './link-log.ts';
import type { LinkObserver } from './link-observer.ts';
import { compression, LinkSocket } from './link-socket.ts';

export interface SpokeSocketsOptions extends LinkLogOptions {
  readonly admission: Admission;
  readonly replica: Pick<Replica, 'spokes' | 'status'>;
  readonly dismissals: Dismissals;
  readonly observer: LinkObserver;
  readonly audit: AuditLog | undefined;
}

interface Caller {
  readonly spoke: AdmittedSpoke;
  /** The id of its log. */
  readonly site: string;
  /** Whether it has not taken its name yet. */
  readonly isNew: boolean;
  readonly address: string | undefined;
}

/** What a replica remembers of a spoke between its connections. */
interface Known {
  readonly log: LinkLog;
  minute: number;
  attempts: number;
}

interface Refusal {
  readonly status: number;
  readonly code: string;
  readonly problem: string;
}

const namesake = (name: string) => `another site is linked as ${name}: make a token with another --sub for each site`;

/** Such a spoke gets no tombstones, so the hub could not tell its late write to an erased document from a new one. */
const outdatedSpoke: Refusal = {
  status: 426,
  code: 'UPGRADE_REQUIRED',
  problem: `the spoke is of a release that cannot erase documents, or a proxy drops its header ${erasesHeader}: upgrade the spoke. It keeps its writes until then`,
};

export class SpokeSockets {
  readonly #server = new WebSocketServer({
    noServer: true,
    clientTracking: false,
    maxPayload: siteLimits.pushMessageBytes,
    perMessageDeflate: compression,
    autoPong: false,
  });
  readonly #options: SpokeSocketsOptions;
  readonly #open = new Map<LinkSocket<SiteConnection>, Caller>();
  readonly #known: LRUCache<string, Known>;
  /** For callers whose name cannot be believed. */
  readonly #strangers: LinkLog;
  #declines = false;

  constructor(options: SpokeSocketsOptions) {
    this.#options = options;
    this.#known = new LRUCache({ max: options.limits.spokes });
    this.#strangers = new LinkLog(options);
  }

  /** Leaves new links to the other replicas. */
  decline(): void {
    this.#declines = true;
  }

  /** Never throws. */
  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer, client: Upgraded): void {
    // Node has left the socket to us, and the spoke may reset it while its token is verified.
    socket.on('error', () => socket.destroy());
    void this.#upgrade(request, socket, head, client);
  }

  /** Closes all links, so that their spokes connect to another replica. */
  async close(): Promise<void> {
    this.decline();
    const links = [...this.#open.keys()];
    for (const link of links) link.connection.end();
    await withinTime(Promise.all(links.map(({ ended }) => ended)), shutdownLimits.goodbyeMilliseconds);
    for (const link of links) link.terminate();
  }

  async #upgrade(request: IncomingMessage, socket: Duplex, head: Buffer, { address, authorization }: Upgraded) {
    const { admission, audit, observer } = this.#options;
    let token: SpokeToken | undefined;
    let refusal: Refusal | undefined;
    try {
      token = await admission.verify(authorization);
      // As for the WebSockets of clients: without an answer, nginx tries its next server.
      if (this.#declines) return void socket.destroy();
      const [site, isNew] = [String(request.headers[siteHeader]), newSiteHeader in request.headers];
      const caller = { spoke: admission.scoped(token), site, isNew, address };
      refusal = erasesHeader in request.headers ? this.#lacksRoom(caller) : outdatedSpoke;
      if (refusal === undefined) {
        const enrolled = { ...caller, spoke: await admission.enrolled(caller.spoke) };
        if (this.#declines) return void socket.destroy();
        return this.#server.handleUpgrade(request, socket, head, (opened) => this.#opened(opened, socket, enrolled));
      }
    } catch (error) {
      refusal = this.#refusalFor(error);
    }
    const { status, code, problem } = refusal;
    const name = token?.name;
    // A spoke that was revoked and forgotten may go on trying.
    if (token && status < 500) observer.failed(token, problem, status !== 401);
    const log = name === undefined ? this.#strangers : this.#knownAs(name).log;
    log.say('warn', { spoke: name, address }, `the link of a spoke was refused: ${problem}`);
    if (status < 500) audit?.refused({ principal: { ...anonymous, subject: name }, address }, code);
    refuseUpgrade(socket, status, problem);
  }

  #refusalFor(error: unknown): Refusal {
    if (error instanceof TidelineError) {
      const status = error instanceof UnauthenticatedError ? 401 : error instanceof ForbiddenError ? 403 : 503;
      return { status, code: error.code, problem: error.message };
    }
    this.#options.logger.error({ err: error }, 'the link of a spoke failed unexpectedly');
    return { status: 500, code: 'INTERNAL_SERVER_ERROR', problem: hiddenMessage };
  }

  #lacksRoom(caller: Caller): Refusal | undefined {
    const { name } = caller.spoke;
    const { replica, limits, timers } = this.#options;
    const unavailable = (problem: string) => ({ status: 503, code: 'STORE_UNAVAILABLE', problem });
    if (!replica.status.connected) return unavailable('the replica of the hub is cut off from its site');
    if (this.#open.size >= limits.spokes)
      return unavailable(`the replica of the hub has ${limits.spokes} spokes already: add a replica`);
    // A site that has the name already cannot change it, and may have writes to send.
    if (caller.isNew && this.#hasNamesake(caller)) return { status: 409, code: 'FORBIDDEN', problem: namesake(name) };
    const known = this.#knownAs(name);
    const minute = Math.floor(timers.now() / 60_000);
    known.attempts = known.minute === minute ? known.attempts + 1 : 1;
    known.minute = minute;
    if (known.attempts <= limits.connectionsPerMinute) return undefined;
    const problem = `${name} has connected more than ${limits.connectionsPerMinute} times in a minute`;
    return { status: 429, code: 'RATE_LIMITED', problem };
  }

  #hasNamesake({ spoke, site }: Caller): boolean {
    return [...this.#open.values()].some((other) => other.spoke.name === spoke.name && other.site !== site);
  }

  #knownAs(name: string): Known {
    const known = this.#known.get(name) ?? { log: new LinkLog(this.#options), minute: 0, attempts: 0 };
    this.#known.set(name, known);
    return known;
  }

  /** The replica has ended these. A spoke that does not close them could keep most of a large message in each. */
  #dropOldest(name: string): void {
    const own = [...this.#open.keys()].filter((link) => this.#open.get(link)?.spoke.name === name);
    for (const link of own.slice(0, -siteLimits.connections - 1)) {
      link.terminate();
      this.#open.delete(link);
    }
  }

  #opened(socket: WebSocket, stream: Duplex, caller: Caller): void {
    const { admission, replica, dismissals, limits, timers } = this.#options;
    const { spoke, address } = caller;
    const link = new LinkSocket(socket, stream, { other: 'spoke', limits, timers }, (own) =>
      replica.spokes.accept(spoke, own),
    );
    this.#dropOldest(spoke.name);
    const { log } = this.#knownAs(spoke.name);
    const fields = { spoke: spoke.name, address };
    const working = log.works(fields, 'a spoke is connected');
    // By then, a link that the same site has left half dead is gone.
    const look = timers.after((limits.silentPings + 2) * limits.pingMilliseconds, () => {
      if (this.#hasNamesake(caller)) log.say('warn', fields, namesake(spoke.name));
    });
    const held = admission.hold(spoke, ({ message }) => link.connection.end(message));
    const dismissible = { dismiss: async () => link.connection.end() };
    dismissals.add(dismissible);
    this.#open.set(link, caller);
    this.#options.observer.opened(spoke, link.ended);
    void link.ended.then(({ problem }) => {
      this.#open.delete(link);
      dismissals.delete(dismissible);
      for (const part of [held, working, look]) part[Symbol.dispose]();
      if (problem === undefined) log.say('info', fields, 'the link of a spoke was closed');
      else log.say('warn', fields, `the link of a spoke has ended: ${shortened(problem)}`);
    });
  }
}
