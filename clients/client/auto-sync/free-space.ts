/** Makes room in a full storage by dropping kept queries with their rows. That needs no server. */
import type { Steps } from '../../../replica/environment/turns.ts';
import { needMetBy } from '../../device/needs/needs.ts';
import { Needs } from '../../device/needs/planned-needs.ts';
import type { Session } from '../session/session.ts';
import { narrow } from './eviction.ts';
import type { KeptQueries } from './kept-queries.ts';
import type { Surveys } from './surveys.ts';

/** Each step is a commit, so a thousand queries must not take a thousand steps. */
const droppedShare = 0.25;

/** @returns whether a query was dropped */
export async function freeSpace(session: Session, kept: KeptQueries, surveys: Surveys): Promise<boolean> {
  let hasDropped = false;
  do {
    const unused = [...kept.all].filter(([key]) => !kept.isInUse(key)).sort(([, a], [, b]) => a.usedAt - b.usedAt);
    if (unused.length === 0 || session.signal.aborted) break;
    kept.drop(unused.slice(0, Math.ceil(droppedShare * unused.length)).map(([key]) => key));
    hasDropped = true;
    await kept.saved();
    await session.store.reshape(() => dropUnneededRows(session, kept, surveys));
  } while (!session.store.copy.isSaved);
  return hasDropped;
}

function* dropUnneededRows(session: Session, kept: KeptQueries, surveys: Surveys): Steps<void> {
  const { copy } = session.store;
  const needs = new Needs();
  surveys.notice();
  for (const [key, query] of kept.all) {
    const survey = yield* surveys.of(key, query);
    if (survey === undefined) return;
    needs.addAll(survey.needs);
  }
  const queued = session.shown.engine?.rowsOfOutbox() ?? [];
  const unpinned = copy.scopes.filter(
    ({ isDerived, key, collection }) =>
      isDerived && !queued.some((row) => row.collection === collection && copy.has(key, row.id)),
  );
  const remainders = unpinned.map((scope) => {
    const { family, members } = needMetBy(scope);
    return [scope.key, members.filter((member) => needs.has(family, member))] as const;
  });
  yield* narrow(session, new Map(remainders));
}
