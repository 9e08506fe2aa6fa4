/** Brings the changes of a transition to the interests of a crowd. */
import { liveLimits } from '../../common/limits/live-queries.ts';
import type { Filter } from '../../replica/query/filters/filter.ts';
import { removalReason } from '../../replica/query/live/removal-reason.ts';
import { type DocumentChange, statesOf } from '../../replica/query/live/result-change.ts';
import { concerning } from '../../replica/query/live/watches.ts';
import { costOfMatching } from '../../replica/query/plans/matching.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { both } from '../sight.ts';
import { type Transition, TurnedDocuments } from './turned-documents.ts';
import type { Crowd, Interest, SeenChange, Showing, Viewer } from './viewers.ts';

/** A viewer who catches up alone, with interests that were not followed during the transition. */
export interface Latecomer {
  readonly viewer: Viewer;
  readonly interests: readonly Interest[];
}

/** So many turned documents cost less than asking whom they concern. */
const fewDocuments = 64;

export function route(crowd: Crowd, transition: Transition, latecomer?: Latecomer): void {
  const { collection } = crowd.form;
  const written = transition.changes.get(collection);
  const deliver = (changes: readonly DocumentChange[], among = latecomer?.interests) => {
    const seen = new Map<DocumentChange, SeenChange>();
    for (const [interest, ofInterest] of among ? concernedAmong(among, changes) : crowd.interests.concerned(changes))
      for (const change of ofInterest) {
        const one = seen.getOrInsertComputed(change, () => seenChange(crowd, transition, change));
        interest.take(one);
      }
  };
  if (written !== undefined) deliver([...written.values()]);
  routeTurned(crowd, transition, latecomer, (documents, among) => {
    const unwritten = documents.filter(({ id }) => !written?.has(id));
    deliver(unwritten.map(unchanged), among);
  });
}

/** Each interest tests the changes that it takes, so an index for a single one would cost more than it saves. */
function concernedAmong(interests: readonly Interest[], changes: readonly DocumentChange[]) {
  return interests.length === 1 ? interests.map((one) => [one, changes] as const) : concerning(interests, changes);
}

/** Finds the turned documents along the references, or by the filters of the interests, whichever reads fewer. */
function routeTurned(
  crowd: Crowd,
  transition: Transition,
  latecomer: Latecomer | undefined,
  deliver: (documents: readonly StoredDocument[], among?: readonly Interest[]) => void,
): void {
  const { collection } = crowd.form;
  const turned = new TurnedDocuments(crowd, transition);
  if (turned.isEmpty) return;
  const delivers = (filter: Filter | undefined, most: number, among?: readonly Interest[]): boolean => {
    const documents = filter && turned.matches(collection, filter, most);
    if (documents !== undefined) deliver(documents, among);
    return documents !== undefined;
  };
  if (delivers(turned.filter(fewDocuments), fewDocuments)) return;

  const concerned = turned.narrow(latecomer?.viewer);
  const interests = latecomer?.interests ?? interestsOf(concerned);
  const costOf = (filter: Filter | undefined) => costOfMatching(transition.after.reader, collection, filter).documents;
  let most = 0;
  for (const { filter } of interests) if (most < liveLimits.liveDocuments) most += 1 + costOf(filter);
  most = Math.min(most, liveLimits.liveDocuments);
  const all = turned.filter(most);
  if (delivers(all, most, interests)) return;

  let left: number = liveLimits.liveDocuments;
  for (const interest of interests) {
    const filter = both(all, interest.filter) ?? { kind: 'and', filters: [] };
    if (delivers(filter, left, [interest])) left -= costOf(filter);
    else interest.loseTrack((viewer) => concerned.has(viewer));
  }
}

export function interestsOf(viewers: Iterable<Viewer>): readonly Interest[] {
  const interests = new Set<Interest>();
  for (const { crowd, followers } of viewers)
    for (const follower of followers) for (const interest of follower.interestsIn(crowd)) interests.add(interest);
  return [...interests];
}

function unchanged(document: StoredDocument): DocumentChange {
  return { collection: document.collection, id: document.id, before: document, after: document, evicted: false };
}

function seenChange(crowd: Crowd, transition: Transition, change: DocumentChange): SeenChange {
  const showings: Partial<Record<'before' | 'after', Showing>> = {};
  return {
    id: change.id,
    showing(side, test) {
      const document = change[side];
      if (document === undefined || !test(document)) return undefined;
      showings[side] ??= transition[side].showing(crowd, document);
      return showings[side];
    },
    reasonFor(viewer) {
      const isVisible = (state: StoredDocument) => transition.after.of(crowd, crowd.form.visible, state).has(viewer);
      return removalReason(statesOf(change), isVisible, change.evicted);
    },
  };
}
