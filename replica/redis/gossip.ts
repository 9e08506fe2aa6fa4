/** Gossip over Redis pub/sub (P12). */
import { logLimits } from '../../common/limits/log.ts';
import type { Gossip, GossipHandlers } from '../gossip/gossip.ts';
import { decodeUnlessKnown } from '../log/entry.ts';
import type { LogEntry } from '../log/log.ts';
import type { Connection } from './connection/connection.ts';
import type { Subscriber } from './connection/subscriber.ts';
import type { Keys } from './keys.ts';

export function redisGossip(keys: Keys, writer: Connection, subscriber: Subscriber): Gossip {
  return {
    subscribe(handlers) {
      const received = new Map([
        [keys.deltas, (bytes: Uint8Array) => takeEntry(bytes, handlers)],
        [keys.heartbeats, (bytes: Uint8Array) => takeHeartbeat(bytes, handlers)],
      ]);
      return subscriber.add({ received, interrupted: () => handlers.interrupted() });
    },
    sendHeartbeat(bytes) {
      writer.publish(keys.heartbeats, Buffer.from(bytes)).catch(() => undefined);
    },
  };
}

function takeEntry(bytes: Uint8Array, handlers: GossipHandlers): void {
  let entry: LogEntry | undefined;
  try {
    entry = decodeUnlessKnown(bytes, handlers.isKnown);
  } catch (error) {
    handlers.malformed(error instanceof Error ? error.message : String(error));
    return;
  }
  if (entry !== undefined) handlers.received(entry);
}

function takeHeartbeat(bytes: Uint8Array, handlers: GossipHandlers): void {
  if (bytes.length > logLimits.heartbeatBytes) handlers.malformed(`a heartbeat has ${bytes.length} bytes`);
  else handlers.heartbeat(bytes);
}
