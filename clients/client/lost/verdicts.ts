/** Which lost rows a device asks the server about, and what the verdicts make of them. Pure. */
import { lostRowLimits } from '../../../common/limits/devices.ts';
import type { LossVerdict } from '../../../common/loss-verdicts.ts';
import { attachmentIdsIn } from '../../../uploads/records/attachments.ts';
import { sameJson } from '../../device/results.ts';
import { idOf } from '../../sync/row-changes.ts';
import type { FormerRow, Page } from '../rows/lost-pages.ts';

export type Verdicts = ReadonlyMap<FormerRow, LossVerdict>;

/** As many pages as one full page costs to send. @param fraction from 0 to 1: where they begin */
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

/** @returns by id, the pages that change; undefined for a page with nothing left to tell */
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

/** A row that the app has got is not superseded: the app may be writing it back. */
function keptPart(row: FormerRow, verdict: LossVerdict | undefined): FormerRow | undefined {
  const isAsBefore = typeof verdict === 'object' && verdict.hidden.length === 0 && sameJson(verdict.after, row.after);
  return verdict === undefined || verdict === 'SUPERSEDED' || isAsBefore ? row : lostPart(row, verdict);
}

function lostPart(row: FormerRow, verdict: LossVerdict | undefined): FormerRow | undefined {
  if (typeof verdict !== 'object') return undefined;
  const { after, hidden, owners } = verdict;
  const value = Object.fromEntries(Object.entries(row.value).filter(([key]) => !hidden.includes(key)));
  if (row.attachments === undefined) return { value, after, owners };
  const named = new Set(attachmentIdsIn(JSON.stringify(value)));
  const attachments = Object.fromEntries(Object.entries(row.attachments).filter(([id]) => named.has(id)));
  return { value, after, owners, attachments };
}

/** The server cannot follow an erasure through owners that it has lost. */
function erasedAmong(pages: Iterable<Page>, verdicts: Verdicts): ReadonlySet<FormerRow> {
  const erased = new Set<FormerRow>();
  for (const [row, verdict] of verdicts) if (verdict === 'ERASED') erased.add(row);
  if (erased.size === 0) return erased;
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
  for (const row of erased) for (const dependent of dependentsByName.get(names.get(row)) ?? []) erased.add(dependent);
  return erased;
}
