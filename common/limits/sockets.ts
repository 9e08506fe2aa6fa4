import { kibibyte, mebibyte } from './units.ts';

/** The limits of WebSockets, event streams and their subscriptions. */
export const socketLimits = {
  /** The sizes of compressed messages on a socket. The largest holds the event loop for some tens of milliseconds. */
  leastCompressedMessageBytes: kibibyte,
  mostCompressedMessageBytes: 4 * mebibyte,
  /** WebSockets in total, subscriptions per socket, and how long a socket may wait before connection_init. */
  sockets: 20_000,
  subscriptionsPerSocket: 1_000,
  /**
   * How long handshakes and new subscriptions give way to all arriving sockets. Clients give up after some tens of
   * seconds.
   */
  handshakeWaitMilliseconds: 10_000,
  connectionInitMilliseconds: 5_000,
  /** Unsent bytes of a connection at which the next response or event ends it: its client does not read. */
  socketUnsentBytes: 64 * mebibyte,
  /**
   * The same for all connections together, including what is being sent; and as a share of the heap, to leave memory
   * for the rest of the process.
   */
  socketsBufferedBytes: 512 * mebibyte,
  socketsBufferedHeapShare: 1 / 4,
  /** The memory that a queued message takes besides its bytes. */
  frameOverheadBytes: 512,
  /** Messages other than operations: a ping, a pong or a connection_init with a token needs no more. */
  plainMessageCharacters: 64 * kibibyte,
  /**
   * Subscriptions in total. One that shares its topic takes about 2 kB, besides its socket. `subscribedHeapShare`
   * limits larger ones.
   */
  subscriptions: 100_000,
  /** The share of the heap for subscriptions that wait for their start. */
  waitingHeapShare: 0.15,
  /** New subscriptions are refused at this part of the heap at which writes are refused. */
  subscribedHeapShare: 0.8,
  /** The query and variables of one subscription together: they are kept as long as it is open. */
  subscriptionCharacters: mebibyte,
  /** Unsent bytes of a connection above which no more events are written to it: they are merged until it reads. */
  connectionUnsentBytes: 64 * kibibyte,
  /** Frames up to this size are copied for each reader; larger ones are shared, at the price of a second write. */
  copiedFrameBytes: 4 * kibibyte,
  /** How long a client may read nothing, besides the time that a slow line needs for the bytes already sent. */
  unreadMilliseconds: 10_000,
  slowestBytesPerSecond: 16 * kibibyte,
  /**
   * A client that receives a message in pieces pings while it reads. It gets this much longer for its next ping, at any
   * speed.
   */
  reportMilliseconds: 30_000,
  /** The interval at which the progress of each connection is checked: short enough for the limits above. */
  lookMilliseconds: 3_000,
  /** The operating system accepts more only after it has sent a good part of its buffer: this much on a slow line. */
  takenAtOnceBytes: 256 * kibibyte,
  /** The buffers of both operating systems for one connection: Linux has at most 4 MiB to send and 6 MiB to receive. */
  systemBufferBytes: 10 * mebibyte,
  /** Events that may wait on a connection behind one that is still being executed, before they are merged. */
  queuedEvents: 1_024,
  /** How long events may wait for their execution on an overloaded server, before later ones are merged. */
  queuedMilliseconds: 1_000,
  /** A cache of first events, for clients that subscribe to the same at once: after a restart there are many. */
  sharedFirstBytes: 16 * mebibyte,
  /** The memory of one of them besides its response: its key and objects. */
  sharedFirstOverheadBytes: kibibyte,
  /**
   * The interval of pings on a WebSocket, which is closed if the client does not answer, and of comments on an event
   * stream. It is short enough that proxies do not close idle connections.
   */
  signOfLifeMilliseconds: 12_000,
  /** Unread events of a `transactions` subscription. They cannot be merged, so above this the stream ends. */
  unreadTransactions: 10_000,
} as const;
