/** Runs first in each process of zero-cache. */
import { Server } from 'node:net';

// Zero listens on all interfaces, and has no setting for that.
Server.prototype.listen = new Proxy(Server.prototype.listen, {
  apply(listen, server, [options, ...rest]: unknown[]) {
    if (typeof options !== 'object') throw new Error('cannot keep this call of listen on loopback');
    return Reflect.apply(listen, server, [{ ...options, host: '127.0.0.1' }, ...rest]);
  },
});

// Its workers are detached, and must not outlive a bench that is killed.
process.on('disconnect', () => process.exit());
