/** How far one scope has come on its way to the next whole version. Pure. */
import type { ScopeChange } from '../../resolvers/sync/rows.ts';
import type { KeyedScope } from '../client/rows/scopes.ts';

/** From where the server brings the scope's rows up to date. */
export type Resume =
  /** The device has not yet looked for the scope's rows among those of its other scopes. */
  | { readonly kind: 'unseeded' }
  | { readonly kind: 'start' }
  /** `size` is that of a window at the token. */
  | { readonly kind: 'token'; readonly token: string; readonly size: number | undefined }
  /** V36. `rounds` counts the summaries that have reached the server, and brought no row. */
  | { readonly kind: 'summary'; readonly differences: number; readonly rounds: number; readonly hasArrived?: true };

/**
 * An added scope loads beside the main subscription, and then joins it:
 *
 *   waiting ──▶ (the number of its load's run) ──▶ loaded ──▶ joining ──▶ main
 *
 * A scope is dormant if this tab does not want it. Another tab may still ask for it until the next whole version.
 */
export type Lane = 'main' | 'waiting' | number | 'loaded' | 'joining' | 'dormant';

/** The changes that wait for a whole version, newest first. */
export interface Pieces {
  readonly change: ScopeChange;
  readonly earlier: Pieces | undefined;
  readonly count: number;
}

export interface Track {
  readonly scope: KeyedScope;
  readonly lane: Lane;
  /** Whether the last whole version has the scope. The pieces then apply to its rows. */
  readonly isShown: boolean;
  readonly resume: Resume;
  readonly pieces?: Pieces | undefined;
  /** The rows that have come since the last whole version. */
  readonly received: number;
  /** About what `received` will be, if the server has said so. */
  readonly total?: number | undefined;
  /** About how many rows the scope has, if the pieces begin it anew. */
  readonly rows?: number | undefined;
}

/** After so many, the line does not last for the comparison that the scope needs. A load gets through any line. */
const mostRounds = 6;

export const bySummary = (differences = 0): Resume => ({ kind: 'summary', differences, rounds: 0 });

export const sizeOf = ({ size, first }: KeyedScope): number | undefined => size ?? first;

const byToken = (token: string, scope: KeyedScope): Resume => ({ kind: 'token', token, size: sizeOf(scope) });

export const withPiece = (earlier: Pieces | undefined, change: ScopeChange): Pieces => ({
  change,
  earlier,
  count: (earlier?.count ?? 0) + 1,
});

/** Oldest first. */
export function changesIn(pieces: Pieces | undefined): readonly ScopeChange[] {
  const changes: ScopeChange[] = [];
  for (let piece = pieces; piece !== undefined; piece = piece.earlier) changes.push(piece.change);
  return changes.reverse();
}

/** A scope of a whole version. */
export const shownTrack = (scope: KeyedScope, token: string | undefined): Track => ({
  scope,
  lane: 'main',
  isShown: true,
  resume: token === undefined ? bySummary() : byToken(token, scope),
  received: 0,
});

export function changed(track: Track, change: ScopeChange): Track {
  const { after, due, differs, joined, ...piece } = change;
  const { initial, rows = [], removed = [] } = piece;
  const rowsBefore = initial ? 0 : track.rows;
  const received = track.received + rows.length;
  const total = due === undefined ? track.total : track.received + due;
  const isEmpty = Object.keys(piece).length === 1;
  return {
    ...track,
    lane: joined ? 'main' : track.lane,
    resume: resumeAfter(track, change, Math.max(0, (total ?? 0) - received)),
    pieces: isEmpty ? track.pieces : withPiece(initial ? undefined : track.pieces, piece),
    received,
    total,
    rows: rowsBefore === undefined ? undefined : rowsBefore + rows.length - removed.length,
  };
}

/** @param missing how many of the announced rows have not come */
function resumeAfter({ resume, scope }: Track, change: ScopeChange, missing: number): Resume {
  const { after, differs, initial, rows, removed } = change;
  if (after) return byToken(after, scope);
  if (differs !== undefined) return nextRound(resume, differs);
  // No former token or summary fits once rows have changed. The same event may bring a new token.
  if (initial || rows || removed) return bySummary(missing);
  if (after !== null) return resume;
  if (resume.kind === 'summary') return { ...resume, hasArrived: true };
  return resume.kind === 'token' ? bySummary() : resume;
}

function nextRound(resume: Resume, differences: number): Resume {
  const rounds = resume.kind === 'summary' ? resume.rounds + 1 : 0;
  return rounds < mostRounds ? { kind: 'summary', differences, rounds } : { kind: 'start' };
}

/**
 * The scope's attempt has ended early. A summary that has not arrived may be too large for the line, or the device may
 * be offline. The answer to a small summary tells which, and counts as a round.
 */
export function interrupted(track: Track): Track {
  const { resume } = track;
  if (resume.kind !== 'summary') return track;
  if (resume.hasArrived) return { ...track, resume: nextRound(resume, resume.differences) };
  return resume.differences > 0 ? { ...track, resume: { ...resume, differences: 0 } } : track;
}
