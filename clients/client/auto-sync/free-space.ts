/** Makes room in a full storage by giving up kept queries with their rows. That needs no server. */
import type { Steps } from '../../../replica/environment/turns.ts';
import { Needs } from '../../device/needs/planned-needs.ts';
import { needsOf, unionOf } from './arrangement.ts';
import { notStored } from './errors.ts';
import { narrow, surveyAll } from './eviction.ts';
import { areRowsStored } from './host.ts';
import type { Planner, PlannerOptions } from './planner.ts';
import { rangeOf } from './ranges.ts';
import { meetsAll } from './widening.ts';

/** Each step is a commit, so a thousand queries must not take a thousand steps. */
const sharePerStep = 0.25;

/**
 * Gives up queries of one kind, the least recently used first, until rows have left and the storage has taken the rest.
 * The kinds are, in this order:
 * 1. Visited queries that no tab is using.
 * 2. Queries in use whose rows the storage has refused. Their rows would be part of each further commit.
 * 3. Preloaded queries that no tab is using.
 * A call stops before the next kind, so its caller tries its commit again before anything more valuable goes.
 * The sync loads such a query again at most once, unless the app uses it anew, so repeated calls come to an end.
 * @returns whether a query was given up
 */
export async function freeSpace(parts: PlannerOptions, planner: Planner): Promise<boolean> {
  const { host, kept } = parts;
  await host.store.reshape(() => surveyAll(kept, parts.surveys));
  const { keys, giveUp } = await leastValuable(parts, planner);
  const formerSize = sizeOfRows(parts);
  const hasAny = keys.length > 0;
  while (keys.length > 0 && !host.signal.aborted) {
    giveUp(keys.splice(0, Math.ceil(sharePerStep * keys.length)));
    // The deletion comes first, so that no restart finds a query that claims to have rows which are gone.
    await kept.saved();
    await host.store.reshape(() => dropUnneededRows(parts, planner));
    if ((await areRowsStored(host)) && sizeOfRows(parts) < formerSize) break;
  }
  if (host.store.error.get()) planner.retryWithRoom();
  return hasAny;
}

async function leastValuable({ host, kept, preloads, surveys }: PlannerOptions, planner: Planner) {
  const oldestFirst = [...kept.all].sort(([, a], [, b]) => a.usedAt - b.usedAt).map(([key]) => key);
  const unused = oldestFirst.filter((key) => !kept.isInUse(key));
  const drop = (keys: readonly string[]) => kept.drop(keys.filter((key) => !kept.isInUse(key)));
  const visited = unused.filter((key) => preloads.standingOf(key) === 'visited');
  if (visited.length > 0) return { keys: visited, giveUp: drop };

  const { copy } = host.store;
  const stored = unionOf(copy.storedScopes.flatMap(needsOf));
  const isUnstored = (key: string) =>
    !planner.isExcluded(key) &&
    !kept.all.get(key)?.wasSynced &&
    !meetsAll(stored, surveys.known.get(key)?.needs ?? stored);
  // As with the budget, the latest preload is the first to be refused.
  const unstored = copy.isSaved ? [] : oldestFirst.filter(isUnstored).reverse();
  const exclude = (keys: readonly string[]) => {
    for (const key of keys) planner.exclude(key, notStored);
    kept.setFailures({ ...kept.failures, ...Object.fromEntries(keys.map((key) => [key, notStored])) });
  };
  if (unstored.length > 0) return { keys: unstored, giveUp: exclude };

  // Above its quota, Chromium refuses even a commit that shrinks, and reclaims deleted data only much later. Preloads
  // would then be lost for nothing, so they go only from a storage that still takes a write of unchanged size.
  const [oldest] = unused;
  if (oldest !== undefined) preloads.set(oldest, preloads.get(oldest));
  const takesWrites = await preloads.save().then(
    () => true,
    () => false,
  );
  return { keys: takesWrites ? unused : [], giveUp: drop };
}

function sizeOfRows({ host: { store } }: PlannerOptions): number {
  return store.copy.scopes.reduce((sum, { key }) => sum + store.copy.sizeOf(key), 0);
}

function* dropUnneededRows({ host, kept, surveys }: PlannerOptions, planner: Planner): Steps<void> {
  yield* surveyAll(kept, surveys);
  const needed = new Needs();
  for (const key of [...kept.all.keys()].filter((one) => !planner.isExcluded(one))) {
    const survey = surveys.known.get(key);
    // Without an engine, nothing tells which rows are needed.
    if (survey === undefined) return;
    survey.needs.each((family, member) => {
      needed.addMember(family, member, 0);
      needed.addMember(rangeOf(family)?.whole ?? family, member, 0);
    });
  }
  // The lists with a row that a queued mutation reads must stay.
  const { engine } = host.shown;
  for (const need of engine?.rowsOfOutbox().flatMap((row) => engine.membersWith(row)) ?? []) needed.add(need);
  yield* narrow(host, (_, family, member) => needed.has(family, member));
}
