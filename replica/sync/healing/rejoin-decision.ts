/** Decides what a replica does if the log does not continue at its head (P44). Pure. */

import type { Head, Origin } from '../../crdt/version.ts';
import { isAncestor } from '../../history/closed-logs.ts';
import { markAtStart } from '../../log/entry.ts';
import { isGrown } from '../../log/ids.ts';
import type { ClosedLog, Manifest } from '../../log/snapshots.ts';

/** The history of this replica: its prefix. */
export interface OwnHistory {
  readonly head: Head;
  readonly origins: ReadonlyMap<Origin, number>;
  readonly closedLogs: readonly ClosedLog[];
}

/** A point from which a log can be read, and the last number by origin at that point. */
export interface Beginning {
  readonly head: Head;
  readonly origins: ReadonlyMap<Origin, number>;
}

/** The current log, and its manifest if it has one. */
export interface Found {
  readonly head: Head;
  readonly manifest: Manifest | undefined;
  /**
   * A point of the stored log up to which this replica has everything: a beginning, otherwise the end; undefined if
   * there is none.
   */
  readonly shared: Beginning | undefined;
}

/** The points at which the stored part of a log may begin, the earliest first. The log is trimmed up to one of them. */
export function beginningsOf({ log }: Head, manifest: Manifest | undefined): readonly Beginning[] {
  const begun = isGrown(log) ? [] : [{ head: { log, position: 0, mark: markAtStart(log) }, origins: new Map() }];
  const generations = [manifest?.before, manifest?.generation].flatMap((generation) =>
    generation?.begin.log === log ? [{ head: generation.begin, origins: generation.origins }] : [],
  );
  return [...begun, ...generations];
}

/**
 * P44. `load`: load the current log's state, and append what it lacks. `heal`: this replica has everything that the
 * current log began with, so it may replace that log. `stop`: take no part.
 */
export function decideRejoin(own: OwnHistory, there: Found | undefined): 'load' | 'heal' | 'stop' {
  if (!there) return 'heal';
  // This replica has nothing to lose.
  if (own.origins.size === 0) return 'load';
  const closedLogs = there.manifest?.closedLogs ?? [];
  const isSameLog = there.head.log === own.head.log;
  if (!isSameLog && closedLogs.some(({ log }) => log === own.head.log)) return 'load';
  if (there.shared) return 'heal';
  if (isSameLog || own.closedLogs.some(({ log }) => log === there.head.log)) return 'load';
  const ancestors = new Set(own.closedLogs.filter(isAncestor).map(({ log }) => log));
  return closedLogs.some((closed) => isAncestor(closed) && ancestors.has(closed.log)) ? 'load' : 'stop';
}
