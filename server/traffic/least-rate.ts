/**
 * A minimum rate for clients that send requests and read responses: each holds a connection and memory meanwhile. A
 * minimum number of body bytes must arrive in each window, and some bytes of a response must be read within the time
 * that a slow line needs. Time during which the client waits for this process does not count.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { httpLimits } from '../../common/limits/http.ts';
import { takenBytes } from './taken-bytes.ts';
import { withinTime } from './within-time.ts';

/** Intervals in milliseconds; tests shorten them. */
export interface Pace {
  readonly windowMilliseconds: number;
  readonly unreadMilliseconds: number;
}

const usualPace: Pace = {
  windowMilliseconds: httpLimits.bodyWindowMilliseconds,
  unreadMilliseconds: httpLimits.unreadAnswerMilliseconds,
};

/** Checks per window: a slow client is detected at most a quarter of a window late. */
const looksPerWindow = 4;

export class LeastRate {
  readonly #elapsed: () => number;
  readonly #pace: Pace;
  /** A Set would move every request to the old generation of the heap: see replica/sync/outbox/pending.ts. */
  readonly #exchanges: Exchange[] = [];
  readonly #timer: NodeJS.Timeout;
  readonly #tooSlow: (response: ServerResponse) => void;

  /** @param tooSlow answers a request whose body is too slow; a response that is not read is destroyed here */
  constructor(elapsed: () => number, tooSlow: (response: ServerResponse) => void, pace: Pace = usualPace) {
    this.#elapsed = elapsed;
    this.#tooSlow = tooSlow;
    this.#pace = pace;
    this.#timer = setInterval(
      () => this.#look(),
      Math.min(pace.windowMilliseconds, pace.unreadMilliseconds) / looksPerWindow,
    );
    this.#timer.unref();
  }

  /** Called for each new request. @returns the exchange to pass to `end` */
  begin(request: IncomingMessage, response: ServerResponse): Exchange {
    const exchange = new Exchange(request, response, this.#exchanges.length);
    this.#exchanges.push(exchange);
    return exchange;
  }

  /** Idempotent. The last exchange takes its place. */
  end(exchange: Exchange): void {
    if (this.#exchanges[exchange.place] !== exchange) return;
    const last = this.#exchanges.pop();
    if (last === undefined || last === exchange) return;
    last.place = exchange.place;
    this.#exchanges[last.place] = last;
  }

  /** Waits for the running exchanges, and cuts off those that take longer than this. */
  async close(milliseconds: number): Promise<void> {
    const running = this.#exchanges.map(({ response }) => {
      response.shouldKeepAlive = false;
      return new Promise((closed) => response.once('close', closed));
    });
    if (!(await withinTime(Promise.all(running), milliseconds)))
      for (const { response } of [...this.#exchanges]) response.destroy();
    clearInterval(this.#timer);
  }

  #look(): void {
    const now = this.#elapsed();
    for (const exchange of [...this.#exchanges]) {
      const { response } = exchange;
      if (exchange.isUnread(now, this.#pace.unreadMilliseconds)) response.destroy();
      else if (exchange.isLate(now, this.#pace.windowMilliseconds)) {
        this.end(exchange);
        if (response.headersSent) response.destroy();
        else this.#tooSlow(response);
      }
    }
  }
}

/** One request and its response. */
export class Exchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  /** Its index among the running exchanges. */
  place: number;
  /** The last time with progress, and the byte count then; undefined while nothing is awaited. */
  #received: Mark | undefined;
  #taken: Mark | undefined;

  constructor(request: IncomingMessage, response: ServerResponse, place: number) {
    this.place = place;
    this.request = request;
    this.response = response;
  }

  isLate(now: number, windowMilliseconds: number): boolean {
    const { complete, readableLength, socket } = this.request;
    if (complete || readableLength > 0 || this.request.isPaused()) this.#received = undefined;
    else if (this.#received === undefined) this.#received = { at: now, bytes: socket.bytesRead };
    else if (now - this.#received.at >= windowMilliseconds) {
      const least = (windowMilliseconds * httpLimits.slowestBodyBytesPerSecond) / 1_000;
      if (socket.bytesRead - this.#received.bytes < least) return true;
      this.#received = { at: now, bytes: socket.bytesRead };
    }
    return false;
  }

  isUnread(now: number, unreadMilliseconds: number): boolean {
    const socket: Socket | null = this.response.socket;
    if (socket === null || this.response.writableLength === 0) {
      this.#taken = undefined;
      return false;
    }
    const bytes = takenBytes(socket);
    if (this.#taken?.bytes !== bytes) this.#taken = { at: now, bytes };
    return now - this.#taken.at > unreadMilliseconds;
  }
}

interface Mark {
  readonly at: number;
  readonly bytes: number;
}
