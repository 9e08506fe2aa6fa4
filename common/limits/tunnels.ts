import { kibibyte } from './units.ts';

/** The limits of tunnels, which carry the messages of a WebSocket in HTTP requests. */
export const tunnelLimits = {
  /** How long a read waits for messages. Many gateways give up on a request after 25 or 30 seconds. */
  waitMilliseconds: 20_000,
  /** A tunnel ends after so long without a request. Until then, a client goes on where its line was cut. */
  abandonedMilliseconds: 45_000,
  /** What one read may bring, and what a tunnel takes from its session before the client confirms it. */
  readCharacters: 256 * kibibyte,
  /** What one write may bring. Common firewalls block bodies above 8 kB. */
  writeCharacters: 4 * kibibyte,
  /** The memory of a tunnel besides its messages. */
  overheadBytes: 16 * kibibyte,
  /** A read waits in steps, so that it notices when the replica with the tunnel has died. */
  stepMilliseconds: 4_000,
  /** How long that replica may take to answer another, besides the wait. */
  relayMilliseconds: 2_000,
  /** The tabs of a browser that may keep a read waiting. HTTP/1.1 gives all of them together six connections. */
  waitingTabs: 3,
} as const;
