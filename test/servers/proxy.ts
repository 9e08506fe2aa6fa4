/** A proxy between a client and a server that fails in the ways in which networks fail. */
import { connect, createServer, type Socket } from 'node:net';

export interface Proxy extends AsyncDisposable {
  readonly port: number;
  /** How many delayed pieces are on their way. */
  readonly held: number;
  /** The bytes that the server has sent so far, with all headers. */
  readonly answered: { readonly http: number; readonly webSocket: number };
  /** The bytes that clients have sent so far. */
  readonly asked: number;
  /** Ends all connections, and each new one at once, until `heal`. */
  cut(): void;
  /** Keeps connections open but holds back all bytes, or only those from the server, until `heal`. */
  freeze(what?: 'everything' | 'answers'): void;
  /** Freezes everything once so many further bytes have passed, either way. Resolves then. */
  freezeAfter(bytes: number): Promise<void>;
  /** Delays all bytes that are sent from now on. */
  delay(milliseconds: number): void;
  /** Ends the faults, and passes on the bytes that were held back. */
  heal(): void;
}

type State = 'healthy' | 'cut' | 'frozen' | 'answers frozen';

export async function startProxy(target: { readonly port: number }): Promise<Proxy> {
  const pairs = new Set<{ readonly client: Socket; readonly server: Socket }>();
  let state: State = 'healthy';
  let delayMilliseconds = 0;
  const ways = new Set<Way>();
  const answered = { http: 0, webSocket: 0 };
  let asked = 0;
  let passed = (_bytes: number) => {};

  const update = () => {
    for (const { client, server } of pairs) {
      if (state === 'cut') {
        client.destroy();
        server.destroy();
      }
      if (state === 'frozen') client.pause();
      else client.resume();
      if (state === 'frozen' || state === 'answers frozen') server.pause();
      else server.resume();
    }
  };
  const listener = createServer((client) => {
    const server = connect(target.port, '127.0.0.1');
    const pair = { client, server };
    pairs.add(pair);
    let protocol: keyof typeof answered = 'http';
    server.on('data', (chunk: Buffer) => {
      if (chunk.toString('latin1', 0, 12) === 'HTTP/1.1 101') protocol = 'webSocket';
      answered[protocol] += chunk.length;
    });
    client.on('data', (chunk: Buffer) => (asked += chunk.length));
    for (const [from, to] of [
      [client, server],
      [server, client],
    ] as const) {
      const way = new Way(to);
      ways.add(way);
      from.on('data', (chunk: Buffer) => way.pass(chunk, delayMilliseconds));
      from.on('data', (chunk: Buffer) => passed(chunk.length));
      from.on('error', () => undefined);
      from.on('close', () => {
        // The client does not notice the end of a server behind a frozen network.
        if (state === 'healthy' || state === 'cut' || from === client) to.destroy();
        if (client.destroyed && server.destroyed) pairs.delete(pair);
        if (to.destroyed) ways.delete(way);
      });
    }
    update();
  });
  await new Promise<void>((listening, failed) => {
    listener.once('error', failed);
    listener.listen(0, '127.0.0.1', listening);
  });
  const address = listener.address();
  if (address === null || typeof address === 'string') throw new Error('no port');

  const become = (next: State) => {
    state = next;
    update();
  };
  return {
    port: address.port,
    get held() {
      return [...ways].reduce((sum, { held }) => sum + held, 0);
    },
    get answered() {
      return { ...answered };
    },
    get asked() {
      return asked;
    },
    cut: () => become('cut'),
    freeze: (what = 'everything') => become(what === 'answers' ? 'answers frozen' : 'frozen'),
    freezeAfter: (bytes) =>
      new Promise((frozen) => {
        let left = bytes;
        passed = (length) => {
          left -= length;
          if (left > 0) return;
          passed = () => {};
          become('frozen');
          frozen();
        };
      }),
    delay: (milliseconds) => {
      delayMilliseconds = milliseconds;
    },
    heal: () => {
      delayMilliseconds = 0;
      become('healthy');
      for (const { client, server } of pairs) if (server.destroyed) client.destroy();
    },
    async [Symbol.asyncDispose]() {
      become('cut');
      await new Promise((closed) => listener.close(closed));
    },
  };
}

/** One direction of a connection. Nothing overtakes delayed bytes, because TCP keeps their order. */
class Way {
  readonly #to: Socket;
  readonly #held: { readonly chunk: Buffer; readonly due: number }[] = [];

  constructor(to: Socket) {
    this.#to = to;
  }

  get held(): number {
    return this.#held.length;
  }

  pass(chunk: Buffer, delayMilliseconds: number): void {
    if (delayMilliseconds === 0 && this.#held.length === 0) this.#to.write(chunk);
    else if (this.#held.push({ chunk, due: performance.now() + delayMilliseconds }) === 1) this.#wait();
  }

  #wait(): void {
    const [first] = this.#held;
    if (first) setTimeout(() => this.#passFirst(), Math.max(0, first.due - performance.now()));
  }

  #passFirst(): void {
    const first = this.#held.shift();
    if (first) this.#to.write(first.chunk);
    this.#wait();
  }
}
