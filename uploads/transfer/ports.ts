/** The options of the transfer: it opens nothing itself, and its clock is passed in. */

import type { Logger } from '../../common/logger.ts';
import type { Timers } from '../../replica/environment/timers.ts';
import type { Channel } from '../../replica/gossip/channel.ts';
import type { Blobs } from '../blobs/blobs.ts';

export interface TransferOptions {
  /** This replica's address on the channel. */
  readonly id: string;
  readonly channel: Channel;
  readonly blobs: Blobs;
  /** The ids of the other live replicas. */
  readonly peers: () => readonly string[];
  /** When the site was last written to, in milliseconds since 1970; undefined if nobody knows. */
  readonly lastWriteAt: () => number | undefined;
  readonly timers: Timers;
  /** Returns this many random bytes. */
  readonly random: (bytes: number) => Uint8Array;
  readonly logger: Logger;
}

/** S21. The bytes of a content at this site's hub, from an offset on. They end early if the hub does not give them. */
export type HubSource = (offset: number, signal: AbortSignal) => AsyncIterable<Uint8Array>;

/** Counts since the start. */
export interface TransferCounters {
  malformedMessages: number;
  requestsDropped: number;
  bytesServed: number;
  bytesFetched: number;
  fetchesCompleted: number;
  fetchesUnavailable: number;
}

/** What the parts of a transfer share. */
export interface TransferContext extends Omit<TransferOptions, 'channel'> {
  /** Never rejects, as lost messages are requested again. False if the message could not be handed over. */
  readonly send: (to: string | undefined, message: Uint8Array) => Promise<boolean>;
  readonly counters: TransferCounters;
}
