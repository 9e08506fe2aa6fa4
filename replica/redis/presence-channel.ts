/**
 * The messages of presence over Redis pub/sub. They have two connections of their own, so that neither their number nor
 * a refusal of their channels affects the log.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { shutdownLimits } from '../../common/limits/shutdown.ts';
import type { Logger } from '../../common/logger.ts';
import type { PresenceChannel, PresenceHandlers } from '../gossip/presence-channel.ts';
import type { Connection } from './connection/connection.ts';
import { explained } from './connection/problems.ts';
import type { Keys } from './keys.ts';

export interface RedisPresenceOptions {
  readonly keys: Keys;
  /** The channel closes both. */
  readonly sender: Connection;
  readonly listener: Connection;
  readonly logger: Logger;
}

/** `isAbsent` publishes this message only to count subscribers. It is not valid on the channel, so they drop it. */
const probe = Buffer.from('?');

export class RedisPresenceChannel implements PresenceChannel {
  readonly #options: RedisPresenceOptions;
  readonly #name: string;
  readonly #handlers: PresenceHandlers;
  #state: 'unsubscribed' | 'subscribing' | 'subscribed' = 'unsubscribed';
  #lastSent: Promise<unknown> | undefined;
  #hasWarned = false;

  constructor(options: RedisPresenceOptions, name: string, handlers: PresenceHandlers) {
    const { sender, listener } = options;
    this.#options = options;
    this.#name = name;
    this.#handlers = handlers;
    listener.onMessage((_, bytes) => handlers.received(bytes));
    listener.watch(() => {
      this.#state = 'unsubscribed';
      void this.#subscribe();
    });
    sender.watch(() => this.#tellIfConnected());
  }

  send(to: string | undefined, bytes: Uint8Array): void {
    const { keys, sender } = this.#options;
    // So each heartbeat tries again after a refusal.
    if (this.#state === 'unsubscribed') void this.#subscribe();
    // Others would wait for the answers of a replica that does not hear them.
    if (!this.#isConnected) return;
    const message = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    const channel = to === undefined ? keys.presence : keys.presenceTo(to);
    this.#lastSent = sender.publish(channel, message).catch((error: unknown) => this.#failed(error));
  }

  /**
   * Redis answers PUBLISH with the number of subscribers, so a probe reveals whether the replica still listens. The
   * direct command, PUBSUB NUMSUB, is not among those that the manual tells operators to allow in their Redis ACL.
   */
  async isAbsent(name: string): Promise<boolean> {
    const { keys, sender } = this.#options;
    if (!this.#isConnected) return false;
    const receivers = await sender.publish(keys.presenceTo(name), probe).catch(() => undefined);
    return receivers === 0;
  }

  async close(): Promise<void> {
    const { sender, listener } = this.#options;
    listener.close();
    await Promise.race([this.#lastSent, sleep(shutdownLimits.goodbyeMilliseconds, undefined, { ref: false })]);
    sender.close();
  }

  get #isConnected(): boolean {
    return this.#state === 'subscribed' && this.#options.sender.ready;
  }

  async #subscribe(): Promise<void> {
    const { keys, listener } = this.#options;
    if (!listener.ready) return;
    this.#state = 'subscribing';
    try {
      await listener.subscribe([keys.presence, keys.presenceTo(this.#name)]);
    } catch (error) {
      this.#state = 'unsubscribed';
      this.#failed(error);
      return;
    }
    this.#state = 'subscribed';
    this.#tellIfConnected();
  }

  #tellIfConnected(): void {
    if (this.#isConnected) this.#handlers.connected();
  }

  /** The connections of the log report an outage. */
  #failed(error: unknown): void {
    if (this.#hasWarned || !/\bNOPERM\b/.test(String(error))) return;
    this.#hasWarned = true;
    const { keys, logger } = this.#options;
    logger.warn(
      { channels: `${keys.presence}*`, problem: explained(error) },
      'Redis refuses the channels of presence: this replica shows only its own clients',
    );
  }
}
