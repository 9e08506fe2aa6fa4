/** An app of jobs, for what releases store since 0.2.0: migrated documents, and the storage of a device in Node. */
import { join } from 'node:path';
import type { Client } from '../../clients/client/api/types.ts';
import type * as clientEntry from '../../clients/client/client.ts';
import type * as nodeEntry from '../../clients/client/node.ts';
import type * as encryptionEntry from '../../clients/encryption/encryption.ts';
import { key } from '../clients/encryption/keys.ts';
import { jwtSecret, tokenOf } from '../server/identity/tokens.ts';
import { eventually } from '../servers/wait.ts';
import type { Request } from './fixtures.ts';
import { type Served, upsert } from './scenario.ts';

const definitionsWith = (options: string) => `
import { attachment, collection, counter, defineCollections, signedIn, string } from 'tideline';

const fields = { contact: string(), first: string(), last: string(), visits: counter(), photo: attachment() };

export default defineCollections(
  { jobs: collection('Job', fields, { ${options} }) },
  { extend: (builder) => builder.objectField('Job', 'loud', (t) => t.string({ resolve: (job) => job.contact.toUpperCase() })) },
);
`;

export const unmigratedDefinitions = definitionsWith('');

export const migratedDefinitions = definitionsWith(`migrate(job) {
  if (job.contact === null || job.first !== null) return undefined;
  const [first, last] = job.contact.split(' ');
  return { first, last };
}`);

export const deviceDefinitions = definitionsWith(
  'access: { read: signedIn, create: signedIn, update: signedIn, remove: signedIn }',
);

export const deviceSettings = { JWT_SECRET: jwtSecret };

const contacts = { pump: 'Ada Lovelace', roof: 'Charles Babbage', sink: 'Mary Somerville' };

export async function fillJobs(server: Served): Promise<void> {
  for (const [_id, contact] of Object.entries(contacts)) await upsert(server, 'jobs', { _id, contact });
}

export const migratedRequests: readonly Request[] = [
  { query: '{ documents(collection: "jobs") { nodes { value conflicts { path } } } }' },
  { query: '{ jobs(where: { first: { eq: "Charles" } }) { nodes { _id last } } }' },
];

/** Only the server computes `loud`, so a device that shows it offline has kept the server's values. */
export const screen = '{ jobs(orderBy: { _id: ASC }) { nodes { _id contact visits loud } } }';

export const photo = 'the bytes of a photo';

export const annsToken = (): Promise<string> => tokenOf({ sub: 'ann', iat: 0, exp: 2 ** 33 });

/** A `scoped` device has the option `sync`, and the others have `autoSync`. */
export type StorageKind = 'plain' | 'encrypted' | 'scoped';

export const storageKinds: readonly StorageKind[] = ['plain', 'encrypted', 'scoped'];

interface DevicePlace {
  /** The folder of the source whose client runs. */
  readonly source: string;
  readonly folder: string;
  readonly kind: StorageKind;
  readonly url: string;
}

export async function openJobsClient({ source, folder, kind, url }: DevicePlace): Promise<Client> {
  const { createClient }: typeof clientEntry = await import(join(source, 'clients/client/client.ts'));
  const { fileStorage }: typeof nodeEntry = await import(join(source, 'clients/client/node.ts'));
  const token = await annsToken();
  const options = { url: `${url}/graphql`, accessToken: () => token, storage: fileStorage(folder) };
  if (kind === 'scoped') return createClient({ ...options, sync: [{ collection: 'jobs' }] });
  if (kind === 'plain') return createClient({ ...options, autoSync: true });
  const { encryptedStorage }: typeof encryptionEntry = await import(join(source, 'clients/encryption/encryption.ts'));
  return createClient({ ...options, storage: encryptedStorage(options.storage, key), autoSync: true });
}

async function execute(client: Client, fields: string): Promise<void> {
  const { errors } = await client.execute(`mutation { ${fields} { __typename } }`);
  if (errors) throw new Error(JSON.stringify(errors));
}

/** Leaves four unsent mutations, of which one has a file. With `autoSync`, it keeps a query and the server's values. */
export async function useDevice(client: Client, kind: StorageKind, goOffline: () => void): Promise<void> {
  for (const [id, contact] of Object.entries(contacts))
    await execute(client, `createJob(job: { _id: "${id}", contact: "${contact}" })`);
  await client.synced();
  if (kind !== 'scoped') await client.preload(screen);
  await client.synced();
  goOffline();
  await eventually('the device is offline', () => !client.status.get().isConnected);
  const { id } = await client.files.add(new Blob([photo]));
  await execute(client, 'updateJob(id: "pump", increment: { visits: 1 })');
  await execute(client, 'updateJob(id: "pump", increment: { visits: 10 })');
  await execute(client, `updateJob(id: "roof", set: { photo: "${id}" })`);
  await execute(client, 'removeJob(id: "sink")');
}
