/** The sites of this bench: each is one server process with an embedded log, and the default limits of links. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { signSpokeToken } from '../../server/identity/spoke-tokens.ts';
import { startProxy } from '../../test/servers/proxy.ts';
import { clientOf, type Environment } from '../../test/servers/tideline.ts';
import type { Compiled } from '../children.ts';
import { Side } from '../pairs.ts';
import { Child } from '../site/child.ts';

export interface Bench {
  readonly compiled: Compiled;
  /** Applies `--scale` to a size. */
  readonly sized: (size: number) => number;
}

export const setUp =
  'Hub and spoke are one process each, with an embedded log, and a TCP proxy on loopback lies between them.';

const secret = 'only-for-measurements-32-characters';
const spokeSecret = `${secret}-spokes`;
const documentsAtOnce = 2_000;

export const tokenOf = (shop: string): Promise<string> =>
  signSpokeToken({ name: shop, kind: 'shop', claims: { shop } }, spokeSecret);

/** Its texts differ from those of other orders, or compression would flatter the bytes. */
export function orderOf(index: number, shop = 's0', version = 0): object {
  const mixed = Math.imul(index + 1, 2_654_435_761 + 2 * version) >>> 0;
  const texts = {
    customer: `Customer ${mixed.toString(36)}`,
    item: `item-${mixed % 200}`,
    note: `Table ${mixed % 40}`,
  };
  return { _id: `o${index}`, shop, ...texts, cents: mixed % 10_000, status: 'OPEN' };
}

export class Site implements AsyncDisposable {
  readonly folder = mkdtempSync(join(tmpdir(), 'tideline-bench-'));
  port = 0;
  side: Side;
  readonly #compiled: Compiled;
  readonly #environment: Environment;

  /** A hub with these shops, at all of which `clerk` works. */
  static async hub({ compiled }: Bench, shops: readonly string[] = ['s0']): Promise<Site> {
    const hub = await new Site(compiled, { SPOKE_SECRET: spokeSecret }).#ready();
    await hub.upsert('shops', shops.length, (index) => ({ _id: shops[index], clerk: 'clerk' }));
    return hub;
  }

  /** The spoke of the shop `s0`. Resolves once it is ready. */
  static async spoke({ compiled }: Bench, { port }: { readonly port: number }): Promise<Site> {
    return new Site(compiled, { HUB_URL: `http://127.0.0.1:${port}`, HUB_TOKEN: await tokenOf('s0') }).#ready();
  }

  private constructor(compiled: Compiled, environment: Environment) {
    this.#compiled = compiled;
    this.#environment = {
      ...environment,
      ...{ COLLECTIONS: join(import.meta.dirname, 'collections.ts'), DATA_DIR: join(this.folder, 'data') },
      ...{ JWT_SECRET: secret, ADMIN_SECRET: `${secret}-admin`, PUBLIC_URL: 'https://api.example.org' },
      ...{ CLIENT_COST_PER_MINUTE: '1000000000', LOG_LEVEL: 'error' },
    };
    this.side = this.#launch();
  }

  /** As the admin. @throws {Error} the answer has errors */
  async run<Data>(query: string, variables: object = {}): Promise<Data> {
    const headers = { authorization: `Bearer ${this.#environment.ADMIN_SECRET}` };
    const { data, errors } = await clientOf(`http://127.0.0.1:${this.port}`).ask(query, variables, headers);
    if (errors.length > 0) throw new Error(JSON.stringify(errors));
    return data as Data;
  }

  async upsert(collection: string, count: number, documentOf: (index: number) => object): Promise<void> {
    const query = `mutation ($documents: [JSON!]!) { upsertMany(collection: "${collection}", documents: $documents) { __typename } }`;
    for (let from = 0; from < count; from += documentsAtOnce) {
      const length = Math.min(documentsAtOnce, count - from);
      await this.run(query, { documents: Array.from({ length }, (_, index) => documentOf(from + index)) });
    }
  }

  /** The processor time of the server so far, in seconds. */
  async processorSeconds(): Promise<number> {
    return (await this.side.server.askNumber('cpu')) / 1e6;
  }

  async stop(): Promise<void> {
    await this.side.server.ask('close');
    await this.side[Symbol.asyncDispose]();
  }

  /** Starts it again after `stop`, on another port. */
  async start(): Promise<void> {
    this.side = this.#launch();
    await this.#ready();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.side[Symbol.asyncDispose]();
    rmSync(this.folder, { recursive: true, force: true });
  }

  #launch(): Side {
    const server = this.#compiled.start('bench/sites/server', [], this.#environment);
    return new Side(this.#compiled, new Child(server));
  }

  async #ready(): Promise<Site> {
    this.port = await this.side.server.askNumber('port');
    return this;
  }
}

/** A proxy in front of a hub. `connectedAt` is when the last connection came, by `performance.now`. */
export async function linkTo(hub: Site) {
  const last = { connectedAt: Number.NaN };
  const proxy = await startProxy({
    get port() {
      last.connectedAt = performance.now();
      return hub.port;
    },
  });
  return Object.assign(proxy, { connectedAt: () => last.connectedAt });
}

/** @throws {Error} the two sites differ in the count or the sum of their orders, or in their stock */
export async function expectEqual(hub: Site, spoke: Site): Promise<void> {
  const query = '{ ordersAggregate { groups { count cents { sum } } } stockAggregate { groups { sold { sum } } } }';
  const [ofHub, ofSpoke] = (await Promise.all([hub.run(query), spoke.run(query)])).map((data) => JSON.stringify(data));
  if (ofHub !== ofSpoke) throw new Error(`the hub has ${ofHub}, and the spoke ${ofSpoke}`);
}
