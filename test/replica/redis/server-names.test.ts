/** A cluster behind fronts that end TLS, need a server name, and have a certificate for that name alone. */
import { randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { connect } from 'node:net';
import tls from 'node:tls';
import { expect, it, onTestFinished, vi } from 'vitest';
import { openRedisSite } from '../../../replica/redis/site.ts';
import { writeCertificate } from '../../servers/certificate.ts';
import { startRedisCluster } from '../../servers/redis-cluster.ts';
import { eventually } from '../../servers/wait.ts';
import { temporaryFolder } from '../replicas.ts';
import { connected, documentedRights, listenOnLoopback, quiet } from './sites.ts';

it('stores chunks of any size on all nodes, also after a slot has moved', { timeout: 60_000 }, async () => {
  await using folder = await temporaryFolder();
  const files = await writeCertificate(folder.path, 'redis', 'DNS:localhost');
  const [cert, key] = [await readFile(files.certificate), await readFile(files.key)];
  // As NODE_EXTRA_CA_CERTS does for a new process.
  const { createSecureContext } = tls;
  const trust = vi
    .spyOn(tls, 'createSecureContext')
    .mockImplementation((given) => createSecureContext({ ...given, ca: cert }));
  onTestFinished(() => trust.mockRestore());

  await using cluster = await startRedisCluster({ settings: { 'proto-max-bulk-len': '1mb' } });
  const fronts = new Map<number, number>();
  for (const node of cluster.masters) {
    const port = await listenOnLoopback((socket) => {
      const client = new tls.TLSSocket(socket, {
        isServer: true,
        SNICallback: (name, use) => use(null, createSecureContext(name === 'localhost' ? { cert, key } : {})),
      });
      const server = connect(node.port, '127.0.0.1');
      client.pipe(server).pipe(client);
      for (const one of [client, server]) one.on('error', () => socket.destroy());
    });
    fronts.set(node.port, port);
    await node.client.acl('SETUSER', 'tide', ...documentedRights('test'), '+cluster|slots');
  }
  const chunkKey = (index: number) => `test:snapshot:${'a'.repeat(32)}:${index}`;
  const former = await cluster.ownerOf(chunkKey(0));
  for (const node of cluster.masters) await node.configure('cluster-announce-port', `${fronts.get(node.port)}`);
  await eventually('all nodes announce the fronts', async () => {
    const known = await Promise.all(cluster.masters.map(({ client }) => client.cluster('NODES')));
    return known.every((nodes) => [...fronts.values()].every((port) => String(nodes).includes(`:${port}@`)));
  });

  const url = `rediss+cluster://tide:password@localhost:${fronts.get(former.port)}`;
  const { log, snapshots, close } = openRedisSite({ url, namespace: 'test', logger: quiet });
  onTestFinished(close);
  await connected(log);
  const put = async (index: number) => {
    const bytes = randomBytes(index % 2 === 0 ? 1_500_000 : 10);
    await snapshots.putChunk('a'.repeat(32), index, bytes, 60_000);
    expect(bytes.equals((await snapshots.readChunk('a'.repeat(32), index)) ?? Buffer.alloc(0))).toBe(true);
  };
  for (let index = 1; index < 9; index += 1) await put(index);
  for (const { client } of cluster.masters) expect(await client.keys(`${chunkKey(0).slice(0, -1)}?`)).not.toEqual([]);

  await cluster.moveSlot(chunkKey(0));
  await put(0);

  const next = await cluster.ownerOf(chunkKey(0));
  expect(next).not.toBe(former);
  expect(await next.client.exists(chunkKey(0))).toBe(1);
});
