/** P34. The refusal that the start, `tideline check` and `tideline doctor` share. */
import { ConfigurationError } from '../../common/errors.ts';

/** Why a replica without a disk does not start with a log that may lose writes. */
export const needsDisk = (cause: string): ConfigurationError =>
  new ConfigurationError([
    (name) =>
      `${name('DATA_DIR')}: it is empty, so only Redis would have the answered writes, but ${cause}. Name a folder, or, if Redis loses no write even in a crash or a failover, set ${name('REDIS_IS_DURABLE')}=true`,
  ]);
