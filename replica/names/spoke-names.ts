/** The names of spokes, and of their origins. */
import type { DotName } from '../crdt/delta.ts';
import type { Context, Origin } from '../crdt/version.ts';
import { noOthers } from '../crdt/version.ts';

/** A dot alone would not do: a hub's replica may be named like a spoke. */
const infix = '.spoke.';
const longestReplicaName = 64;

export const spokeNameInWords = '1 to 32 letters, digits, _ or -';

export const isSpokeName = (name: string): boolean => /^[A-Za-z0-9_-]{1,32}$/.test(name);

/** The name under which a replica of a spoke runs. */
export const replicaNameAt = (spoke: string, replica: string): string =>
  `${spoke}${infix}${replica}`.slice(0, longestReplicaName);

/** The name under which a replica of a hub runs: a host may be called `web.spoke.example.org`. */
export const replicaNameAtHub = (replica: string): string => replica.replace(/\.spoke(?:\.|$)/g, '-spoke-');

/** Undefined for an origin of a hub, or of a site without links. */
export function spokeOf(origin: Origin): string | undefined {
  const dot = origin.indexOf('.');
  return origin.startsWith(infix, dot) ? origin.slice(0, dot) : undefined;
}

/** A causal context without a position. It means the same in every log, so it never needs a translation. */
export const contextAfter = (numberBefore: number): Context => ({
  log: '-',
  position: 0,
  numberBefore,
  others: noOthers,
});

/** The id of the document in which the hub keeps a refused write (S7). */
export const refusalId = ({ origin, number }: DotName): string => `${origin}:${number}`;
