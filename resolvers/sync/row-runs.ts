/**
 * All rows of a scope in the order of `changes`, in runs that fill an event. Pure.
 * A run is encoded once for all devices that get it. A change replaces only the runs that it touches.
 */
import { syncLimits } from '../../common/limits/devices.ts';
import { partitionPoint } from '../../replica/values/binary-search.ts';
import { compareStrings } from '../../replica/values/value.ts';
import type { SyncRow } from './rows.ts';
import { shared } from './shared-json.ts';

export interface PlacedRow {
  /** The log position of the last transaction that changed this row. */
  readonly position: number;
  readonly id: string;
  readonly sent: SyncRow;
  /** The length of its JSON. */
  readonly bytes: number;
  /** What a large document takes in memory, which can be many times that length. */
  readonly documentBytes: number;
  /** Their records are read when the row is sent. */
  readonly attachments: readonly string[] | undefined;
}

export class Run {
  readonly rows: readonly PlacedRow[];
  readonly sent: readonly SyncRow[];
  readonly bytes: number;
  readonly hasAttachments: boolean;

  constructor(rows: readonly PlacedRow[]) {
    this.rows = rows;
    this.sent = shared(rows.map(({ sent }) => sent));
    this.bytes = rows.reduce((sum, { bytes }) => sum + bytes, 0);
    this.hasAttachments = rows.some(({ attachments }) => attachments !== undefined);
  }
}

export const comparePlaces = (one: PlacedRow, other: PlacedRow): number =>
  one.position - other.position || compareStrings(one.id, other.id);

/** @param rows in their order */
export function runsOf(rows: readonly PlacedRow[]): Run[] {
  const mostBytes = Math.min(syncLimits.firstEventBytes, syncLimits.eventBytes);
  const runs: Run[] = [];
  let start = 0;
  let bytes = 0;
  for (const [place, row] of rows.entries()) {
    if (place > start && (bytes + row.bytes > mostBytes || place - start >= syncLimits.pageRows)) {
      runs.push(new Run(rows.slice(start, place)));
      start = place;
      bytes = 0;
    }
    bytes += row.bytes;
  }
  if (start < rows.length) runs.push(new Run(rows.slice(start)));
  return runs;
}

/**
 * @param changed by id, the present row; undefined if there is none
 * @returns the same list if no row differs
 */
export function changedRuns(runs: readonly Run[], changed: ReadonlyMap<string, PlacedRow | undefined>): readonly Run[] {
  if (changed.size === 0) return runs;
  const added = [...changed.values()].filter((row) => row !== undefined).sort(comparePlaces);
  const next: Run[] = [];
  let loose: PlacedRow[] = [];
  let isSame = true;
  for (const [place, run] of runs.entries()) {
    const following = runs[place + 1]?.rows[0];
    const isWithin = (at: number) => !following || comparePlaces(added[at] ?? following, following) < 0;
    const own = added.splice(0, partitionPoint(0, added.length, isWithin));
    const kept = run.rows.filter(({ id }) => !changed.has(id));
    const rows = own.length === 0 ? kept : [...kept, ...own].sort(comparePlaces);
    const isKept = rows.length === run.rows.length && rows.every((row, at) => isSameRow(row, run.rows[at]));
    isSame &&= isKept;
    // A short run joins its changed neighbour, so runs do not crumble.
    if (isKept && (loose.length === 0 || 2 * run.bytes > syncLimits.firstEventBytes)) {
      next.push(...runsOf(loose), run);
      loose = [];
    } else loose = loose.concat(rows);
  }
  return isSame && added.length === 0 ? runs : [...next, ...runsOf(loose.concat(added))];
}

function isSameRow(row: PlacedRow, other: PlacedRow | undefined): boolean {
  if (row === other) return true;
  return row.position === other?.position && JSON.stringify(row.sent) === JSON.stringify(other.sent);
}
