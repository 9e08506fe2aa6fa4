/** Foresees the start that stops because a replica has no disk, and its Redis may lose writes (P34). */
import { logLimits } from '../../common/limits/log.ts';
import { needsDisk } from '../../replica/log/needs-disk.ts';
import { parseRedisUrl } from '../../replica/redis/connection/address.ts';
import { durabilityOf } from '../../replica/redis/durability.ts';
import { keysOf } from '../../replica/redis/keys.ts';
import type { Configuration } from '../config/configuration.ts';

type Settings = Pick<Configuration, 'dataFolder' | 'redisUrl' | 'redisIsDurable' | 'namespace'>;

/** Connects to Redis only for such a replica. @throws {ConfigurationError} the server would not start */
export async function checkDurability(settings: Settings, warn: (warning: string) => void): Promise<void> {
  const { dataFolder, redisUrl, redisIsDurable, namespace } = settings;
  if (dataFolder !== undefined || redisUrl === undefined || redisIsDurable) return;
  const address = parseRedisUrl(redisUrl);
  const { Connection } = await import('../../replica/redis/connection/connection.ts');
  const connection = new Connection({
    address,
    key: keysOf(namespace, address.database).log,
    name: 'tideline:check',
    commandTimeoutMilliseconds: logLimits.readDeadlineMilliseconds,
    failed() {},
  });
  try {
    await connection.tried;
    const durability = await durabilityOf(connection.redis, address);
    if (durability.kind === 'volatile') throw needsDisk(durability.cause);
    if (durability.kind === 'unknown')
      warn('REDIS_URL was not checked, as Redis does not answer here. Without DATA_DIR, it must be durable');
  } finally {
    connection.close();
  }
}
