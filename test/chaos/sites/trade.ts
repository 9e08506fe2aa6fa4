/**
 * The writers of linked sites, and the ledger of their answers. Signed-in clerks sell at their shop and at the hub, and
 * a manager changes prices and moves parcels from one shop's scope to the other's.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { SignJWT } from 'jose';
import { Random, type Span } from '../../simulation/random.ts';
import type { Outcome } from '../bank.ts';
import type { AskOptions, ReplicaProcess } from '../site.ts';
import { type Company, type Shop, secret, shops } from './company.ts';

/** One transaction. It writes an order, counts it in the stock and the till, opens a tab and closes an earlier one. */
export interface Sale {
  readonly id: string;
  readonly shop: Shop;
  readonly item: string;
  readonly pieces: number;
  /** The replicas that it was sent to. */
  readonly sentTo: ReplicaProcess[];
  /** The tab that it removes. */
  readonly closes: string | undefined;
  /** Whether it found that tab. */
  hasClosed: boolean;
  outcome: Outcome | undefined;
  /** Whether its site was wiped before the hub had it for certain. */
  mayBeLost: boolean;
}

export const items = ['coffee', 'tea', 'soup', 'cake'];
const parcels = Array.from({ length: 8 }, (_, index) => `parcel-${index}`);
const pauseMilliseconds: Span = [40, 200];

/** A text that stands in each order of a shop, and nowhere else. */
export const markOf = (owner: Shop | 'hub'): string => `only-for-${owner}`;

const userToken = (sub: string, roles: readonly string[] = []) =>
  new SignJWT({ sub, roles }).setProtectedHeader({ alg: 'HS256' }).setExpirationTime('1d').sign(Buffer.from(secret));

const sell = `mutation ($order: OrderInput!, $id: ID!, $shop: ID!, $item: ID!, $last: String!, $pieces: Float!,
  $paid: Float!, $closes: ID!, $isClosing: Boolean!) {
  upsertOrder(order: $order) { __typename }
  updateStockLevel(id: $item, increment: { sold: $pieces }, set: { lastOrder: $last }) { __typename }
  updateTill(id: $shop, increment: { total: $paid }) { __typename }
  upsertTab(tab: { _id: $id, shop: $shop }) { __typename }
  removeTab(id: $closes) @include(if: $isClosing) { ids }
}`;

const manage = `mutation ($item: ID!, $price: Int!, $parcel: ID!, $shop: ID!) {
  updateMenuItem(id: $item, set: { price: $price }) { __typename }
  updateParcel(id: $parcel, set: { shop: $shop }) { __typename }
}`;

export async function openShops(hub: ReplicaProcess): Promise<void> {
  const documents = {
    shops: shops.map((_id) => ({ _id, clerk: `clerk-${_id}` })),
    menu: items.map((_id) => ({ _id, price: 0 })),
    stock: items.map((_id) => ({ _id })),
    tills: shops.map((_id) => ({ _id, shop: _id })),
    parcels: parcels.map((_id) => ({ _id, shop: 'east' })),
    salaries: [{ _id: 'manager', note: markOf('hub') }],
  };
  const upserts = Object.keys(documents).map(
    (name) => `${name}: upsertMany(collection: "${name}", documents: $${name}) { __typename }`,
  );
  const variables = Object.keys(documents).map((name) => `$${name}: [JSON!]!`);
  const { errors } = await hub.ask(`mutation (${variables.join()}) { ${upserts.join(' ')} }`, documents);
  if (errors.length > 0) throw new Error(JSON.stringify(errors));
}

export class Trade {
  readonly sales: Sale[] = [];
  /** The last price that the manager was told is set, by item. Prices only rise. */
  readonly prices = new Map<string, number>();
  #isOpen = true;
  readonly #working: Promise<unknown>;

  constructor({ hub, spokes }: Company, seed: number) {
    const random = new Random(seed);
    const next = () => new Random(random.below(2 ** 31));
    const clerks = spokes.flatMap(({ shop, replicas }) => [
      this.#sell(`${shop}-counter`, shop, replicas, false, next()),
      this.#sell(`${shop}-hub`, shop, hub.replicas, false, next()),
      this.#sell(`${shop}-keyed`, shop, [...replicas, ...replicas, ...hub.replicas], true, next()),
    ]);
    this.#working = Promise.all([...clerks, this.#manage(hub.replicas, next())]);
  }

  /** Stops the writers. Resolves once every sale has an outcome. */
  async close(): Promise<void> {
    this.#isOpen = false;
    await this.#working;
  }

  /** @param isKeyed whether a sale is sent until it is answered, and sometimes once more, at either site */
  async #sell(writer: string, shop: Shop, replicas: readonly ReplicaProcess[], isKeyed: boolean, random: Random) {
    const token = await userToken(`clerk-${shop}`);
    const tabs: string[] = [];
    for (let sequence = 1; this.#isOpen; sequence += 1) {
      const sale: Sale = {
        ...{ id: `${writer}-${sequence}`, shop, item: random.pick(items), pieces: 1 + random.below(9), sentTo: [] },
        ...{
          closes: tabs.length > 5 ? tabs.shift() : undefined,
          hasClosed: false,
          outcome: undefined,
          mayBeLost: false,
        },
      };
      this.sales.push(sale);
      const options = { token, ...(isKeyed && { idempotencyKey: sale.id, milliseconds: 2_000 }) };
      do {
        await send(sale, random.pick(replicas), options);
        await sleep(random.within(pauseMilliseconds));
      } while (isKeyed && this.#isOpen && (sale.outcome !== 'answered' || random.chance(0.2)));
      if (sale.outcome === 'answered' && sale.sentTo.length === 1) tabs.push(sale.id);
    }
  }

  async #manage(replicas: readonly ReplicaProcess[], random: Random): Promise<void> {
    const token = await userToken('manager', ['manager']);
    for (let price = 1; this.#isOpen; price += 1) {
      const change = { item: random.pick(items), price, parcel: random.pick(parcels), shop: random.pick(shops) };
      const asked = random.pick(replicas).ask(manage, change, { token });
      if ((await asked.catch(() => undefined))?.errors.length === 0) this.prices.set(change.item, price);
      await sleep(random.within(pauseMilliseconds));
    }
  }
}

async function send(sale: Sale, replica: ReplicaProcess, options: AskOptions): Promise<void> {
  const { id, shop, item, pieces, closes } = sale;
  // A spoke may count a keyed sale twice for a while, and the till must be exact at all times.
  const paid = options.idempotencyKey === undefined ? pieces : 0;
  const order = { _id: id, shop, item, pieces, paid, note: markOf(shop) };
  const variables = { order, id, shop, item, last: id, pieces, paid, closes: closes ?? id, isClosing: !!closes };
  sale.sentTo.push(replica);
  const answer = await replica.ask(sell, variables, options).catch(() => undefined);
  const code = answer?.errors[0]?.extensions.code;
  if (answer?.errors.length === 0) sale.outcome = 'answered';
  else if (answer === undefined || code === 'OUTCOME_UNKNOWN')
    sale.outcome = sale.outcome === 'answered' ? 'answered' : 'unknown';
  else sale.outcome ??= 'refused';
  // Of several attempts, the one that counts may have seen less than the one that was answered.
  sale.hasClosed = sale.sentTo.length === 1 && JSON.stringify(answer?.data ?? null).includes(`"${closes}"`);
}
