/** Pure functions that choose the lost rows to ask the server about, and apply its verdicts to the pages. */
import { lostRowLimits } from '../../../common/limits/devices.ts';
import type { LossVerdict } from '../../../common/loss-verdicts.ts';
import { attachmentIdsIn } from '../../../uploads/records/attachments.ts';
import { sameJson } from '../../device/results.ts';
import { idOf } from '../../sync/row-changes.ts';
import type { FormerRow, Page } from '../rows/lost-pages.ts';

export type Verdicts = ReadonlyMap<FormerRow, LossVerdict>;

/** Picks consecutive pages of about one full page's size in all. @param fraction from 0 to 1: where they begin */
export function sampleOf(pages: readonly Page[], fraction: number): readonly Page[] {
  const start = Math.floor(fraction * pages.length);
  const sample: Page[] = [];
  let room = lostRowLimits.pageCharacters;
  for (const page of [...pages.slice(start), ...pages.slice(0, start)]) {
    if (room <= 0) break;
    sample.push(page);
    room -= JSON.stringify(page).length;
  }
  return sample;
}

/** @returns the pages that change, by id. Undefined stands for a page that has become empty and must be deleted. */
export function judgedPages(pages: ReadonlyMap<string, Page>, verdicts: Verdicts): Map<string, Page | undefined> {
  const erased = erasedAmong(pages.values(), verdicts);
  const changes = new Map<string, Page | undefined>();
  for (const [id, page] of pages) {
    if (!page.isJudged && !page.rows.every((row) => verdicts.has(row))) continue;
    const partOf = page.isJudged ? keptPart : lostPart;
    const rows = page.rows.filter((row) => !erased.has(row)).flatMap((row) => partOf(row, verdicts.get(row)) ?? []);
    if (page.rows.every((row, place) => row === rows[place])) continue;
    const isWithheld = (row: FormerRow) => verdicts.get(row) === 'WITHHELD' && !erased.has(row);
    const withheld = (page.withheld ?? 0) + page.rows.filter(isWithheld).length;
    changes.set(id, rows.length + withheld === 0 ? undefined : { ...page, isJudged: true, rows, withheld });
  }
  return changes;
}

/** For a row that is already listed. It stays even if later writes supersede it, as the app may be restoring it. */
function keptPart(row: FormerRow, verdict: LossVerdict | undefined): FormerRow | undefined {
  const isAsBefore = typeof verdict === 'object' && verdict.hidden.length === 0 && sameJson(verdict.after, row.after);
  return verdict === undefined || verdict === 'SUPERSEDED' || isAsBefore ? row : lostPart(row, verdict);
}

/** @returns the row without the fields that its user may no longer read; undefined if the row is not lost */
function lostPart(row: FormerRow, verdict: LossVerdict | undefined): FormerRow | undefined {
  if (typeof verdict !== 'object') return undefined;
  const { after, hidden, owners } = verdict;
  const value = Object.fromEntries(Object.entries(row.value).filter(([key]) => !hidden.includes(key)));
  if (row.attachments === undefined) return { value, after, owners };
  const named = new Set(attachmentIdsIn(JSON.stringify(value)));
  const attachments = Object.fromEntries(Object.entries(row.attachments).filter(([id]) => named.has(id)));
  return { value, after, owners, attachments };
}

/**
 * The erased rows, and all rows that these own. The server cannot follow an erasure through owners that it has lost.
 */
function erasedAmong(pages: Iterable<Page>, verdicts: Verdicts): ReadonlySet<FormerRow> {
  const erased = new Set<FormerRow>();
  for (const [row, verdict] of verdicts) if (verdict === 'ERASED') erased.add(row);
  if (erased.size === 0) return erased;
  const { names, dependentsByName } = ownershipIn(pages, verdicts);
  // A set's iteration also visits the members that are added meanwhile, so this follows chains of owners.
  for (const row of erased) for (const dependent of dependentsByName.get(names.get(row)) ?? []) erased.add(dependent);
  return erased;
}

function ownershipIn(pages: Iterable<Page>, verdicts: Verdicts) {
  const names = new Map<FormerRow, string>();
  const dependentsByName = new Map<string | undefined, Set<FormerRow>>();
  for (const { collection, rows } of pages)
    for (const row of rows) {
      names.set(row, `${collection} ${idOf(row)}`);
      const verdict = verdicts.get(row);
      const { owners = [] } = typeof verdict === 'object' ? verdict : row;
      for (const name of owners.map((owner) => `${owner.collection} ${owner.id}`))
        dependentsByName.set(name, (dependentsByName.get(name) ?? new Set<FormerRow>()).add(row));
    }
  return { names, dependentsByName };
}
