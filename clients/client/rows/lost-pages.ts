/**
 * When a site is restored from a backup, the sync drops or changes the device's newer rows. The device keeps their
 * former values in pages. They are suspects until the server has judged whether the restore lost them.
 */
import { lostRowLimits } from '../../../common/limits/devices.ts';
import type { Loss } from '../../../common/loss-verdicts.ts';
import type { Steps } from '../../../replica/environment/turns.ts';
import type { SyncRow } from '../../../resolvers/sync/rows.ts';

export type FormerRow = Pick<SyncRow, 'value' | 'attachments'> & Partial<Pick<Loss, 'after' | 'owners'>>;

/** A page is stored as one entry, is judged in one request, and is one member of `status.lost`. */
export interface Page {
  readonly collection: string;
  /** @see ScopeChange.lostToken */
  readonly token: string;
  /** False while the rows are only suspects, which the app does not get. */
  readonly isJudged: boolean;
  readonly rows: readonly FormerRow[];
  /** @see LostRows.withheld */
  readonly withheld?: number;
}

/** The channel on which the tabs of a store tell each other that the pages have changed. */
export const lostChannelOf = (device: string): string => `tideline lost ${device}`;

/** The ids and records of the files that a page's rows name. */
export const filesOf = ({ rows }: Page) => rows.flatMap(({ attachments = {} }) => Object.entries(attachments));

export function* pagesOf(collection: string, token: string, suspects: Iterable<SyncRow>): Steps<readonly Page[]> {
  const pages: Page[] = [];
  let rows: FormerRow[] = [];
  let room = 0;
  for (const { conflicts: _, ...row } of suspects) {
    const { length } = JSON.stringify(row.value);
    if (length > room || rows.length === lostRowLimits.pageRows) {
      rows = [];
      room = lostRowLimits.pageCharacters;
      pages.push({ collection, token, isJudged: false, rows });
      yield;
    }
    rows.push(row);
    room -= length;
  }
  return pages;
}
