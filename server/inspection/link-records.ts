/**
 * The record of a link, which the replica with the connection keeps in the log for the others. Pure: it says what a
 * record means, and what to write to it. Each look repairs what a concurrent write of another replica has broken.
 */

import { linkStatusLimits } from '../../common/limits/linked-sites.ts';
import { logLimits } from '../../common/limits/log.ts';
import type { LinkState, SpokeLinkStatus } from '../../resolvers/link-status.ts';

/** What changes with each write that crosses, and so is stored only now and then. */
export type Figures = {
  readonly backlog: number | null;
  readonly waitingDocuments: number | null;
  readonly lagSeconds: number | null;
  readonly clockAheadSeconds: number | null;
};

export const noFigures: Figures = { backlog: null, waitingDocuments: null, lagSeconds: null, clockAheadSeconds: null };

export type TokenFacts = { readonly kind: string | null; readonly tokenExpiresAt: number | null };

/** Times are milliseconds since 1970. */
export type LinkRecord = Figures &
  TokenFacts & {
    readonly state: LinkState;
    readonly since: number;
    /** When the link ceased to follow; null while it follows. */
    readonly behindSince: number | null;
    /** The one with the connection; null while the link is offline. */
    readonly replica: string | null;
    readonly connectedAt: number | null;
    readonly storedAt: number;
    readonly problem: string | null;
    readonly problemAt: number | null;
    /** The `problemAt` of the last problem that left its connection open. */
    readonly hinderedAt?: number;
    /** The `connectedAt` of a connection that has not caught up. Earlier releases neither set nor clear it. */
    readonly catchingUpAt?: number | null;
  };

/** A working connection of this replica. */
export interface Sighting {
  readonly state: Exclude<LinkState, 'OFFLINE'>;
  readonly connectedAt: number;
  readonly figures: Figures;
  readonly isCatchingUp?: boolean | undefined;
  /** What waits for the operator although the connection lasts. */
  readonly problem?: string | undefined;
}

/** What this replica knows of a link at one look. */
export interface Look {
  readonly replica: string;
  readonly now: number;
  readonly token: TokenFacts;
  readonly sighting: Sighting | undefined;
  /** When its last connection ended, if it had one. A replica that was cut off stores that late. */
  readonly endedAt?: number | undefined;
  /** Of an attempt or a connection that has ended since the look before. */
  readonly problem: string | undefined;
}

export const neverLinked = (since: number): LinkRecord => ({
  ...{ ...noFigures, kind: null, tokenExpiresAt: null, problem: null, problemAt: null },
  ...{ state: 'OFFLINE', since, behindSince: since, replica: null, connectedAt: null, storedAt: since },
});

/** A record as it would be if its replica had been able to store the end of its connection. */
export function abandoned(record: LinkRecord, lastHeardAt: number, problem: string): LinkRecord {
  const at = Math.max(record.storedAt, lastHeardAt);
  return { ...record, ...offline(record, at), problem, problemAt: at };
}

const offline = (record: LinkRecord, at: number) =>
  ({
    ...{ ...noFigures, clockAheadSeconds: record.clockAheadSeconds, replica: null, connectedAt: null },
    state: 'OFFLINE',
    since: record.state === 'OFFLINE' ? record.since : at,
    behindSince: record.behindSince ?? at,
  }) as const;

/** The fields to write; undefined if the record says enough. @param record undefined if there is none yet */
export function changeOf(record: LinkRecord | undefined, look: Look): Partial<LinkRecord> | undefined {
  const { now, token, sighting } = look;
  const problem = sighting?.problem ?? look.problem;
  const hindrance = sighting?.problem !== undefined && { hinderedAt: now };
  const former = record ? corrected(record, now) : neverLinked(now);
  const standing = standingOf(former, look);
  const isNews = problem !== former.problem || (former.problemAt ?? 0) < (standing ?? former).since;
  const trouble = problem !== undefined && isNews ? { problem, problemAt: now, ...hindrance } : undefined;
  if (record === former && !standing && !trouble) return undefined;
  // The state is the business of the replica that has the connection.
  const correctsOwn = record !== former && former.replica === look.replica;
  if (!standing && !correctsOwn && former.state !== 'OFFLINE') return trouble;
  return { ...former, ...standing, ...trouble, ...token, storedAt: now };
}

/** Corrects the times from a clock that was ahead, which would hide the link's lag and its later problems. */
function corrected(record: LinkRecord, now: number): LinkRecord {
  const times = ['since', 'behindSince', 'problemAt', 'hinderedAt'] as const;
  const wrong = times.filter((key) => (record[key] ?? 0) > now + logLimits.clockDriftMilliseconds);
  return wrong.length === 0 ? record : { ...record, ...Object.fromEntries(wrong.map((key) => [key, now])) };
}

function standingOf(former: LinkRecord, { replica, now, sighting, endedAt = now }: Look) {
  const isOwn = former.replica === replica;
  if (sighting === undefined) return isOwn ? offline(former, endedAt) : undefined;
  const { state, connectedAt, figures } = sighting;
  // A connection that is half dead lives on for a while beside its successor.
  if (!isOwn && former.connectedAt !== null && former.connectedAt >= connectedAt) return undefined;
  const isSame = isOwn && former.state === state && former.connectedAt === connectedAt;
  const catchingUpAt = sighting.isCatchingUp ? connectedAt : null;
  const progress = catchingUpAt !== (former.catchingUpAt ?? null) && { catchingUpAt };
  if (isSame && !progress && !isDue(former, figures, now)) return undefined;
  const behindSince = state === 'FOLLOWING' ? null : (former.behindSince ?? now);
  return { ...figures, ...progress, state, since: isSame ? former.since : now, behindSince, replica, connectedAt };
}

function isDue(former: LinkRecord, figures: Figures, now: number): boolean {
  const { figuresMilliseconds, renewalMilliseconds } = linkStatusLimits;
  const age = Math.abs(now - former.storedAt);
  const keys = ['backlog', 'waitingDocuments', 'lagSeconds', 'clockAheadSeconds'] as const;
  const changed = keys.filter((key) => former[key] !== figures[key]);
  // The first figures, and the end of a backlog, do not wait. Its beginning does, so this is seldom.
  if (changed.some((key) => former[key] === null) || (changed.includes('backlog') && figures.backlog === 0))
    return true;
  return age >= (changed.length > 0 ? figuresMilliseconds : renewalMilliseconds);
}

export function statusOf(name: string, record: LinkRecord, now: number): SpokeLinkStatus {
  return {
    name,
    state: record.state,
    sinceMilliseconds: record.since,
    lagSeconds: Math.max(record.lagSeconds ?? 0, (now - (record.behindSince ?? now)) / 1_000),
    problem: record.problem ?? undefined,
    problemAtMilliseconds: record.problemAt ?? undefined,
    ...(record.hinderedAt === record.problemAt && record.hinderedAt >= record.since && { isHindered: true }),
    replica: record.replica ?? undefined,
    tokenExpiresAtMilliseconds: record.tokenExpiresAt ?? undefined,
    clockAheadSeconds: record.clockAheadSeconds ?? undefined,
    kind: record.kind ?? undefined,
    backlog: record.backlog ?? undefined,
    waitingDocuments: record.waitingDocuments ?? undefined,
  };
}
