/** A shop's till, for what releases store since 0.4.0: minimums of counters, reserved numbers and offline passes. */
import { join } from 'node:path';
import type { Client, ClientOptions } from '../../clients/client/api/types.ts';
import type * as clientEntry from '../../clients/client/client.ts';
import type * as nodeEntry from '../../clients/client/node.ts';
import { jwtSecret } from '../server/identity/tokens.ts';
import { eventually } from '../servers/wait.ts';
import type { Request } from './fixtures.ts';
import type { Served } from './scenario.ts';
import { spokeSecret } from './shops.ts';

export const definitions = `import { collection, counter, defineCollections, sequence, signedIn } from 'tideline';

const access = { read: signedIn, create: signedIn, update: signedIn };

export default defineCollections(
  {
    products: collection('Product', { stock: counter({ min: 0 }), takings: counter() }, { access }),
    receipts: collection('Receipt', { number: sequence({ reserve: 5 }) }, { access }),
  },
  { spokes: { shop: { products: { write: true }, receipts: { write: true } } } },
);
`;

export const settings = { JWT_SECRET: jwtSecret };

export const hubSettings = { ...settings, SPOKE_SECRET: spokeSecret, OFFLINE_PASS_HOURS: '72' };

export const products = '{ products { nodes { _id stock } } }';

export const receipts = '{ receipts(orderBy: { _id: ASC }) { nodes { _id number } } }';

export const requests: readonly Request[] = [{ query: products }, { query: receipts }];

export const sale = (count: number, price: number): string =>
  `mutation { updateProduct(id: "tea", increment: { stock: ${-count}, takings: ${price} }) { __typename } }`;

export const receipt = (id: string): string => `mutation { createReceipt(receipt: { _id: "${id}" }) { __typename } }`;

/** Leaves a stock of 3. As floats, the two prices add up to 100.38999999999999. */
export async function fillProducts(server: Served): Promise<void> {
  await server.run('mutation { createProduct(product: { _id: "tea" }) { __typename } }');
  await server.run(sale(-5, 0));
  for (const price of [100.07, 0.32]) await server.run(sale(1, price));
}

interface TillPlace extends Pick<ClientOptions, 'accessToken'> {
  /** The folder of the source whose client runs. */
  readonly source: string;
  readonly folder: string;
  readonly url: string;
}

export async function openTill({ source, folder, url, accessToken }: TillPlace): Promise<Client> {
  const { createClient }: typeof clientEntry = await import(join(source, 'clients/client/client.ts'));
  const { fileStorage }: typeof nodeEntry = await import(join(source, 'clients/client/node.ts'));
  return createClient({ url: `${url}/graphql`, accessToken, storage: fileStorage(folder), autoSync: true });
}

export async function execute(client: Client, mutation: string): Promise<void> {
  const { errors } = await client.execute(mutation);
  if (errors) throw new Error(JSON.stringify(errors));
}

/** Leaves two unsent mutations: a sale, and a receipt with a reserved number. */
export async function useTill(client: Client, goOffline: () => void): Promise<void> {
  for (const query of [products, receipts]) await client.preload(query);
  await execute(client, receipt('first'));
  await client.synced();
  await execute(client, receipt('sent'));
  await client.synced();
  goOffline();
  await eventually('the till is offline', () => !client.status.get().isConnected);
  await execute(client, receipt('unsent'));
  await execute(client, sale(1, 0));
}
