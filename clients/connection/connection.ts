/** A connection that has all its code. The device client brings that of the socket with its second chunk (V98). */
import { BaseConnection, type ConnectionOptions } from './base-connection.ts';
import * as sockets from './sockets.ts';

export type { ConnectionOptions, RequestOptions } from './base-connection.ts';
export type { Answer } from './http.ts';

export class Connection extends BaseConnection {
  constructor(options: ConnectionOptions) {
    super(options, { loaded: sockets, load: async () => sockets });
  }
}
