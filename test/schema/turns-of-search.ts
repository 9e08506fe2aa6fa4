/** Shows whether a search behind a reference yields to other work. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Api } from './api.ts';

/** How many searches the replica has begun. */
export const searchesOf = ({ replica }: Api): number =>
  replica.counters.queriesByIndex + replica.counters.queriesByScan;

/** The turns of the event loop from the beginning of the search behind the reference to that of the next search. */
export async function turnsOfSearch(api: Api, request: () => Promise<unknown>): Promise<number> {
  const before = searchesOf(api);
  const answered = request();
  let turns = 0;
  for (; searchesOf(api) < before + 2; turns += Number(searchesOf(api) === before + 1)) await nextTurn();
  await answered;
  return turns;
}
