/** Sites on Redis, for the tests of their adapters. */
import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import { onTestFinished } from 'vitest';
import { LogUnavailableError } from '../../../common/errors.ts';
import type { Logger } from '../../../common/logger.ts';
import { batch, transactions } from '../../../replica/contracts/transactions.ts';
import type { Head } from '../../../replica/crdt/version.ts';
import type { Log } from '../../../replica/log/log.ts';
import { openRedisSite, type RedisSite } from '../../../replica/redis/site.ts';
import { readPage } from '../../guide/pages.ts';
import type { RedisServer } from '../../servers/redis.ts';
import { eventually } from '../../servers/wait.ts';

export const quiet: Logger = { info: () => {}, warn: () => {}, error: () => {} };

/** Resolves when the log is connected, or, if `asked` is false, disconnected. */
export async function connected(log: Log, asked = true): Promise<void> {
  await new Promise<void>((become) => {
    const watch: Disposable = log.watchConnection((now) => {
      if (now !== asked) return;
      become();
      queueMicrotask(() => watch[Symbol.dispose]());
    });
  });
}

/** Appends transactions of `a.x`, and repeats after a refusal. @returns the number of entries made */
export async function appendAtLast(log: Log, seen: Head, first: number, last: number): Promise<number> {
  let made = 0;
  await eventually(`${first} to ${last} are appended`, async () => {
    try {
      made = (await log.append(batch(...transactions('a.x', first, last)), seen, 'secret')).length;
      return true;
    } catch (error) {
      if (error instanceof LogUnavailableError) return false;
      throw error;
    }
  });
  return made;
}

/** Waits until the log can be read. @returns the positions at which its entries end */
export async function positionsAtLast(log: Log): Promise<readonly number[]> {
  let found: readonly number[] = [];
  await eventually('the log can be read', async () => {
    found = (await log.read('log', 0, 10).catch(() => [])).map(({ last }) => last);
    return found.length > 0;
  });
  return found;
}

/** Resolves when a replica of the server has all present data. */
export async function replicated({ client }: RedisServer): Promise<void> {
  // WAIT covers only the writes of its own connection.
  await client.set('{test}:nothing', '', 'PX', 1);
  if ((await client.wait(1, 10_000)) !== 1) throw new Error('no replica follows');
}

/** Resolves when a heartbeat of a site arrives. Earlier messages may be lost while the subscription is renewed. */
export async function hearing({ gossip }: RedisSite, heard: readonly string[]): Promise<void> {
  await eventually('heartbeats are heard', () => {
    gossip.sendHeartbeat(Buffer.from('alive'));
    return heard.includes('heartbeat alive');
  });
}

/** A channel of presence that sends to itself. */
export function presenceEcho({ openPresenceChannel }: RedisSite) {
  const heard = new Set<string>();
  const channel = openPresenceChannel('a', { received: (bytes) => heard.add(`${Buffer.from(bytes)}`), connected() {} });
  return {
    /** Resolves when a message to all, and one to this replica, have arrived. */
    comes: (text: string) =>
      eventually('messages of presence are heard', () => {
        for (const to of [undefined, 'a']) channel.send(to, Buffer.from(`${text} to ${to ?? 'all'}`));
        return heard.has(`${text} to all`) && heard.has(`${text} to a`);
      }),
    isAbsent: (name: string) => channel.isAbsent(name),
    [Symbol.asyncDispose]: () => channel.close(),
  };
}

/** The rules of the user in docs/guide/redis.md, for a namespace. */
export function documentedRights(namespace: string): readonly string[] {
  const rules = /^user tideline (on .*)$/m.exec(readPage('docs/guide/redis.md'))?.[1] ?? '';
  return rules.replaceAll('tideline', namespace).split(' ');
}

/** Listens until the test has finished. @returns the port */
export async function listenOnLoopback(accepted: (socket: Socket) => void): Promise<number> {
  const server = createServer(accepted).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const address = server.address();
  return typeof address === 'object' && address !== null ? address.port : 0;
}

/** Opens a site that can be held with `await using`, as concurrent tests have no common `onTestFinished`. */
export function siteAt(url: string, logger: Logger = quiet): RedisSite & AsyncDisposable {
  const site = openRedisSite({ url, namespace: 'test', logger });
  return Object.assign(site, { [Symbol.asyncDispose]: () => site.close() });
}

export async function connectedSite(url: string): Promise<RedisSite & AsyncDisposable> {
  const site = siteAt(url);
  await connected(site.log);
  return site;
}

/** A logger that keeps the fields of its lines. */
export function recordingLogger(): { readonly logger: Logger; said(): string } {
  const lines: string[] = [];
  const say = (fields: object) => void lines.push(JSON.stringify(fields));
  return { logger: { info: say, warn: say, error: say }, said: () => lines.join() };
}
