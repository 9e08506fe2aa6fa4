/**
 * The client's end of a tunnel: one loop of requests reads, and another writes. A read ends with its first messages
 * (long polling), which passes any proxy. Once a response has proved that nothing buffers it, reads stay open as
 * streams.
 */
import { CloseCode, type Message, MessageType } from 'graphql-ws/client';
import { pieceLimits } from '../../../common/limits/pieces.ts';
import { tunnelLimits } from '../../../common/limits/tunnels.ts';
import { beginningOf } from '../../../common/message-pieces.ts';
import { brokenOff, type Closure, type TunnelRead, type TunnelRequest } from '../../../common/tunnel-format.ts';
import { parsed } from '../http.ts';
import { pause } from '../pause.ts';
import { RequestError } from '../request-error.ts';
import { sleep } from '../retry-after.ts';
import { anySignal, timeoutSignal } from '../signals.ts';
import { askTunnel, postToTunnel, type TunnelRoute } from './tunnel-request.ts';
import { seekWaitingPlace } from './waiting-place.ts';
import { type Ending, Wire } from './wire.ts';

const leastPatienceMilliseconds = 10_000;

/** How long failing requests are repeated, unless a slow message is at stake. A new tunnel may find another replica. */
const retryMilliseconds = 3_000;

/** A read that was full within this time doubles the size of the next. */
const quickReadMilliseconds = 4_000;

/** The polling of a tab that may not keep a request waiting, because other tabs use the browser's connections. */
const shortPoll = { waitMilliseconds: 250, restMilliseconds: 2_000 };

export class TunnelWire extends Wire {
  readonly #route: TunnelRoute;
  readonly #closed = new AbortController();
  /** Ends the requests that are under way, which are then repeated. */
  #doubted = new AbortController();
  /** Ends the rest between two short polls. */
  #woken = new AbortController();
  #id: string | undefined;
  #unsent = '';
  #sentCharacters = 0;
  #isWriting = false;
  #received = 0;
  #receivedCharacters = 0;
  #readCharacters: number = pieceLimits.pieceCharacters;
  #streams = false;
  #askedAt = 0;
  #stall: ReturnType<typeof setTimeout> | undefined;
  #patienceMilliseconds = leastPatienceMilliseconds;

