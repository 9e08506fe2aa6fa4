/**
 * Messages between replicas over Redis pub/sub, on their own connections, so that long ones do not delay transactions.
 */
import type { Channel } from '../gossip/channel.ts';
import type { Connection } from './connection/connection.ts';
import { orUnavailable } from './connection/errors.ts';
import type { Subscriber } from './connection/subscriber.ts';
import type { Keys } from './keys.ts';

export function redisChannel(keys: Keys, replicaId: string, sender: Connection, subscriber: Subscriber): Channel {
  return {
    async send(to, bytes) {
      // A view, not a copy: copies of many chunks create garbage faster than it is collected.
      const message = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
      await orUnavailable(sender.publish(to === undefined ? keys.transfer : keys.transferTo(to), message));
    },
    subscribe(received) {
      const channels = [keys.transfer, keys.transferTo(replicaId)];
      return subscriber.add({
        received: new Map(channels.map((channel) => [channel, received])),
        interrupted: () => undefined,
      });
    },
  };
}
