import type { Logger } from '../../common/logger.ts';

export const silentLogger: Logger = { info: () => undefined, warn: () => undefined, error: () => undefined };
