/** Says what keeps the answered writes of a replica on Redis through a crash (P34). */
import type { LogDurability } from '../../replica/log/log.ts';
import { needsDisk } from '../../replica/log/needs-disk.ts';
import type { Finding } from '../../resolvers/inspection.ts';
import type { Configuration } from '../config/configuration.ts';
import { advice, fault, good } from './findings.ts';

export function judgeDurability(
  durability: LogDurability,
  { dataFolder, redisIsDurable }: Pick<Configuration, 'dataFolder' | 'redisIsDurable'>,
): Finding {
  if (durability.kind === 'durable') return good('Redis has every write on its disk before it answers');
  const cause = durability.kind === 'volatile' ? durability.cause : 'Redis did not show its settings';
  if (redisIsDurable) return advice(`REDIS_IS_DURABLE is set, although ${cause}: unset it unless you are sure`);
  if (dataFolder === undefined) return fault(needsDisk(cause).message);
  return good(`This replica flushes each write itself, as ${cause}`);
}
