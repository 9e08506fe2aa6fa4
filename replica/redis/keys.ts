/**
 * The keys and channels of a namespace (docs/internals/formats.md, "Redis"). The braces put all keys of the scripts
 * into one slot.
 */
import type { LogId } from '../crdt/version.ts';
import type { GenerationName } from '../log/snapshots.ts';

export interface Keys {
  readonly log: string;
  readonly origins: string;
  readonly manifest: string;
  /** The list of all generations that have chunks, or may have some. */
  readonly generations: string;
  /**
   * While this key exists, a new log is not trimmed, so that a replica with the site's earlier data can still read all
   * of it.
   */
  readonly kept: string;
  /** The prefix of the pieces of long requests to scripts. */
  readonly pieces: string;
  readonly deltas: string;
  readonly heartbeats: string;
  /** The channel to all replicas; transferTo is the channel to one. */
  readonly transfer: string;
  /** The same for presence, with presenceTo. */
  readonly presence: string;
  /** The channel of the trace contexts of writes. */
  readonly traces: string;
  stream(log: LogId): string;
  lease(name: string): string;
  /** The count of what a client has used. */
  usage(kind: string, client: string): string;
  /** Without braces, so that a cluster distributes the chunks. */
  chunk(generation: GenerationName, index: number): string;
  transferTo(replicaId: string): string;
  presenceTo(name: string): string;
}

/**
 * The prefix of the pieces of a long chunk: in its slot, and among the keys of snapshots, which the user may
 * write.
 */
export const piecesOfChunk = (chunk: string): string => `${chunk}:piece:{${chunk}}`;

/** @param database part of the channel names unless it is 0, as all databases of a Redis share their channels */
export function keysOf(namespace: string, database: number): Keys {
  const key = `{${namespace}}`;
  const channel = database === 0 ? key : `${key}:${database}`;
  return {
    log: `${key}:log`,
    origins: `${key}:origins`,
    manifest: `${key}:snapshot`,
    generations: `${key}:snapshots`,
    kept: `${key}:lease:keep`,
    pieces: `${key}:piece`,
    deltas: `${channel}:deltas`,
    heartbeats: `${channel}:heartbeats`,
    transfer: `${channel}:transfer`,
    presence: `${channel}:presence`,
    traces: `${channel}:traces`,
    lease: (name) => `${key}:lease:${name}`,
    usage: (kind, client) => `${key}:usage:${kind}:${client}`,
    chunk: (generation, index) => `${namespace}:snapshot:${generation}:${index}`,
    stream: (log) => `${key}:log:${log}`,
    transferTo: (replicaId) => `${channel}:transfer:${replicaId}`,
    presenceTo: (name) => `${channel}:presence:${name}`,
  };
}
