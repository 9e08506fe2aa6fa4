/**
 * A line by satellite, for `node --import`: `localhost` has an IPv4 and an IPv6 address, a handshake takes
 * HANDSHAKE_MILLISECONDS, and IPv6 has no route. Loopback has no slow handshakes, so this delays Node's own call.
 */
import dns from 'node:dns';
import { constants } from 'node:os';

const addresses = [
  { address: '127.0.0.1', family: 4 },
  { address: '::1', family: 6 },
];
const { lookup } = dns;
dns.lookup = (name, options, found) =>
  name === 'localhost' && options.all ? process.nextTick(found, null, addresses) : lookup(name, options, found);

const { prototype } = process.binding('tcp_wrap').TCP;
const { connect, close } = prototype;
const timers = new WeakMap();
Object.assign(prototype, {
  connect6: () => -constants.errno.ENETUNREACH,
  connect(...args) {
    timers.set(
      this,
      setTimeout(() => connect.apply(this, args), Number(process.env.HANDSHAKE_MILLISECONDS)),
    );
    return 0;
  },
  close(...args) {
    clearTimeout(timers.get(this));
    return close.apply(this, args);
  },
});
