/** Random sales, deliveries, resets, moves and hand-overs at four sites, while links and replicas fail. */
import { expect, it } from 'vitest';
import { z } from 'zod';
import { countAt } from '../../../replica/crdt/counter-conditions.ts';
import { watch } from '../../../server/deciders/records.ts';
import { scaled, seed } from '../../seed.ts';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { Random } from '../../simulation/random.ts';
import type { Hub, Shop } from '../../world/hub.ts';
import type { WorldServer } from '../../world/server.ts';
import { World } from '../../world/world.ts';
import { add, create, edit, generic, leftOf, nodesOf, openChain, run, tally, write } from './shops.ts';

const stores = ['east', 'west', 'web'];
/** Only the last one is ever reset, so the others must add up. */
const items = ['tea', 'cake', 'milk'];
const firstStock = 4;

class Chain {
  readonly outcomes: unknown[] = [];
  readonly #random: Random;
  readonly #hub: Hub;
  readonly #shops: readonly Shop[];
  readonly #writes: Promise<unknown>[] = [];
  #bookings = 0;

  constructor(random: Random, hub: Hub, shops: readonly Shop[]) {
    this.#random = random;
    this.#hub = hub;
    this.#shops = shops;
  }

  get servers(): readonly WorldServer[] {
    return [this.#hub, ...this.#shops].flatMap(({ replicas }) => replicas);
  }

  step(): void {
    const random = this.#random;
    const item = random.pick(items);
    const server = random.pick(this.servers);
    const shop = random.pick(this.#shops);
    const draw = random.below(100);
    if (draw < 50) this.#book(item, -1 - random.below(2));
    else if (draw < 66) this.#book(item, 1 + random.below(3));
    else if (draw < 70)
      this.#send(server, generic('milk', random.pick(['remove: { path: "left" }', 'set: { path: "left", value: 2 }'])));
    else if (draw < 76) this.#send(server, edit(item, `set: { store: "${random.pick(stores)}" }`));
    else if (draw < 79)
      this.#send(this.#hub, `handOverKeys(${random.pick(['from', 'to'])}: "${random.pick(['east', 'west'])}")`);
    else if (draw < 83) shop.line.cut();
    else if (draw < 85) server.cutFromRedis();
    else if (draw < 91) shop.line.delay(random.pick([0, 20, 200]));
    else this.heal();
  }

  heal(): void {
    for (const { line } of this.#shops) line.reopen();
    for (const server of this.servers) server.healRedis();
  }

  answered(): Promise<unknown> {
    return Promise.all(this.#writes);
  }

  /** Changes the stock, and notes the amount in the same transaction. Some requests go to two servers. */
  #book(item: string, amount: number): void {
    this.#bookings += 1;
    const key = `booking${this.#bookings}`;
    const fields = `${add(item, amount)} upsertBooking(booking: { item: "${item}", amount: ${amount} }) { __typename }`;
    for (let copies = this.#random.chance(0.3) ? 2 : 1; copies > 0; copies -= 1)
      this.#send(this.#random.pick(this.servers), fields, { 'idempotency-key': key });
  }

  #send(server: WorldServer, fields: string, headers?: Record<string, string>): void {
    this.#writes.push(write(server, fields, headers).then((outcome) => this.outcomes.push(outcome)));
  }
}

/** Notes each count below 0 that a server shows, for however short a time. */
function watchDebts({ name, tideline }: WorldServer, debts: string[]): void {
  watch(tideline.replica, ['items'], (changes = []) => {
    for (const { after } of changes) {
      // A spoke shows only its unconfirmed writes of a document that has left it.
      const isWhole = after?.state.root.map?.get('note') !== undefined;
      const left = countAt(after?.state, ['left']);
      if (isWhole && left < 0) debts.push(`${name} shows ${left} of ${after?.id}`);
    }
  });
}

it.each(Array.from({ length: scaled(2) }, (_, index) => seed * 1_000 + index))(
  'C50: no site ever shows less than the minimum, and the stock adds up (seed %i)',
  async (seed) => {
    allowLoggedError('is cut off from its site; this spoke keeps trying');
    await using world = await World.open({ seed });
    const random = new Random(seed);
    const hub = await openChain({ replicas: 2 });
    for (const [index, item] of items.entries())
      await write(hub, create(item, `left: ${firstStock}, store: "${stores[index]}", note: ""`));
    const chain = new Chain(random, hub, [
      await hub.openSpoke('east', { claims: { store: 'east' }, replicas: 2 }),
      await hub.openSpoke('west', { claims: { store: 'west' }, at: 1 }),
      await hub.openSpoke('office', { kind: 'office' }),
    ]);
    const debts: string[] = [];
    for (const server of chain.servers) watchDebts(server, debts);

    for (let step = 0; step < 250; step += 1) {
      chain.step();
      await world.pass(random.pick([0, 0, 1, 5, 30, 400]));
    }
    chain.heal();
    await chain.answered();
    await world.settled(5_000);

    expect(debts).toEqual([]);
    const booking = z.object({ item: z.string(), amount: z.number() });
    const bookings = await nodesOf(hub, 'bookings(first: 1000) { nodes { item amount } }', booking);
    for (const item of items.slice(0, -1)) {
      const booked = bookings.filter((one) => one.item === item).reduce((sum, { amount }) => sum + amount, 0);
      expect([item, await leftOf(hub, item)]).toEqual([item, firstStock + booked]);
    }
    const refused = await run(hub, '{ replica { refusedWrites { totalCount } } }');
    expect(refused).toEqual({ replica: { refusedWrites: { totalCount: 0 } } });
    expect(tally(chain.outcomes)).toHaveProperty('PRECONDITION_FAILED');
    expect(bookings.filter(({ amount }) => amount < 0).length).toBeGreaterThan(5);
  },
);
