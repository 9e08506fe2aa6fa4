/** Connects the transports with the plugins. */
import type { GraphQLSchema } from 'graphql';
import type { Logger } from '../../common/logger.ts';
import type { PluggedTransports } from '../http/router.ts';
import { PluggedHttp } from './http.ts';
import type { PluginServices } from './operations.ts';
import { Plugins } from './plugins.ts';
import { interceptors } from './sockets.ts';

export type Plug = (services: Omit<PluginServices, 'plugins' | 'schema' | 'logger'>) => PluggedTransports;

/** @throws {DefinitionError} a plugin fails, or asks for what the server cannot do */
export function openPlugins(
  given: readonly unknown[],
  schema: GraphQLSchema,
  logger: Logger,
  closers: AsyncDisposableStack,
): Plug {
  const plugins = new Plugins(given, schema, logger);
  closers.defer(() => plugins.close());
  return (others) => {
    const services = { ...others, plugins, schema, logger };
    return {
      graphqlHandler: (options) => new PluggedHttp(services, options),
      interceptorOf: interceptors(services),
    };
  };
}
