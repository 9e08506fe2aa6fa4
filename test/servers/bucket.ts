/** A real S3-compatible server for tests: SeaweedFS on free loopback ports, with one bucket in a folder of its own. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  CreateBucketCommand,
  GetObjectCommand,
  ListMultipartUploadsCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  S3Client,
} from '@aws-sdk/client-s3';
import { startChild } from './child.ts';
import { freePort } from './free-port.ts';
import { program } from './programs.ts';
import { eventually } from './wait.ts';

export interface BucketServer extends AsyncDisposable {
  /** The environment of a Tideline server that keeps its attachments there. */
  readonly environment: Readonly<Record<'BLOB_STORE' | 'AWS_ENDPOINT_URL', string>> & Readonly<Record<string, string>>;
  readonly port: number;
  readonly name: string;
  /** A client with every right. */
  readonly client: S3Client;
  /** @returns the keys of all objects */
  keys(): Promise<readonly string[]>;
  /** @returns the keys of the multipart uploads that were neither completed nor aborted */
  unfinishedKeys(): Promise<readonly string[]>;
}

const Bucket = 'attachments';
const credentials = { accessKeyId: 'tideline', secretAccessKey: 'the-secret-of-the-tests' };
const keyVariables = { AWS_ACCESS_KEY_ID: credentials.accessKeyId, AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey };

export async function startBucket(): Promise<BucketServer> {
  const folder = await mkdtemp(join(tmpdir(), 'tideline-bucket-'));
  const port = await freePort();
  const ports = await portsOfServices(port);
  const args = argumentsFor(folder, ports);
  const endpoint = `http://127.0.0.1:${port}`;
  const client = new S3Client({ endpoint, region: 'us-east-1', forcePathStyle: true, credentials, maxAttempts: 1 });
  const child = startChild(program('weed'), args, { cwd: folder, env: { ...process.env, ...keyVariables } });
  await child.said('Start Seaweed S3 API Server');
  await eventually('the bucket stores objects', () => storesObjects(client), 50_000);
  return {
    environment: { BLOB_STORE: `s3://${Bucket}/site`, AWS_ENDPOINT_URL: endpoint, ...keyVariables },
    port,
    name: Bucket,
    client,
    keys: async () => keysOf((await client.send(new ListObjectsV2Command({ Bucket }))).Contents),
    unfinishedKeys: async () => keysOf((await client.send(new ListMultipartUploadsCommand({ Bucket }))).Uploads),
    async [Symbol.asyncDispose]() {
      client.destroy();
      await child.end('SIGKILL');
      await rm(folder, { recursive: true, force: true });
      // No option moves these sockets into the folder.
      for (const { service, grpc } of ports) await rm(`/tmp/seaweedfs-${service}-grpc-${grpc}.sock`, { force: true });
    },
  };
}

type Ports = readonly { readonly service: string; readonly http: number; readonly grpc: number }[];

/** One process runs the four services of SeaweedFS. */
async function portsOfServices(portOfS3: number): Promise<Ports> {
  const ports = [{ service: 's3', http: portOfS3, grpc: await freePort() }];
  for (const service of ['master', 'volume', 'filer'])
    ports.push({ service, http: await freePort(), grpc: await freePort() });
  return ports;
}

const argumentsFor = (folder: string, ports: Ports): string[] => [
  ...['server', '-s3', `-dir=${folder}`, '-ip=127.0.0.1', '-s3.port.iceberg=0'],
  ...ports.flatMap(({ service, http, grpc }) => [`-${service}.port=${http}`, `-${service}.port.grpc=${grpc}`]),
  ...['-filer.localSocket=filer.socket', '-s3.localSocket=s3.socket'],
  ...['-master.peers=none', '-volume.max=100', '-volume.minFreeSpace=0'],
];

/**
 * The server answers before its services have found each other. Its second write waits until it has run for 15 seconds.
 */
async function storesObjects(client: S3Client): Promise<boolean> {
  const probe = { Bucket, Key: 'probe' };
  // After a first attempt, the bucket may exist.
  await client.send(new CreateBucketCommand({ Bucket })).catch(() => {});
  try {
    for (const Body of ['first', 'second']) await client.send(new PutObjectCommand({ ...probe, Body }));
    return (await (await client.send(new GetObjectCommand(probe))).Body?.transformToString()) === 'second';
  } catch {
    return false;
  }
}

const keysOf = (objects: readonly { readonly Key?: string | undefined }[] = []): string[] =>
  objects.flatMap(({ Key }) => Key ?? []);
