/** `fetch` and `WebSocket` between a page and the model of the site. A request outlives its page. */
import type { Page, World } from './browser.ts';
import { userOf } from './site.ts';

interface Sent {
  readonly body: string;
  readonly headers: Record<string, string>;
  readonly signal?: AbortSignal;
}

export const fetchOf =
  (world: World, page: Page) =>
  (url: URL, { body, headers, signal }: Sent) =>
    new Promise((resolve, reject) => {
      const { random, scheduler, site, faults } = world;
      const delay = () => random.within(faults.has('slow') && random.chance(0.4) ? [500, 5_000] : [1, 40]);
      const fail = () => void page.after(delay(), () => reject(new TypeError('Failed to fetch')));
      signal?.throwIfAborted();
      signal?.addEventListener('abort', () => reject(signal.reason));
      if (faults.has('cut')) return fail();
      scheduler.after((String(url).endsWith('/push') && world.pushDelays.shift()) || delay(), () => {
        const [, collection] = /replication\/(\w+)\/push/.exec(String(url)) ?? [];
        const [user, key = '', json] = [userOf(headers.authorization), headers['idempotency-key'], JSON.parse(body)];
        const answer = collection ? site.push(user, collection, key, json) : site.query(user, json);
        const [text, ok] = [JSON.stringify(answer), !('errors' in answer)];
        const isLost = faults.has('cut') || (faults.has('lossy') && random.chance(collection ? 0.7 : 0.1));
        if (collection)
          world.log(
            `${page.name} pushes ${key.slice(-5)} ${JSON.stringify(json.rows)} ${text}${isLost ? ' (lost)' : ''}`,
          );
        if (isLost) return fail();
        const response = { ok, status: ok ? 200 : 400, headers: new Map([['causality-token', String(site.version)]]) };
        page.after(delay(), () => resolve({ ...response, text: async () => text, json: async () => JSON.parse(text) }));
      });
    });

export const webSocketOf = ({ site, faults, random, cuts }: World, page: Page): unknown =>
  class {
    static readonly CONNECTING = 0;
    static readonly OPEN = 1;
    static readonly CLOSING = 2;
    static readonly CLOSED = 3;
    readyState = 0;
    onopen?: () => void;
    onclose?: (event: object) => void;
    onmessage?: (event: object) => void;
    readonly #latency = random.within([1, 60]);
    readonly #ends = new Map<string, () => void>();
    #user = '';

    constructor() {
      cuts.push(() => this.close(1006));
      this.#later(() => {
        if (faults.has('cut')) return this.close(1006);
        this.readyState = 1;
        this.onopen?.();
        page.every(12_000, () => this.#tell({ type: 'ping' }));
      });
    }

    send(text: string): void {
      const { type, id, payload } = JSON.parse(text);
      const next = (data: object) => this.#tell({ type: 'next', id, payload: { data } });
      this.#later(() => {
        if (type === 'subscribe') this.#ends.set(id, site.subscribe(this.#user, payload, next));
        if (type === 'complete') this.#ends.get(id)?.();
        if (type !== 'connection_init') return;
        this.#user = userOf(payload.authorization);
        this.#tell({ type: 'connection_ack' });
      });
    }

    close(code: number): void {
      if (this.readyState === 3) return;
      this.readyState = 3;
      for (const end of this.#ends.values()) end();
      page.after(1, () => this.onclose?.({ code, reason: '' }));
    }

    #tell(message: object): void {
      this.#later(() => this.onmessage?.({ data: JSON.stringify(message) }));
    }

    #later(call: () => void): void {
      page.after(this.#latency, () => this.readyState === 3 || call());
    }
  };
