/** Numbered sales at a hub and three spokes, through cuts, crashes, hand-overs and wiped spokes. */
import { expect, it } from 'vitest';
import { scopeOf } from '../../../access/spoke-scope.ts';
import { TidelineError } from '../../../common/errors.ts';
import { deciderLimits } from '../../../common/limits/unique-values.ts';
import { checkDefinitions } from '../../../definitions/check.ts';
import { boolean, claim, collection, defineCollections, sequence, string } from '../../../definitions/language.ts';
import { atOnce, done } from '../../../replica/environment/turns.ts';
import type { Replica } from '../../../replica/replica.ts';
import type { DocumentWriter } from '../../../replica/transaction.ts';
import { constraining } from '../../../resolvers/constraints/constrained-writer.ts';
import { hubSite, putRecord, recordIn } from '../../../resolvers/constraints/deciders.ts';
import { answersCollection, requestsCollection } from '../../../resolvers/constraints/key-requests.ts';
import { enrol, handOver } from '../../../server/deciders/appointments.ts';
import { Asker } from '../../../server/deciders/asker.ts';
import { scopeWithKeys, writtenKeys } from '../../../server/deciders/key-scope.ts';
import { decide, keepLostNumbers } from '../../../server/sites/deciding.ts';
import { seed as firstSeed, scaled } from '../../seed.ts';
import { Line, Network, Site } from './network.ts';
import { at } from './shops.ts';

const fields = { store: string(), receipt: sequence({ per: 'store' }), code: string(), archived: boolean() };
const definitions = checkDefinitions(
  defineCollections(
    { orders: collection('Order', { ...fields, voucher: string({ unique: true }) }, { unique: [['store', 'code']] }) },
    {
      spokes: { shop: { orders: { where: { store: { eq: claim('store') }, archived: { eq: false } }, write: true } } },
    },
  ),
);

const storeOf = (spoke: string) => spoke.replace(/^.*-/, '');
const spokes = ['till-east', 'kiosk-east', 'till-west'];

/** @returns the order, as the client is told it */
async function send(replica: Replica, id: string, write: (writer: DocumentWriter) => void) {
  const transaction = replica.begin();
  try {
    const requests = constraining(definitions, new Asker(replica, definitions))(transaction);
    const request = (writer: DocumentWriter) => {
      write(writer);
      return done([writer.get('orders', id) ?? []].flat());
    };
    const first = atOnce(requests.requestInSteps(request));
    const { again } = await replica.commit(transaction);
    const [order] = again ? atOnce(again.requestInSteps(request)) : first;
    again?.close();
    return order && recordIn(order);
  } finally {
    transaction.close();
  }
}

class Company {
  readonly network: Network;
  readonly hub: Site;
  readonly shops = new Map<string, { readonly site: Site; readonly line: Line }>();
  readonly answered = new Map<string, Record<string, unknown>>();
  /** The orders that the hub has tried to remove. */
  readonly removed = new Set<string>();
  readonly #working = new WeakSet<Replica>();
  #sales = 0;

  constructor(seed: number) {
    this.network = new Network(seed);
    this.hub = new Site(this.network);
    this.#startJobs();
  }

  async open(name: string): Promise<void> {
    const { network, hub } = this;
    await network.until('the hub', () => hub.isReady);
    const scope = scopeOf(definitions.spokes, 'shop', { store: storeOf(name) });
    await network.settled(enrol(hub.nodes[0].replica, name, writtenKeys(definitions, scope)));
    const site = new Site(network, name);
    this.shops.set(name, {
      site,
      line: new Line(network, hub, site, name, scopeWithKeys(definitions, { name, scope })),
    });
  }

  async step(): Promise<void> {
    const { random } = this.network;
    const [name, { site, line }] = random.pick([...this.shops]);
    const office = random.pick(this.hub.nodes).serving?.replica;
    const choice = 100 * random.fraction();
    if (choice < 50) this.#sell(site, storeOf(name));
    else if (choice < 72) this.#sell(this.hub, storeOf(name));
    else if (choice < 82 && office) this.#putAway(office, choice < 79);
    else if (choice < 85) line.cut();
    else if (choice < 94) line.isUp = true;
    else if (choice < 96) random.pick(random.pick([site, this.hub]).nodes).restart();
    else if (office) {
      const [from, to] = [random.pick([hubSite, ...spokes]), random.pick([hubSite, ...spokes])];
      if (from !== to) this.#attempt(handOver(office, { from, to, isForced: false }));
    }
    await this.network.pass(random.pick([1, 10, 100, 500]));
  }