  constructor(route: TunnelRoute, greeting: Message) {
    super();
    this.#route = route;
    this.send(greeting);
    // Others would see this page in its rooms until the server misses it.
    globalThis.addEventListener?.('pagehide', this.#leave);
    this.#run().catch(this.#fail);
  }

  send(message: Message): void {
    this.#unsent += `${JSON.stringify(message)}\n`;
    this.#write().catch(this.#fail);
  }

  check(): void {
    if (this.isInMessage) return;
    this.#doubted.abort();
    this.#doubted = new AbortController();
  }

  protected release(): void {
    globalThis.removeEventListener?.('pagehide', this.#leave);
    clearTimeout(this.#stall);
    this.#closed.abort();
    void this.#sayGoodbye();
  }

  readonly #leave = (): void => this.end(brokenOff);

  readonly #fail = (error: unknown): void => this.end(endingOf(error));

  async #run(): Promise<void> {
    const { signal } = this.#closed;
    await this.#open();
    const hasPlace = seekWaitingPlace(signal);
    this.#write().catch(this.#fail);
    while (!signal.aborted) {
      const mayWait = hasPlace();
      const before = this.#received;
      this.#woken = new AbortController();
      const { waitMilliseconds } = mayWait ? tunnelLimits : shortPoll;
      await this.#repeat((attempt) => this.#read(waitMilliseconds, attempt));
      if (!hasPlace() && this.#received === before)
        await sleep(performance.now() + shortPoll.restMilliseconds, signal, this.#woken.signal);
    }
  }

  async #open(): Promise<void> {
    const begun = performance.now();
    // The rest of a long greeting must follow before the server can answer.
    const isWhole = this.#unsent.length <= tunnelLimits.writeCharacters;
    this.#isWriting = true;
    await this.#writeSome(0, isWhole ? this.#nextRead(tunnelLimits.waitMilliseconds) : undefined);
    this.#isWriting = false;
    this.#patienceMilliseconds += 2 * (performance.now() - begun);
  }

  /** After a failure, a read asks for little and for an answer at once, which any line and proxy can give. */
  async #read(waitMilliseconds: number, attempt: number): Promise<void> {
    if (attempt > 0) {
      this.#streams = false;
      this.#readCharacters = pieceLimits.pieceCharacters;
    }
    const begun = performance.now();
    const fullAt = this.#receivedCharacters + this.#readCharacters;
    await this.#ask({ read: this.#nextRead(attempt > 0 ? 0 : waitMilliseconds) }, attempt);
    if (this.#receivedCharacters >= fullAt && performance.now() - begun < quickReadMilliseconds)
      this.#readCharacters = Math.min(2 * this.#readCharacters, tunnelLimits.readCharacters);
  }

  #nextRead(waitMilliseconds: number): TunnelRead {
    return { received: this.#received, characters: this.#readCharacters, waitMilliseconds, streams: this.#streams };
  }

  async #write(): Promise<void> {
    if (this.#isWriting || this.#id === undefined) return;
    this.#isWriting = true;
    while (this.#unsent !== '' && !this.#closed.signal.aborted) {
      await this.#repeat((attempt) => this.#writeSome(attempt));
      this.#woken.abort();
    }
    this.#isWriting = false;
  }

  async #writeSome(attempt: number, read?: TunnelRead): Promise<void> {
    const text = beginningOf(this.#unsent, tunnelLimits.writeCharacters);
    await this.#ask({ write: { offset: this.#sentCharacters, text }, read }, attempt);
    this.#sentCharacters += text.length;
    this.#unsent = this.#unsent.slice(text.length);
  }

  /** @throws the last failure, once the tunnel counts as lost */
  async #repeat(request: (attempt: number) => Promise<void>): Promise<void> {
    const { signal } = this.#closed;
    let failingSince: number | undefined;
    for (let attempt = 0; !signal.aborted; attempt += 1) {
      try {
        return await request(attempt);
      } catch (error) {
        if (signal.aborted) return;
        failingSince ??= performance.now();
        const allowed = this.hadSlowMessage ? tunnelLimits.abandonedMilliseconds : retryMilliseconds;
        if (isRefusalOfToken(error) || performance.now() - failingSince > allowed) throw error;
        // A single failure may be a proxy's limit on the time of a request.
        this.#stall ??= setTimeout(() => this.listener?.stalled?.(), retryMilliseconds);
        await pause(Math.min(attempt, 3), signal);
      }
    }
  }

  async #ask(request: TunnelRequest, attempt: number): Promise<void> {
    this.#askedAt = performance.now();
    const done = new AbortController();
    const asking = {
      patienceMilliseconds: this.#patienceMilliseconds * (attempt > 1 ? 2 : 1),
      signal: anySignal([this.#closed.signal, this.#doubted.signal, done.signal]),
      take: (name: string, data: string) => this.#take(name, data),
    };
    const asked = askTunnel(this.#route, { ...request, id: this.#id }, asking);
    const isUnbuffered = await asked.finally(() => done.abort());
    this.#streams ||= isUnbuffered;
  }

  #take(name: string, data: string): void {
    clearTimeout(this.#stall);
    this.#stall = undefined;
    if (name === 'open') {
      this.#id ??= data;
      this.listener?.heard?.();
    } else if (name === 'message') {
      this.#received += 1;
      this.#receivedCharacters += data.length;
      this.receive(data);
      // The server cannot see that a response is still on its way, and would take the tunnel for abandoned.
      if (performance.now() - this.#askedAt > tunnelLimits.waitMilliseconds) this.send({ type: MessageType.Pong });
    } else if (name === 'close') {
      this.#id = undefined;
      this.end(parsed<Closure>(data) ?? brokenOff);
    }
  }

  async #sayGoodbye(): Promise<void> {
    const id = this.#id;
    this.#id = undefined;
    if (id === undefined) return;
    try {
      const init = { keepalive: true, signal: timeoutSignal(leastPatienceMilliseconds) };
      const response = await postToTunnel(this.#route, { id, closes: true }, init);
      await response.text();
    } catch {
      // The server ends an abandoned tunnel by itself.
    }
  }
}

const isRefusalOfToken = (error: unknown): boolean => error instanceof RequestError && error.code === 'UNAUTHENTICATED';

function endingOf(error: unknown): Ending {
  if (!(error instanceof RequestError)) return brokenOff;
  if (isRefusalOfToken(error)) return { code: CloseCode.Forbidden, reason: error.message };
  return { ...brokenOff, refusal: error };
}
