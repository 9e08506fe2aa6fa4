/** The `log` that Yoga gives to plugins, which writes to the server's log. */
import { Logger as YogaLogger } from 'graphql-yoga';
import type { Logger } from '../../common/logger.ts';
import { memoized } from '../../common/memoized.ts';

export const pluginLog = (logger: Logger): YogaLogger =>
  new YogaLogger({
    level: 'info',
    writers: [
      {
        write(level, fields, message) {
          if (level !== 'trace') logger[level]?.(fields ?? {}, message ?? '');
        },
      },
    ],
  });

/**
 * The context of a request as the hooks of HTTP see it. Its own `log` is silent, because Yoga would add a line for each
 * request, and one for each error that the server has dealt with. Plugins keep their state by a context's identity.
 */
export const contextsWith = (log: YogaLogger): ((context: object) => object) =>
  memoized((context) => new Proxy(context, { get: (_, name) => (name === 'log' ? log : Reflect.get(context, name)) }));
