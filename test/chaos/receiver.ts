/** The receiver of the webhook for tickets. It verifies each request, and sometimes fails before or after that. */
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { text } from 'node:stream/consumers';
import { Webhook } from 'standardwebhooks';
import { z } from 'zod';
import { Random } from '../simulation/random.ts';
import { readAll } from './checks.ts';
import type { ReplicaProcess } from './site.ts';

export interface ReceiverReport {
  /** Different events. */
  readonly events: number;
  readonly repeated: number;
}

const secret = `whsec_${Buffer.alloc(32, 'chaos').toString('base64')}`;
const ticket = z.object({ desk: z.string(), number: z.number() });
const event = z.object({ id: z.string(), changes: z.array(z.object({ id: z.string(), after: ticket })) });
const batch = z.object({ events: z.array(event) });

export class Receiver implements AsyncDisposable {
  readonly #server: Server;
  readonly #random: Random;
  readonly #ids = new Set<string>();
  /** Each with its number. After healing, an event may come again with another. */
  readonly #tickets = new Set<string>();
  /** The numbers of each desk, in the order of their first deliveries. */
  readonly #numbers = new Map<string, number[]>();
  readonly #problems: string[] = [];
  #repeated = 0;

  static async open(seed: number): Promise<Receiver> {
    const receiver = new Receiver(seed);
    await once(receiver.#server.listen(0, '127.0.0.1'), 'listening');
    return receiver;
  }

  private constructor(seed: number) {
    this.#random = new Random(seed * 100 + 99);
    this.#server = createServer((request, response) => void this.#answer(request, response));
  }

  /** The variables that test/chaos/collections.ts names. */
  get environment(): Readonly<Record<string, string>> {
    const address = this.#server.address();
    return { TICKETS_URL: `http://127.0.0.1:${typeof address === 'object' && address?.port}`, TICKETS_SECRET: secret };
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    // Its sender may be killed meanwhile.
    const body = await text(request).catch(() => undefined);
    if (body === undefined) return;
    if (this.#random.chance(0.01)) return void response.writeHead(503).end();
    try {
      const headers = Object.fromEntries(Object.entries(request.headers).map(([name, value]) => [name, `${value}`]));
      for (const one of batch.parse(new Webhook(secret).verify(body, headers)).events) this.#take(one);
    } catch (error) {
      this.#problems.push(`the receiver got a bad request (${error}): ${body.slice(0, 500)}`);
    }
    if (this.#random.chance(0.01)) response.destroy();
    else response.end();
  }

  #take({ id, changes }: z.infer<typeof event>): void {
    const isNew = !this.#ids.has(id);
    this.#ids.add(id);
    if (!isNew) this.#repeated += 1;
    for (const { id: name, after } of changes) {
      this.#tickets.add(`${name} ${after.number}`);
      if (isNew && !this.#numbers.get(after.desk)?.push(after.number)) this.#numbers.set(after.desk, [after.number]);
    }
  }

  /** The tickets of a replica, and its stored events, that have not arrived. */
  async missing(replica: ReplicaProcess): Promise<readonly string[]> {
    const tickets = [...(await readAll(replica, 'tickets'))].map(([id, { number }]) => `${id} ${number}`);
    const missing = tickets.filter((one) => !this.#tickets.has(one));
    for (let after = ''; ;) {
      const response = await fetch(`${replica.url}/events/tickets?after=${after}`);
      const lines = (await response.text()).split('\n').slice(0, -1);
      if (!response.ok) return [...missing, `the feed, which answers with ${response.status}`];
      if (lines.length === 0) return missing;
      missing.push(...lines.map((line) => event.parse(JSON.parse(line)).id).filter((id) => !this.#ids.has(id)));
      after = response.headers.get('event-cursor') ?? '';
    }
  }

  /** @param hasLosses whether a log was lost, after which numbers may be given again */
  async audit(replica: ReplicaProcess, hasLosses: boolean, problems: string[]): Promise<ReceiverReport> {
    const missing = await this.missing(replica);
    if (missing.length > 0) problems.push(`the receiver lacks ${missing.length}: ${missing.slice(0, 10).join(', ')}`);
    for (const [desk, numbers] of hasLosses ? [] : this.#numbers) {
      const wrong = numbers.findIndex((number, place) => number !== place + 1);
      if (wrong >= 0) problems.push(`the receiver got ${numbers[wrong]} as ticket ${wrong + 1} of ${desk}`);
    }
    problems.push(...this.#problems);
    return { events: this.#ids.size, repeated: this.#repeated };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.close().closeAllConnections();
  }
}
