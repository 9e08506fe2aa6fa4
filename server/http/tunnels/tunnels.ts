/** The tunnels of this replica, and the answers to the requests for any tunnel of the site. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { StoreUnavailableError } from '../../../common/errors.ts';
import { answerError, answerThrown } from '../../../common/http/answers.ts';
import { tunnelLimits } from '../../../common/limits/tunnels.ts';
import type { Logger } from '../../../common/logger.ts';
import { tunnelEvent } from '../../../common/tunnel-format.ts';
import type { Random } from '../../../replica/environment/random.ts';
import type { OpenPresenceChannel } from '../../../replica/gossip/presence-channel.ts';
import type { Sender } from '../../traffic/clients.ts';
import type { SocketBuffers } from '../../traffic/socket-buffers.ts';
import type { WebSockets } from '../../websocket/websocket.ts';
import { cookiesByRequest } from '../credentials.ts';
import { authorizationOf, type HeaderList, setHeaders } from '../origin-policy.ts';
import { bodySchema, type Call, type Reply } from './calls.ts';
import { openMemorySocket } from './memory-socket.ts';
import { Relay } from './relay.ts';
import { gone, Tunnel } from './tunnel.ts';

export interface TunnelsOptions {
  readonly webSockets: WebSockets;
  readonly socketBuffers: SocketBuffers;
  /** Undefined if there are no other replicas. */
  readonly openChannel: OpenPresenceChannel | undefined;
  readonly random: Random;
  readonly logger: Logger;
  /** A monotonic clock, in milliseconds. */
  readonly elapsed: () => number;
}

/** They ask proxies not to store, compress or buffer the response. */
const streamHeaders = {
  'Content-Type': 'text/event-stream; charset=utf-8',
  'Cache-Control': 'no-store, no-transform',
  'X-Accel-Buffering': 'no',
};

const noRoom = 'this server takes no further connection now: try again later, or at another replica';
const noReply = 'the replica that has this connection does not answer: connect again';

export class Tunnels {
  readonly #options: TunnelsOptions;
  readonly #tunnelsById = new Map<string, Tunnel>();
  /** The first request makes both, so that a site without tunnels pays nothing. */
  #name: string | undefined;
  #relay: Relay | undefined;
  #isClosed = false;

  constructor(options: TunnelsOptions) {
    this.#options = options;
  }

  /** @param body has the member `tunnel` @param headers of the response; they are not set yet */
  async answer(body: object, response: ServerResponse, sender: Sender, headers: HeaderList): Promise<void> {
    const refuse = (problem: string) =>
      answerThrown(response, new StoreUnavailableError(problem), this.#options.logger);
    setHeaders(response, headers);
    const { data, error } = bodySchema.safeParse(body);
    if (error) {
      const problems = error.issues.map(({ path, message }) => `${path.join('.')}: ${message}`);
      return answerError(response, 'BAD_REQUEST', problems.join('; '));
    }
    if (this.#isClosed) return refuse(noRoom);
    await this.#start();
    const id = data.tunnel.id ?? (await this.#open(response.req, sender));
    if (id === undefined) return refuse(noRoom);
    const call = { ...data.tunnel, id, subject: sender.principal.subject, passed: 0 };
    const first = await this.#call({ ...call, read: call.read && { ...call.read, waitMilliseconds: 0 } });
    if (first === undefined) return refuse(noReply);
    if (!response.destroyed) await this.#respond(call, first, response);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    for (const tunnel of this.#tunnelsById.values()) tunnel.end();
    await this.#relay?.close();
  }

  async #start(): Promise<void> {
    const { openChannel } = this.#options;
    this.#name ??= this.#randomName();
    this.#relay ??= openChannel && new Relay(this.#name, openChannel, (call) => this.#answerHere(call));
    await this.#relay?.ready;
  }

  /** @returns the id of the new tunnel; undefined if the server takes no further socket */
  async #open(request: IncomingMessage, { address, principal }: Sender): Promise<string | undefined> {
    const { webSockets, socketBuffers, elapsed } = this.#options;
    const cookie = cookiesByRequest.get(request);
    const client = { address, authorization: authorizationOf(request), cookie, isTunnel: true };
    const socket = await openMemorySocket(webSockets, request, client);
    if (socket === undefined) return undefined;
    const id = `${this.#name}.${this.#randomName()}`;
    const ended = () => void this.#tunnelsById.delete(id);
    this.#tunnelsById.set(id, new Tunnel({ socket, subject: principal.subject, socketBuffers, elapsed, ended }));
    return id;
  }

  async #respond(call: Call, first: Reply, response: ServerResponse): Promise<void> {
    const unsent = {
      get bufferedBytes() {
        return response.writableLength;
      },
    };
    const buffer = this.#options.socketBuffers.open(unsent, () => response.destroy());
    response.once('close', () => buffer.close());
    response.writeHead(200, streamHeaders).write(tunnelEvent('open', call.id));
    for await (const { messages, closure } of this.#replies(call, first)) {
      if (response.destroyed) return;
      const events = messages.map((message) => tunnelEvent('message', message));
      if (closure) events.push(tunnelEvent('close', JSON.stringify(closure)));
      response.write(events.join(''));
      buffer.written();
    }
    response.end();
  }

  /** Reads step by step, until the response is full or its time is over. */
  async *#replies({ id, subject, read }: Call, first: Reply): AsyncGenerator<Reply> {
    const { elapsed } = this.#options;
    const begun = elapsed();
    let passed = 0;
    let characters = read?.characters ?? 0;
    for (let reply: Reply | undefined = first; reply !== undefined;) {
      yield reply;
      if (read === undefined || reply.closure || reply.isReplaced || this.#isClosed) return;
      passed += reply.messages.length;
      for (const { length } of reply.messages) characters -= length;
      const left = Math.floor(begun + read.waitMilliseconds - elapsed());
      if (left <= 0 || characters <= 0 || (passed > 0 && !read.streams)) return;
      const waitMilliseconds = Math.min(left, tunnelLimits.stepMilliseconds);
      reply = await this.#call({ id, subject, passed, read: { ...read, characters, waitMilliseconds } });
    }
  }

  #call(call: Call): Promise<Reply | undefined> {
    const [replica = ''] = call.id.split('.');
    return this.#relay && replica !== this.#name ? this.#relay.call(replica, call) : this.#answerHere(call);
  }

  async #answerHere(call: Call): Promise<Reply> {
    return (await this.#tunnelsById.get(call.id)?.answer(call)) ?? gone;
  }

  #randomName(): string {
    return Buffer.from(this.#options.random(16)).toString('base64url');
  }
}
