/**
 * The trace contexts of writes over Redis pub/sub. They use the connections of appends and of entries, and so keep
 * their order with these. Not through `Subscriber`, which drops its connection if Redis refuses a channel.
 */
import { tracingLimits } from '../../common/limits/telemetry.ts';
import type { Logger } from '../../common/logger.ts';
import type { TraceChannel } from '../gossip/trace-channel.ts';
import type { Connection } from './connection/connection.ts';
import { explained } from './connection/problems.ts';

export interface RedisTraceOptions {
  readonly channel: string;
  readonly writer: Connection;
  readonly follower: Connection;
  readonly logger: Logger;
}

export function redisTraceChannel(
  { channel, writer, follower, logger }: RedisTraceOptions,
  received: (text: string) => void,
): TraceChannel {
  let hasWarned = false;
  // The log reports an outage.
  const failed = (error: unknown) => {
    if (hasWarned || !/\bNOPERM\b/.test(String(error))) return;
    hasWarned = true;
    logger.warn(
      { channel, problem: explained(error) },
      'Redis refuses the channel of traces: they end at this replica',
    );
  };
  const subscribe = () => {
    if (follower.ready) follower.subscribe([channel]).catch(failed);
  };
  follower.onMessage((name, bytes) => {
    if (name === channel) received(bytes.toString());
  });
  follower.watch(subscribe);
  subscribe();
  return { send: (text) => void writer.publish(channel, Buffer.from(text)).catch(failed) };
}

/** A read of the log uses another connection, and may overtake its entries' contexts. A ping's reply follows them. */
export function contextsReceived(follower: Connection): Promise<void> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, tracingLimits.contextWaitMilliseconds);
    const end = () => resolve(clearTimeout(timer));
    follower.redis.ping().then(end, end);
  });
}
