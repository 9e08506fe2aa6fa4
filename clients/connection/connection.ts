/** A connection that includes the code for sockets. The device client loads that code later, with its second chunk. */
import { BaseConnection, type ConnectionOptions } from './base-connection.ts';
import { badInput } from './request-error.ts';
import * as sockets from './sockets.ts';

export type { ConnectionOptions, RequestOptions } from './base-connection.ts';
export type { Answer } from './http.ts';

export class Connection extends BaseConnection {
  constructor(options: ConnectionOptions) {
    if (Array.isArray(options.url))
      throw badInput('url: only createClient takes a list: give one address, or use client.connection');
    super(options, { loaded: sockets, load: async () => sockets });
  }
}
