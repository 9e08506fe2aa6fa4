/** The port for the messages of presence between replicas. Messages may be lost, repeated and reordered. */

export interface PresenceHandlers {
  /** A message to this replica or to all, as unchecked bytes from outside, which are valid in this turn. */
  received(bytes: Uint8Array): void;
  /** Messages can be sent and received, for the first time or again. */
  connected(): void;
}

export interface PresenceChannel {
  /** Never throws, and never waits for a connection. @param to a replica's name; undefined: all replicas */
  send(to: string | undefined, bytes: Uint8Array): void;
  /**
   * Tells a replica that has left from one that is only slow. The result is true if the message broker reports that
   * no replica is subscribed under this name. It is false if one is, or if the broker cannot be reached.
   */
  isAbsent(name: string): Promise<boolean>;
  /** Hands over what was sent, if that is possible at once, and releases everything. */
  close(): Promise<void>;
}

/**
 * Nothing is opened before this call, and no handler is called in it.
 * @param name by which others address the replica
 */
export type OpenPresenceChannel = (name: string, handlers: PresenceHandlers) => PresenceChannel;
