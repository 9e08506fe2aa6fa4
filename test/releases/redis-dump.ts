/**
 * The keys of a Redis as the commands that make them. Every Redis from 6.2 on runs these; an RDB file is
 * tied to a version.
 */
import type { Redis } from 'ioredis';

/** Each command with its arguments in base64. */
export type RedisDump = readonly (readonly [command: string, ...values: string[]])[];

export async function dumpRedis(redis: Redis): Promise<RedisDump> {
  const dump: RedisDump[number][] = [];
  for (const key of (await redis.keys('*')).sort()) {
    const add = (command: string, values: readonly (Buffer | string)[]) =>
      dump.push([command, ...[key, ...values].map((value) => Buffer.from(value).toString('base64'))]);
    const type = await redis.type(key);
    if (type === 'string') add('SET', [(await redis.getBuffer(key)) ?? '']);
    else if (type === 'hash') add('HSET', buffersIn(await redis.callBuffer('HGETALL', key)));
    else if (type === 'stream') {
      for (const [id, fields] of await redis.xrangeBuffer(key, '-', '+')) add('XADD', [id, ...fields]);
    } else throw new Error(`${key} is a ${type}: teach dumpRedis this type`);
    const milliseconds = await redis.pttl(key);
    if (milliseconds > 0) add('PEXPIRE', [`${milliseconds}`]);
  }
  return dump;
}

function buffersIn(reply: unknown): readonly Buffer[] {
  if (Array.isArray(reply) && reply.every((item) => Buffer.isBuffer(item))) return reply;
  throw new Error('the reply is not a list of strings');
}

export async function loadRedis(redis: Redis, dump: RedisDump): Promise<void> {
  await redis.flushall();
  await Promise.all(
    dump.map(([command, ...values]) => redis.call(command, ...values.map((value) => Buffer.from(value, 'base64')))),
  );
}
