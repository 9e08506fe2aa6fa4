/**
 * A site counts as connected only once its connection is as the URL demands, for example in the right database. Until
 * then it says why.
 */
import { execFileSync } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { connect, createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { openRedisSite } from '../../../replica/redis/site.ts';
import { freePort } from '../../servers/free-port.ts';
import { program } from '../../servers/programs.ts';
import { type RedisServer, startRedis } from '../../servers/redis.ts';
import { connected } from './sites.ts';

/** Opens a site. `problems` has each problem that it logged. */
function open(url: string) {
  const problems: string[] = [];
  const warn = (fields: object) => 'problem' in fields && problems.push(String(fields.problem));
  const site = openRedisSite({ url, namespace: 'test', logger: { info: () => {}, warn, error: () => {} } });
  onTestFinished(() => site.close());
  return { ...site, problems };
}

async function refused(url: string): Promise<{ readonly problems: readonly string[]; readonly problem: string }> {
  const { log, problems } = open(url);
  await expect.poll(() => problems.length).toBeGreaterThan(0);
  await expect(log.head()).rejects.toThrow('Redis cannot be reached');
  await expect(log.create('log', 1_000)).rejects.toThrow('Redis cannot be reached');
  return { problems, problem: log.problem ?? '' };
}

const withUser = ({ url }: RedisServer, user: string) => url.replace('://', `://${user}@`);

describe('a connection to Redis', () => {
  it('fails for a missing database, and writes to no other one', async () => {
    await using server = await startRedis();
    const { problem } = await refused(`${server.url}/99`);
    expect(problem).toMatch(/no database with the number in REDIS_URL.*DB index is out of range/);
    expect(await server.client.dbsize()).toBe(0);
  });

  it('fails for a database that its user may not select', async () => {
    await using server = await startRedis();
    await server.client.acl('SETUSER', 'tide', 'on', '>secret', '~*', '&*', '+@all', '-select');
    const { problem } = await refused(`${withUser(server, 'tide:secret')}/1`);
    expect(problem).toMatch(/lacks a right.*"Rights".*NOPERM.*select/);
    expect(await server.client.dbsize()).toBe(0);
  });

  it('succeeds once the database may be selected', async () => {
    await using server = await startRedis();
    await server.client.acl('SETUSER', 'tide', 'on', '>secret', '~*', '&*', '+@all', '-select');
    const { log } = open(`${withUser(server, 'tide:secret')}/1`);
    await expect.poll(() => log.problem).toMatch(/lacks a right/);
    await server.client.acl('SETUSER', 'tide', '+select');
    await connected(log);
    expect(log.problem).toBeUndefined();
    await log.create('log', 1_000);
    expect(await server.client.dbsize()).toBe(0);
    await server.client.select(1);
    expect(await server.client.dbsize()).toBeGreaterThan(0);
  });

  it('with a wrong or missing password reports that, without the password', async () => {
    await using server = await startRedis();
    await server.configure('requirepass', 'right');
    const wrong = await refused(withUser(server, ':wrong-secret'));
    expect(wrong.problem).toMatch(/refuses the user and password of REDIS_URL.*WRONGPASS/);
    expect([wrong.problem, ...wrong.problems].join()).not.toContain('wrong-secret');
    expect((await refused(server.url)).problem).toMatch(/requires a password: give it in REDIS_URL.*NOAUTH/);
  });

  it('to an address where nothing listens reports the address', async () => {
    const port = await freePort();
    const { problem } = await refused(`redis://127.0.0.1:${port}`);
    expect(problem).toContain(`Redis at 127.0.0.1:${port} cannot be used: connect ECONNREFUSED`);
  });

  it('over TLS to a server with an untrusted certificate reports that', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'tideline-tls-'));
    const [key, certificate] = [join(folder, 'key.pem'), join(folder, 'cert.pem')];
    const subject = ['-subj', '/CN=127.0.0.1', '-days', '1', '-nodes'];
    execFileSync(
      program('openssl'),
      ['req', '-x509', '-newkey', 'rsa:2048', '-keyout', key, '-out', certificate, ...subject],
      {
        stdio: 'ignore',
      },
    );
    const tlsPort = await freePort();
    const settings = {
      'tls-port': String(tlsPort),
      'tls-cert-file': certificate,
      'tls-key-file': key,
      'tls-auth-clients': 'no',
    };
    await using _ = await startRedis({ settings });
    expect((await refused(`rediss://127.0.0.1:${tlsPort}`)).problem).toMatch(
      /certificate.*not trusted.*NODE_EXTRA_CA_CERTS/,
    );
    await rm(folder, { recursive: true });
  });

  it('can use a Unix socket, with database, user and password', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'tideline-socket-'));
    const unixsocket = join(folder, 'redis.sock');
    await using server = await startRedis({ settings: { unixsocket } });
    await server.client.acl('SETUSER', 'tide', 'on', '>secret', '~*', '&*', '+@all');
    const { log } = open(`redis+unix://tide:secret@${unixsocket}?db=2`);
    await connected(log);
    await log.create('log', 1_000);
    await server.client.select(2);
    expect(await server.client.dbsize()).toBeGreaterThan(0);
    const missing = await refused(`redis+unix://${join(folder, 'missing.sock')}`);
    expect(missing.problem).toContain('missing.sock cannot be used: connect ENOENT');
    await rm(folder, { recursive: true });
  });

  it('is replaced if its replies are out of step with its commands', async () => {
    await using server = await startRedis();
    /** Sockets on which an extra answer comes before the next real one. */
    const disturbed = new Set<Socket>();
    const opened: Socket[] = [];
    /** Sockets that have answered a ping, so that no other request is in flight on them. */
    const settled = new Set<Socket>();
    const proxy = createServer((client) => {
      const target = connect(server.port, '127.0.0.1');
      client.pipe(target);
      target.on('data', (chunk) => {
        if (String(chunk).includes('tideline ')) settled.add(client);
        if (disturbed.delete(client)) client.write('+PONG\r\n');
        client.write(chunk);
      });
      target.on('close', () => client.destroy());
      for (const socket of [client, target]) socket.on('error', () => socket.destroy());
      opened.push(client);
    });
    await new Promise<void>((listening) => proxy.listen(0, '127.0.0.1', listening));
    const address = proxy.address();
    const port = typeof address === 'object' && address !== null ? address.port : 0;
    const { log, problems } = open(`redis://127.0.0.1:${port}`);
    await connected(log);
    await expect.poll(() => settled.size).toBe(4);
    for (const socket of opened) disturbed.add(socket);
    await expect.poll(() => problems).toContain('the replies of Redis are out of step');
    await expect.poll(() => opened.length).toBe(8);
    await connected(log);
    await log.create('log', 1_000);
    expect(await log.head()).toMatchObject({ log: 'log', position: 0 });
    proxy.close();
  });
});
