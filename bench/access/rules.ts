/** Compares the processor time of operations under the rule `owner = sub` with that of the same ones on an open server. */
import type { Compiled } from '../children.ts';
import { rowOf, Side, type Times, timesOf, type Work } from '../pairs.ts';
import { formatNumber } from '../results.ts';
import { Child } from '../site/child.ts';

export interface Rules {
  /** For each work: its name, its microseconds with the rule and without, and their ratio. */
  readonly rows: readonly (readonly string[])[];
  /** Microseconds in which the server identifies the user of a known token. */
  readonly identifying: number;
}

const requests = 500;
const notesOfAda = 1_000;
const closedSettings = { CLIENT_COST_PER_MINUTE: '1000000000' };
const openSettings = { JWT_SECRET: '', ACCESS: 'open' };

const upsert = 'mutation ($document: JSON!) { upsert(collection: "notes", document: $document) { document { _id } } }';
const note = (_id: string, owner: string, n: number) => ({ document: { _id, owner, text: 'Ebb and flood.', n } });

const mutation: Work = {
  name: 'a mutation',
  query: upsert,
  // Ada's notes are the first on both servers, which so answer with the same page.
  variablesOf: (index) => note(`a${notesOfAda + (index % notesOfAda)}`, 'ada', index),
  user: 'ada',
  events: 0,
  requests,
};
const page: Work = {
  name: 'a page of 20 documents',
  query: 'query ($first: Int!) { documents(collection: "notes", first: $first) { nodes { _id value } } }',
  variablesOf: () => ({ first: 20 }),
  user: 'ada',
  events: 0,
  requests,
};

const changes = '{ inserted { index node { _id value } } updated { index node { _id value } } token }';
const ruledSubscription = `subscription { documents(collection: "notes") ${changes} }`;
const filteredSubscription = `subscription ($where: Filter) { documents(collection: "notes", where: $where) ${changes} }`;

/**
 * Two processes that run the same code differ by up to a fifth for as long as they live, so new ones take the places of
 * these several times.
 */
export const pairsOfServers = 7;

/**
 * @param rounds for each work and pair of servers
 * @param subscribers their number: each has another `sub`
 */
export async function measureRules(
  compiled: Compiled,
  definitions: string,
  rounds: number,
  subscribers: number,
): Promise<Rules> {
  const sideWith = (environment: object) =>
    new Side(compiled, new Child(compiled.start('bench/access/server', [definitions, JSON.stringify(environment)])));
  const times = new Map<Work, Times[]>([
    [mutation, []],
    [page, []],
  ]);
  for (let pair = 0; pair < pairsOfServers; pair += 1) {
    await using closed = sideWith(closedSettings);
    await using open = sideWith(openSettings);
    for (const [work, all] of times) all.push(...(await timesOf(work, closed, open, rounds)));
  }
  const rows = [...times].map(([work, all]) => rowOf(work, all));

  await using closed = sideWith(closedSettings);
  await using open = sideWith(openSettings);
  const subjects = Array.from({ length: subscribers }, (_, index) => `u${index}`);
  const tokens = await Promise.all(subjects.map((subject) => closed.server.ask('token', subject)));
  const identifying = await closed.server.askNumber('identify', tokens);
  await closed.subscribe(
    ruledSubscription,
    tokens.map((token) => ({ init: { authorization: `Bearer ${token}` }, variables: {} })),
  );
  await open.subscribe(
    filteredSubscription,
    subjects.map((eq) => ({ init: {}, variables: { where: { path: 'owner', eq } } })),
  );
  const watched: Work = {
    name: `a mutation and its event, with ${formatNumber(subscribers)} subscribers`,
    query: upsert,
    variablesOf: (index) => {
      const subject = subjects[index % subscribers] ?? '';
      return note(`of ${subject}`, subject, index);
    },
    // Editors may write everybody's notes.
    user: 'editor',
    events: 1,
    requests,
  };
  return {
    rows: [...rows, rowOf(watched, await timesOf(watched, closed, open, rounds))],
    identifying,
  };
}
