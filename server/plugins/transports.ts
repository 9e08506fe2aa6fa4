/** Connects the transports with the plugins. */
import type { IncomingMessage } from 'node:http';
import { TLSSocket } from 'node:tls';
import type { GraphQLSchema } from 'graphql';
import type { Logger } from '../../common/logger.ts';
import type { Closers } from '../../replica/store/closers.ts';
import type { Intercept } from '../execution/interceptor.ts';
import type { PluggedTransports } from '../http/router.ts';
import { PluggedHttp } from './http.ts';
import { PluggedOperation, type PluginServices } from './operations.ts';
import { Plugins } from './plugins.ts';
import { withoutHttp } from './results.ts';

export type Plug = (services: Omit<PluginServices, 'plugins' | 'schema' | 'logger'>) => PluggedTransports;

/** @throws {DefinitionError} a plugin fails, or asks for what the server cannot do */
export function openPlugins(given: readonly unknown[], schema: GraphQLSchema, logger: Logger, closers: Closers): Plug {
  const plugins = new Plugins(given, schema, logger);
  closers.push(() => plugins.close());
  return (others) => {
    const services = { ...others, plugins, schema, logger };
    return {
      graphqlHandler: (options) => new PluggedHttp(services, options),
      interceptorOf: (upgrade) => interceptorOf(services, upgrade),
    };
  };
}

/**
 * Each operation gets a POST request with the headers of the upgrade, and the token of the socket: plugins tell their
 * callers apart by that header.
 */
function interceptorOf(services: PluginServices, { headers, url, socket }: IncomingMessage): Intercept {
  const address = `${socket instanceof TLSSocket ? 'https' : 'http'}://${headers.host}${url}`;
  const { Request } = services.plugins.fetchAPI;
  const given = Object.entries(headers).flatMap(([name, value]) =>
    name === 'authorization' ? [] : [[name, String(value)]],
  );
  return async (asked, transport, { authorization, connectionParams }) => {
    const request = new Request(address, {
      method: 'POST',
      headers: { ...Object.fromEntries(given), ...(authorization !== undefined && { authorization }) },
    });
    const context = { request, connectionParams };
    const answered = await new PluggedOperation(services, asked, context, transport).answer();
    if ('result' in answered) return { ...answered, result: withoutHttp(answered.result) };
    answered.start(answered.events);
    return answered.subscription;
  };
}