  /** The only disk with a backlog may not be lost, so the shop first ends its sales and sends them. */
  async wipe(): Promise<void> {
    const [name, { line }] = this.network.random.pick([...this.shops]);
    await this.rest(2 * deciderLimits.answerMilliseconds);
    line.cut();
    await this.open(name);
  }

  async rest(milliseconds: number): Promise<void> {
    const shops = [...this.shops.values()];
    for (const { line } of shops) line.isUp = true;
    await this.network.pass(milliseconds);
    await this.network.until('empty backlogs', () =>
      shops.every(({ site }) =>
        site.nodes.every(({ serving }) => serving?.replica.hub.status?.backlog.transactions === 0),
      ),
    );
  }

  #sell(site: Site, store: string): void {
    const { random } = this.network;
    const replica = random.pick(site.nodes).serving?.replica;
    if (!replica || (site !== this.hub && !replica.hub.status?.isWhole)) return;
    const count = this.#sales++;
    // Sales compete for recent values, and for those of orders that may be archived.
    const value = () => random.pick([null, null, `${count >> 3}`, `${Math.floor(random.fraction() * (count >> 3))}`]);
    const [id, order] = [`o${count}`, { store, archived: false, code: value(), voucher: random.pick([null, value()]) }];
    const selling = send(replica, id, (writer) => putRecord(writer, 'orders', id, order));
    this.#attempt(selling.then(({ archived: _, ...told } = {}) => this.answered.set(id, told)));
  }

  #putAway(office: Replica, isArchived: boolean): void {
    const id = [...this.answered.keys()].at(-1) ?? '';
    if (this.removed.has(id)) return;
    if (!isArchived) this.removed.add(id);
    const write = (writer: DocumentWriter) => {
      if (!isArchived) writer.remove('orders', id);
      else if (writer.get('orders', id)) putRecord(writer, 'orders', id, { archived: true });
    };
    this.#attempt(send(office, id, write));
  }

  #attempt(work: Promise<unknown>): void {
    work.catch((error: Error) => error instanceof TidelineError || this.network.bugs.push(String(error.stack)));
  }

  /** Without leases: both replicas of a site answer at once. */
  #startJobs(): void {
    this.network.scheduler.after(50, () => this.#startJobs());
    const { signal } = new AbortController();
    for (const [name, { site }] of [[hubSite, { site: this.hub }] as const, ...this.shops])
      for (const { serving } of site.nodes) {
        if (!serving || this.#working.has(serving.replica)) continue;
        this.#working.add(serving.replica);
        const options = { replica: serving.replica, definitions, timers: serving.process.timers, site: name };
        this.#attempt(decide(options, signal));
        if (name === hubSite) this.#attempt(keepLostNumbers(options, signal));
      }
  }
}

function doubled(orders: Iterable<Record<string, unknown>>, ...key: readonly string[]): readonly string[] {
  const held = [...orders].map((order) => key.map((field) => order[field] ?? null));
  const names = held.flatMap((values) => (values.includes(null) ? [] : values.join())).sort();
  return names.filter((name, place) => name === names[place + 1]);
}

const seeds = Array.from({ length: scaled(2) }, (_, index) => 1_000 * firstSeed + index);

it.for(seeds)('S42: no answered sale is undone, and no value doubled: seed %i', async (seed) => {
  const company = new Company(seed);
  const { network, hub, answered, removed } = company;
  for (const name of spokes) await company.open(name);

  for (let step = 1; step < 300; step += 1) await (step % 100 === 0 ? company.wipe() : company.step());
  await company.rest(deciderLimits.requestMilliseconds + 10_000);

  const orders = at(hub, 'orders');
  expect(network.bugs).toEqual([]);
  expect(answered.size).toBeGreaterThan(50);
  expect(orders).toMatchObject(Object.fromEntries([...answered].filter(([id]) => !removed.has(id))));
  expect(doubled(answered.values(), 'store', 'receipt')).toEqual([]);
  for (const key of [['store', 'receipt'], ['store', 'code'], ['voucher']])
    expect(doubled(Object.values(orders), ...key)).toEqual([]);
  for (const left of ['__refusedWrites', requestsCollection, answersCollection]) expect(at(hub, left)).toEqual({});
});
