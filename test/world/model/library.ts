/**
 * The clinic's leaflets: enough rows that a load has several pieces, and that a device compares digests.
 * Edition 0 imports them. Each later edition is one transaction, which revises leaflets that no other edition touches.
 * So the editions in an answer give its leaflets, whatever their order was.
 */
import type { Fault, Journal, Shelves } from './journal.ts';

export interface Leaflet {
  readonly _id: string;
  readonly shelf: number;
  readonly title: string;
  /** A deploy decides whether members read drafts. */
  readonly isDraft: boolean;
  /** It belongs to a ward without members. */
  readonly isLocked: boolean;
}

export const shelfCount = 3;
export const lastEdition = 20;
const leafletCount = 240;
const revisions = ['rewritten', 'removed', 'added', 'locked', 'unlocked', 'moved'] as const;

function leafletAt(index: number, editions: ReadonlySet<number>): Leaflet | undefined {
  const revision = revisions[Math.floor(index / lastEdition) % revisions.length];
  const isRevised = editions.has(1 + (index % lastEdition));
  if (revision === (isRevised ? 'removed' : 'added')) return undefined;
  return {
    _id: `l${index}`,
    shelf: (index + Number(isRevised && revision === 'moved')) % shelfCount,
    title: `~leaflet-${index}${isRevised && revision === 'rewritten' ? 'b' : 'a'}~`,
    isDraft: index % 7 === 0,
    isLocked: revision === (isRevised ? 'locked' : 'unlocked'),
  };
}

export function leafletsOf(editions: ReadonlySet<number>): readonly Leaflet[] {
  const length = editions.has(0) ? leafletCount : 0;
  return Array.from({ length }, (_, index) => leafletAt(index, editions) ?? []).flat();
}

export const isLeafletTitle = (value: string): boolean => value.startsWith('~leaflet-');

/** The titles that the answer lacks, or should not have. */
function wrongTitles({ editions, count, titles }: Shelves, hidesDrafts: boolean): readonly string[] {
  const isDue = ({ shelf, isLocked, isDraft }: Leaflet) => shelf < count && !isLocked && !(isDraft && hidesDrafts);
  const due = new Set(leafletsOf(editions).flatMap((leaflet) => (isDue(leaflet) ? leaflet.title : [])));
  return [...due, ...titles].filter((title) => due.has(title) !== titles.has(title));
}

/** An answer has whole editions, under one rule. */
export function* judgeShelves({ shelves, firstRuleChangeAt }: Journal): Generator<Fault> {
  for (const answer of shelves) {
    const wrong = wrongTitles(answer, false);
    if (wrong.length === 0 || (answer.at >= firstRuleChangeAt && wrongTitles(answer, true).length === 0)) continue;
    const text = `${answer.reader} is wrong about ${wrong.slice(0, 10)}, with the editions ${[...answer.editions]}`;
    yield { kind: 'torn library', text };
  }
}
