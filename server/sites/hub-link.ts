/** The spoke's end of the link: connects to the hub, and again after each failure, while it holds the lease. */
import type { Duplex } from 'node:stream';
import type { WebSocket } from 'ws';
import { shutdownLimits } from '../../common/limits/shutdown.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Bridge, SiteSocket } from '../../replica/sites.ts';
import { shortened } from '../jobs/problems.ts';
import { wait } from '../jobs/waiting.ts';
import { withinTime } from '../traffic/within-time.ts';
import { dial } from './dial.ts';
import type { HubSettings } from './hub-settings.ts';
import { LinkLog, type LinkLogOptions } from './link-log.ts';
import type { LinkObserver } from './link-observer.ts';
import { type LinkEnd, LinkSocket } from './link-socket.ts';

export interface HubLinkOptions extends LinkLogOptions {
  readonly settings: HubSettings;
  readonly replica: Pick<Replica, 'hub' | 'status'>;
  readonly observer: LinkObserver;
  readonly random: (bytes: number) => Uint8Array;
}

export class HubLink {
  readonly settings: HubSettings;
  /** Undefined while this replica has no connection. */
  bridge: Bridge | undefined;
  /** Why the last attempt failed or ended; undefined once the link follows the hub. */
  problem: string | undefined;
  readonly #options: HubLinkOptions;
  readonly #log: LinkLog;
  /** The attempts since the link last worked. */
  #attempts = 0;

  constructor(options: HubLinkOptions) {
    this.settings = options.settings;
    this.#options = options;
    this.#log = new LinkLog(options);
  }

  /** The work of the lease `bridge`. It ends early to let another replica try, whose network may be better. */
  async work(signal: AbortSignal): Promise<void> {
    const { settings: hub, replica, limits, timers } = this.#options;
    while (!signal.aborted) {
      const site = replica.status.version[0]?.log ?? '';
      const options = { hub, site, isNew: replica.hub.status === undefined, limits, signal };
      const end = await dial(options, (socket, stream) => this.#use(socket, stream, signal));
      if (signal.aborted) return;
      this.#failed(end);
      if (!(await wait(timers, this.#delayAfter(end), signal))) return;
      if (this.#attempts % limits.attemptsOfReplica === 0 && replica.status.peers.length > 0) return;
    }
  }

  async #use(socket: WebSocket, stream: Duplex, signal: AbortSignal): Promise<LinkEnd> {
    const { settings, replica, limits, timers } = this.#options;
    const began = timers.now();
    let working: Disposable | undefined;
    // A bridge sends a message after each change of its state.
    const watched = ({ send, close }: SiteSocket): SiteSocket => ({
      close,
      send: (message) => {
        send(message);
        const problem = this.bridge?.problem;
        if (problem !== undefined) this.#log.say('error', { hub: settings.url }, shortened(problem));
        if (this.bridge?.state === 'FOLLOWING') working ??= this.#follows();
      },
    });
    const link = new LinkSocket(socket, stream, { other: 'hub', limits, timers }, (own) =>
      replica.hub.bridge(watched(own), { adopts: settings.adopts }),
    );
    const stop = () => {
      link.connection.end();
      void withinTime(link.ended, shutdownLimits.goodbyeMilliseconds).then(() => link.terminate());
    };
    signal.addEventListener('abort', stop);
    this.bridge = link.connection;
    this.#options.observer.opened(settings, link.ended, link.connection);
    const end = await link.ended;
    if (this.bridge === link.connection) this.bridge = undefined;
    signal.removeEventListener('abort', stop);
    working?.[Symbol.dispose]();
    if (working && (!end.isRefusal || timers.now() - began >= limits.steadyMilliseconds)) this.#attempts = 0;
    return end;
  }

  #follows(): Disposable {
    const { url: hub, name: spoke } = this.settings;
    this.problem = undefined;
    return this.#log.works({ hub, spoke }, 'this spoke is linked to its hub');
  }

  #failed(failure: LinkEnd): void {
    const problem = failure.problem && shortened(failure.problem);
    this.#attempts += 1;
    this.problem = problem;
    if (problem !== undefined) this.#options.observer.failed(this.settings, problem);
    const fields = { hub: this.settings.url };
    if (problem === undefined) this.#log.say('info', fields, 'the link to the hub was closed, and is opened again');
    else this.#log.say(failure.isRefusal ? 'error' : 'warn', fields, `${problem}; this spoke keeps trying`);
  }

  /** Exponential, of which the second half is random: all spokes lose a hub at the same moment. */
  #delayAfter({ isRefusal }: LinkEnd): number {
    const { limits, random } = this.#options;
    const longest = isRefusal ? limits.refusedRetryMilliseconds : limits.longestRetryMilliseconds;
    const [share = 0] = random(1);
    return Math.min(longest, limits.firstRetryMilliseconds * 2 ** (this.#attempts - 1)) * (0.5 + share / 512);
  }
}
