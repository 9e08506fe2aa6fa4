/** A reverse proxy with the faults of single requests, which a line lacks. A push that it holds outlives its page. */
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { text } from 'node:stream/consumers';
import { decodeJwt } from 'jose';
import type { Random } from '../../../simulation/random.ts';
import type { Line } from '../../../world/network/line.ts';
import type { WorldServer } from '../../../world/server.ts';
import type { World } from '../../../world/world.ts';
import type { TroubleByTarget } from './site.ts';

/** The answer of a replica that has lost Redis. */
const failure = (code: string) =>
  Response.json(
    { errors: [{ message: code, extensions: { code, retry: 'same', argument: 'rows.0' } }] },
    { status: 503 },
  );

export class Gateway {
  readonly line: Line;
  readonly troubleByTarget: TroubleByTarget;
  /** How many milliseconds it holds each of the next pushes. */
  readonly pushDelays: number[] = [];
  readonly problems: string[] = [];
  isSlow = false;
  isLossy = false;
  readonly #world: World;
  readonly #server: WorldServer;
  readonly #random: Random;

  constructor(world: World, server: WorldServer, troubleByTarget: TroubleByTarget) {
    this.#world = world;
    this.#server = server;
    this.#random = world.randomOf('gateway');
    this.troubleByTarget = troubleByTarget;
    const front = createServer((request, response) => this.#serve(request, response));
    this.line = world.listen(front.on('upgrade', server.tideline.upgrade));
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const body = await text(request).catch(() => undefined);
    if (body === undefined) return;
    const [, collection] = /replication\/(\w+)\/push/.exec(request.url ?? '') ?? [];
    const planned = collection === undefined ? undefined : this.pushDelays.shift();
    await this.#world.pass(planned ?? this.#delay());
    const answer = await (collection ? this.#push(collection, request, body) : this.#forward(request, body));
    const content = await answer.text();
    const isLost = this.isLossy && this.#random.chance(collection ? 0.7 : 0.1);
    if (collection) this.#world.trace.add('gateway', () => `pushes ${body} ${content}${isLost ? ' (lost)' : ''}`);
    await this.#world.pass(this.#delay());
    if (isLost) return void response.destroy();
    // Node would write the real time.
    response.sendDate = false;
    response.setHeaders(answer.headers).writeHead(answer.status).end(content);
  }

  async #push(collection: string, request: IncomingMessage, body: string): Promise<Response> {
    const { sub } = decodeJwt(request.headers.authorization?.replace('Bearer ', '') ?? '');
    for (const [, owner] of body.matchAll(/"owner":"(\w+)"/g))
      if (owner !== sub) this.problems.push(`wrong user: ${sub} writes to the ${collection} of ${owner}`);
    const trouble = this.troubleByTarget.get(collection);
    if (trouble === 'STORE_UNAVAILABLE') return failure(trouble);
    const answer = await this.#forward(request, body);
    return trouble === 'OUTCOME_UNKNOWN' && answer.ok ? failure(trouble) : answer;
  }

  #forward(request: IncomingMessage, body: string): Promise<Response> {
    const headers = new Headers();
    for (const [name, value] of Object.entries(request.headers)) headers.set(name, String(value));
    headers.set('accept-encoding', 'identity');
    return fetch(`${this.#server.url}${request.url}`, { method: 'POST', headers, body });
  }

  #delay(): number {
    return this.#random.within(this.isSlow && this.#random.chance(0.4) ? [500, 5_000] : [0, 20]);
  }
}
