/** The sites of a chaos run: a hub and the spoke `west`, with two replicas and a Redis each, and `east`, embedded. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { signSpokeToken } from '../../../server/identity/spoke-tokens.ts';
import { startProxy, type Proxy as TcpProxy } from '../../servers/proxy.ts';
import { isSoon } from '../chaos.ts';
import { readAll } from '../checks.ts';
import { ReplicaProcess, Site } from '../site.ts';

export const shops = ['east', 'west'] as const;
export type Shop = (typeof shops)[number];

/** In each direction. */
export const delayMilliseconds = 200;
export const patienceMilliseconds = 120_000;

export interface Spoke {
  readonly shop: Shop;
  readonly replicas: readonly ReplicaProcess[];
  /** Its way to the hub. */
  readonly link: TcpProxy;
}

export const secret = 'only for the chaos of linked sites';
const spokeSecret = `${secret}, at the hub`;
const variables = {
  JWT_SECRET: secret,
  ADMIN_SECRET: 'the-admin-of-the-chaos-of-linked-sites',
  COLLECTIONS: join(import.meta.dirname, 'collections.ts'),
};

export class Company implements AsyncDisposable {
  readonly hub: Site;
  readonly east: ReplicaProcess;
  readonly west: Site;
  readonly spokes: readonly [east: Spoke, west: Spoke];
  #round = 0;

  static async open(): Promise<Company> {
    const hub = await Site.open({ ...variables, SPOKE_SECRET: spokeSecret }, { names: ['hub-a', 'hub-b'] });
    const [toEast, toWest] = await Promise.all([openLink(hub), openLink(hub)]);
    const east = await ReplicaProcess.open('east', await mkdtemp(join(tmpdir(), 'tideline-chaos-')), undefined);
    east.variables = await variablesOf('east', toEast);
    await east.start();
    const west = await Site.open(await variablesOf('west', toWest), { names: ['west-a', 'west-b'] });
    return new Company(hub, east, west, [
      { shop: 'east', replicas: [east], link: toEast },
      { shop: 'west', replicas: west.replicas, link: toWest },
    ]);
  }

  private constructor(hub: Site, east: ReplicaProcess, west: Site, spokes: Company['spokes']) {
    this.hub = hub;
    this.east = east;
    this.west = west;
    this.spokes = spokes;
  }

  get replicas(): readonly ReplicaProcess[] {
    return [...this.hub.replicas, this.east, ...this.west.replicas];
  }

  /**
   * Waits until a write of each replica is at all others. A link keeps the order, so all earlier writes are there too.
   * @returns undefined if they are; the state of each replica if the time runs out
   */
  async synced(): Promise<string | undefined> {
    const round = ++this.#round;
    const { replicas } = this;
    const write = 'mutation ($probe: ProbeInput!) { upsertProbe(probe: $probe) { __typename } }';
    const writes = async (replica: ReplicaProcess) =>
      (await replica.ask(write, { probe: { _id: replica.name, round } })).errors.length === 0;
    const hasAll = async (replica: ReplicaProcess) =>
      isDeepStrictEqual(
        [...(await readAll(replica, 'probes')).values()].map((probe) => probe.round),
        replicas.map(() => round),
      );
    const holdsAtAll = async (holds: typeof writes) => {
      const soon = replicas.map((one) => isSoon(() => holds(one).catch(() => false), patienceMilliseconds));
      return (await Promise.all(soon)).every(Boolean);
    };
    if ((await holdsAtAll(writes)) && (await holdsAtAll(hasAll))) return undefined;
    const status = `{ probes { nodes { _id round } }
      replica { hub { state backlog problem } spokes { name state problem } } }`;
    const lines = replicas.map(async (replica) => {
      const shown = await replica.ask(status).then(({ data, errors }) => data ?? errors, String);
      return `${JSON.stringify(shown)}\n${await replica.problem()}`;
    });
    return [`round ${round}`, ...(await Promise.all(lines))].join('\n');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const parts = [this.east, this.west, this.hub, ...this.spokes.map(({ link }) => link)];
    await Promise.all(parts.map((part) => part[Symbol.asyncDispose]()));
    await rm(this.east.folder, { recursive: true, force: true });
  }
}

/** Like a load balancer without health checks, it leads each connection to the next replica. */
async function openLink({ replicas }: Site): Promise<TcpProxy> {
  const ports = replicas.map(({ url }) => Number(new URL(url).port));
  let connections = 0;
  const link = await startProxy({
    get port() {
      return Number(ports[connections++ % ports.length]);
    },
  });
  link.delay(delayMilliseconds);
  return link;
}

const variablesOf = async (shop: Shop, { port }: TcpProxy) => ({
  ...variables,
  HUB_URL: `http://127.0.0.1:${port}`,
  HUB_TOKEN: await signSpokeToken({ name: shop, kind: 'shop', claims: { shop } }, spokeSecret),
});
