/** A site on Redis watches its connections, and reconnects. */
import { describe, expect, it, onTestFinished } from 'vitest';
import type { Logger } from '../../../common/logger.ts';
import { batch, transaction } from '../../../replica/contracts/transactions.ts';
import { openRedisSite, type RedisSite } from '../../../replica/redis/site.ts';
import { freePort } from '../../servers/free-port.ts';
import { startProxy } from '../../servers/proxy.ts';
import { type RedisServer, startRedis } from '../../servers/redis.ts';
import { timerMilliseconds } from '../../servers/wait.ts';
import { connected, quiet } from './sites.ts';

const nowhere = await freePort();

/** The upper bound for "about two seconds". */
const soonMilliseconds = 3_000;

async function openServer(): Promise<RedisServer> {
  const server = await startRedis();
  onTestFinished(() => server[Symbol.asyncDispose]());
  return server;
}

function openSite(url: string, logger: Logger = quiet): RedisSite {
  const site = openRedisSite({ url, namespace: 'test', logger });
  onTestFinished(() => site.close());
  return site;
}

describe('the connection to Redis', () => {
  it('reports its loss when Redis is killed, and its return', async () => {
    const server = await openServer();
    const { log } = openSite(server.url);
    await connected(log);

    const lost = timerMilliseconds(connected(log, false));
    await server.kill();
    expect(await lost).toBeLessThan(soonMilliseconds);

    await server.restart();
    expect(await timerMilliseconds(connected(log))).toBeLessThan(soonMilliseconds);
  });

  it('reports its loss when Redis is suspended with open sockets, and its return', async () => {
    const server = await openServer();
    const { log } = openSite(server.url);
    await connected(log);

    server.pause();
    expect(await timerMilliseconds(connected(log, false))).toBeLessThan(soonMilliseconds);

    server.resume();
    expect(await timerMilliseconds(connected(log))).toBeLessThan(soonMilliseconds);
  });

  it.each(['cut', 'freeze'] as const)('reports its loss when the network fails (%s), and its return', async (fault) => {
    const server = await openServer();
    await using proxy = await startProxy(server);
    const { log } = openSite(`redis://127.0.0.1:${proxy.port}`);
    await connected(log);

    proxy[fault]();
    expect(await timerMilliseconds(connected(log, false))).toBeLessThan(soonMilliseconds);

    proxy.heal();
    expect(await timerMilliseconds(connected(log))).toBeLessThan(soonMilliseconds);
    expect(await log.head()).toBeUndefined();
  });

  it('can be opened while Redis is away, logs that once, and connects when Redis is there', async () => {
    const server = await openServer();
    await server.stop();
    const said: string[] = [];
    const say = (fields: object, message: string) => said.push(`${message} ${JSON.stringify(fields)}`);
    const { log } = openSite(server.url, { info: say, warn: say, error: say });

    await expect(log.head()).rejects.toMatchObject({ code: 'LOG_UNAVAILABLE', refused: true });
    await expect.poll(() => said).toHaveLength(1);
    await server.restart();
    await connected(log);

    expect(await log.head()).toBeUndefined();
    expect(said).toHaveLength(2);
    expect(said[0]).toContain('ECONNREFUSED');
    expect(said[1]).toContain('connected');
  });

  it('uses user, password and database, and never logs the password', async () => {
    const server = await openServer();
    await server.client.acl('SETUSER', 'tide', 'on', '>top%secret', '~*', '&*', '+@all');
    const said: string[] = [];
    const say = (fields: object, message: string) => said.push(`${message} ${JSON.stringify(fields)}`);
    const logger = { info: say, warn: say, error: say };

    const { log } = openSite(`redis://tide:top%25secret@127.0.0.1:${server.port}/3`, logger);
    await connected(log);
    await log.create('log');
    const wrong = openSite(`redis://tide:top%25secre@127.0.0.1:${server.port}/3`, logger);
    await expect.poll(() => said.join()).toContain('WRONGPASS');

    await server.client.select(3);
    expect(await server.client.hget('{test}:log', 'id')).toBe('log');
    await expect(wrong.log.head()).rejects.toMatchObject({ code: 'LOG_UNAVAILABLE' });
    expect(said.join()).not.toContain('secre');
  });

  it('sends the scripts again after Redis has forgotten them', async () => {
    const server = await openServer();
    const { log } = openSite(server.url);
    await connected(log);
    const head = await log.create('log');
    await log.append(batch(transaction('a.x', 1)), head, 'secret');

    await server.client.script('FLUSH');

    expect(await log.append(batch(transaction('a.x', 2)), head, 'secret')).toHaveLength(1);
    expect(await log.read('log', 0, 10)).toHaveLength(2);
  });

  it('closes at once in any state', async () => {
    const server = await openServer();
    const [open, away] = [openSite(server.url), openSite(`redis://127.0.0.1:${nowhere}`)];
    await connected(open.log);
    server.pause();

    expect(await timerMilliseconds(Promise.all([open.close(), away.close()]))).toBeLessThan(500);
    await expect(open.log.head()).rejects.toMatchObject({ code: 'LOG_UNAVAILABLE' });
  });
});
