/**
 * Brings the pages of an export to one version. `changes` reports each document that was written since the first page,
 * so all others are the same at every version in between.
 */
import { fitting } from '../../../cli/client/fitting-page.ts';
import { consoleLimits } from '../../../common/limits/console.ts';
import { queryLimits } from '../../../common/limits/queries.ts';
import { decodeToken } from '../../../replica/names/causality-token.ts';
import { operation } from '../api/operation.ts';
import type { OrderedRequests } from './ordered-requests.ts';
import { type Row, type Searched, SearchMatches } from './search-matches.ts';

interface ChangesPage {
  readonly initial: boolean;
  readonly token: string;
  readonly documents: readonly Row[];
  readonly removed: readonly Pick<Row, '_id'>[];
}

const changesQuery = operation<{ readonly changes: ChangesPage }, object>(`
  query ConsoleExportChanges($collection: String!, $where: Filter, $after: CausalToken, $first: Int!) {
    changes(collection: $collection, where: $where, after: $after, first: $first) {
      initial
      token
      documents { _id value }
      removed { _id }
    }
  }
`);

export class Corrections {
  /** By id: the document's present value, or undefined if it is not in the selection. */
  readonly values = new Map<string, Row['value'] | undefined>();
  /** The server sends everything if it cannot tell what has changed. The pages then give only the order. */
  isEverything = false;

  take({ initial, documents, removed }: ChangesPage): void {
    if (initial) this.values.clear();
    this.isEverything ||= initial;
    for (const { _id } of removed) this.values.set(_id, undefined);
    for (const { _id, value } of documents) this.values.set(_id, value);
  }

  get rows(): readonly Row[] {
    return [...this.values].flatMap(([_id, value]) => (value ? { _id, value } : []));
  }
}

/** @param requests those that have read the pages @throws {Error} it cannot catch up with the writes */
export async function correctionsOf(
  requests: OrderedRequests,
  { collection, where, search }: Searched & { readonly where: object | undefined },
): Promise<Corrections> {
  const corrections = new Corrections();
  const matches = new SearchMatches(requests, { collection, search });
  let after = requests.firstToken;
  for (let round = 0; round < consoleLimits.consoleExportRounds; round += 1) {
    const read = (first: number) => requests.ask(changesQuery, { collection, where, after, first });
    const { changes } = await fitting(read, queryLimits.pageSize);
    corrections.take(changes);
    after = changes.token;
    // The token has a `place` to go on from while pages remain. `hasMore` would not do: others' writes keep it true.
    if (decodeToken(after, 'token').progress?.place !== undefined) continue;
    const misses = await matches.missesAmong(corrections.rows);
    if (misses === undefined) continue;
    for (const { _id } of misses) corrections.values.set(_id, undefined);
    return corrections;
  }
  throw new Error('It cannot catch up with the writes. Export fewer documents, or try again later.');
}
