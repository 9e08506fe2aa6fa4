import { logLimits } from '../../common/limits/log.ts';
import { newLogId } from '../../replica/log/ids.ts';
import { openRedisSite } from '../../replica/redis/site.ts';
import { random } from '../../replica/store/machine.ts';
import { connected, quiet } from '../replica/redis/sites.ts';
import { type RedisServer, type RedisServerOptions, startRedis } from './redis.ts';

/**
 * Starts a Redis with the empty log that the first server of the default namespace would create. That server would
 * first wait three seconds for a peer that knows a log.
 */
export async function startRedisWithLog(options?: RedisServerOptions): Promise<RedisServer> {
  const redis = await startRedis(options);
  const site = openRedisSite({ url: redis.url, namespace: 'tideline', logger: quiet });
  await connected(site.log);
  await site.log.create(newLogId(random), logLimits.newLogKeepMilliseconds);
  await site.close();
  return redis;
}
