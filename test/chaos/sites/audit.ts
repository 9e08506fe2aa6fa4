/** What must hold for linked sites: at each moment, and once all is in sync. */
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { type Documents, readAll } from '../checks.ts';
import type { ReplicaProcess } from '../site.ts';
import { type Company, type Shop, shops } from './company.ts';
import { items, markOf, type Trade } from './trade.ts';

const whole = ['shops', 'menu', 'stock', 'probes'];
const byShop = ['tills', 'orders', 'tabs', 'parcels'];

/** One query reads one state. */
const glanceQuery = `query ($shop: ID!) {
  ${byShop.map((name) => `${name}(where: { shopId: { ne: $shop } }, first: 3) { nodes { _id shopId } }`).join('\n')}
  salaries: documents(collection: "salaries") { nodes { _id } }
  till(id: $shop) { total }
  ordersAggregate { groups { paid { sum } } }
}`;

interface Glance {
  readonly till: { readonly total: number } | null;
  readonly ordersAggregate: { readonly groups: readonly { readonly paid: { readonly sum: number | null } }[] };
}

/** A spoke shows only its scope, and only whole transactions. @returns undefined if it does not answer */
export async function glanceAt(replica: ReplicaProcess, shop: Shop): Promise<readonly string[] | undefined> {
  const answer = await replica.ask(glanceQuery, { shop }).catch(() => undefined);
  if (answer?.errors.length !== 0) return undefined;
  const { till, ordersAggregate, ...others } = answer.data as Glance;
  const [total, paid] = [till?.total ?? 0, ordersAggregate.groups[0]?.paid.sum ?? 0];
  return [
    ...Object.entries(others)
      .filter(([, found]) => !isDeepStrictEqual(found, { nodes: [] }))
      .map(([name, found]) => `${replica.name} shows ${name} outside its scope: ${JSON.stringify(found)}`),
    ...(total === paid ? [] : [`${replica.name} shows ${total} in the till, and orders of ${paid}`]),
  ];
}

/** Searches all files of the spokes, those of Redis too, for texts that only others may have. */
export async function leaks({ east, west }: Company): Promise<readonly string[]> {
  const folders = { east: [east.folder], west: [west.redis.folder, ...west.replicas.map(({ folder }) => folder)] };
  const problems: string[] = [];
  for (const shop of shops) {
    const files = (await Promise.all(folders[shop].map(filesIn))).flat();
    for (const owner of [...shops, 'hub'] as const) {
      const isFound = files.some((bytes) => bytes.includes(markOf(owner)));
      if (isFound && owner !== shop) problems.push(`the files of ${shop} have a document of ${owner}`);
      if (!isFound && owner === shop) problems.push(`the search of ${shop}'s files does not even find its own orders`);
    }
  }
  return problems;
}

async function filesIn(folder: string): Promise<readonly Buffer[]> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true });
  return Promise.all(entries.filter((one) => one.isFile()).map((one) => readFile(join(one.parentPath, one.name))));
}

/** Each replica has exactly its part of the hub's documents, and the same conflicts. */
export async function differences(reference: ReplicaProcess, { hub, spokes }: Company): Promise<readonly string[]> {
  const problems: string[] = [];
  for (const collection of [...whole, ...byShop]) {
    const all = await readAll(reference, collection);
    for (const { replicas, shop } of [{ replicas: hub.replicas, shop: undefined }, ...spokes]) {
      const isFiltered = shop !== undefined && byShop.includes(collection);
      const expected: Documents = new Map([...all].filter(([, document]) => !isFiltered || document.shop === shop));
      for (const replica of replicas) {
        const shown = await readAll(replica, collection);
        for (const id of new Set([...shown.keys(), ...expected.keys()])) {
          if (isDeepStrictEqual(shown.get(id), expected.get(id))) continue;
          const [its, right] = [shown, expected].map((documents) => JSON.stringify(documents.get(id)));
          problems.push(`${collection} ${id}: ${replica.name} has ${its}, and should have ${right}`);
        }
      }
    }
  }
  const conflicts = '{ stock { nodes { _id conflicts { shown { value } retained { value } } } } }';
  const { data: expected } = await reference.ask(conflicts);
  for (const replica of spokes.flatMap(({ replicas }) => replicas)) {
    const { data } = await replica.ask(conflicts);
    if (!isDeepStrictEqual(data, expected))
      problems.push(`${replica.name} lists ${JSON.stringify(data)}, and the hub ${JSON.stringify(expected)}`);
  }
  return problems;
}

/** Compares the documents of the hub with the answers to the writers. */
export async function audit(hub: ReplicaProcess, { sales, prices }: Trade): Promise<readonly string[]> {
  const read = (collection: string) => readAll(hub, collection);
  const [orders, stock, tabs, menu] = await Promise.all([read('orders'), read('stock'), read('tabs'), read('menu')]);
  const problems: string[] = [];
  const closed = new Set(sales.filter(({ id }) => orders.has(id)).map(({ closes }) => closes));
  for (const { id, outcome, sentTo, closes, hasClosed, mayBeLost } of sales) {
    const where = sentTo.map(({ name }) => name).join(', ');
    if (outcome === 'answered' && !mayBeLost && !orders.has(id))
      problems.push(`${id} is gone, and was answered by ${where}`);
    if (outcome === 'refused' && orders.has(id)) problems.push(`${id} is there, and was refused by ${where}`);
    if (!orders.has(id)) continue;
    if (!tabs.has(id) && !closed.has(id)) problems.push(`the tab of ${id} is gone, and nobody closed it`);
    if (hasClosed && tabs.has(String(closes))) problems.push(`the tab ${closes} is back: ${id} closed it at ${where}`);
  }
  for (const item of items) {
    const counted = sales.filter((sale) => sale.item === item && orders.has(sale.id));
    const [sold, sum] = [stock.get(item)?.sold, counted.reduce((total, { pieces }) => total + pieces, 0)];
    if (sold !== sum) problems.push(`the stock counts ${sold} of ${item}, and the orders add up to ${sum}`);
  }
  for (const [item, price] of prices) {
    const { data } = await hub.ask(`{ menuItem(id: "${item}") { conflicts { retained { value } } } }`);
    const isKept = Number(menu.get(item)?.price) >= price || JSON.stringify(data).includes(`"value":${price}}`);
    if (!isKept) problems.push(`${item} costs ${menu.get(item)?.price}, and ${price} was answered`);
  }
  const { data } = await hub.ask('{ replica { refusedWrites(first: 3) { nodes { spoke reason writes } } } }');
  if (!isDeepStrictEqual(data, { replica: { refusedWrites: { nodes: [] } } }))
    problems.push(`the hub refused writes within a scope: ${JSON.stringify(data)}`);
  return problems;
}
