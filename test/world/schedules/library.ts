/** Writes and reads the leaflets of model/library.ts, and the fillers that make the other scopes long. */
import { z } from 'zod';
import { Random } from '../../simulation/random.ts';
import type { Shelves } from '../model/journal.ts';
import { type Leaflet, leafletsOf } from '../model/library.ts';
import { type Request, upsertsOf } from './mutations.ts';
import { fillerPrefix } from './queries.ts';
import { users } from './steps.ts';

const openWard = `${fillerPrefix}open`;
const lockedWard = `${fillerPrefix}locked`;
/** An edition also creates a topic, which reaches a device in another scope than its leaflets. */
const editionPrefix = `${fillerPrefix}edition`;

/** A device compares the digests of a scope with more than 16 rows. */
const fillers = (fields: object) =>
  Array.from({ length: 17 }, (_, index) => ({ _id: `${fillerPrefix}${index}`, ...fields }));

const surroundings = {
  wards: [{ _id: openWard }, { _id: lockedWard }],
  posts: users.map((user) => ({ _id: `${fillerPrefix}${user}`, parent: openWard, user, role: 'NURSE' })),
  charts: fillers({ parent: openWard, diagnosis: 'none', fee: 'none' }),
  replies: fillers({ parent: `${editionPrefix}0` }),
};

export function requestOfEdition(edition: number): Request {
  const random = new Random(edition);
  const documentOf = ({ isLocked, ...fields }: Leaflet) => ({
    ...fields,
    parent: isLocked ? lockedWard : openWard,
    body: Buffer.from(random.bytes(300)).toString('base64'),
  });
  const topics = [{ _id: `${editionPrefix}${edition}`, body: 'published' }];
  const first = leafletsOf(new Set([0]));
  if (edition === 0) return upsertsOf({ topics, ...surroundings, leaflets: first.map(documentOf) });

  const revised = leafletsOf(new Set([0, edition]));
  const unchanged = new Set(first.map((leaflet) => JSON.stringify(leaflet)));
  const kept = new Set(revised.map(({ _id }) => _id));
  const leaflets = revised.filter((leaflet) => !unchanged.has(JSON.stringify(leaflet))).map(documentOf);
  const removals = first.flatMap(({ _id }) => (kept.has(_id) ? [] : `${_id}: removeLeaflet(id: "${_id}") { ids }`));
  return upsertsOf({ topics, leaflets }, removals);
}

const firstShelves = (count: number) => Array.from({ length: count }, (_, shelf) => shelf);

export const scopeOfShelves = (count: number) => ({
  collection: 'leaflets',
  where: { shelf: { in: firstShelves(count) } },
});

export const queryOfShelves = (count: number): string => `{
  topics { nodes { _id } }
  leaflets(where: { shelf: { in: [${firstShelves(count)}] } }, first: 300) { nodes { title } }
}`;

const answerType = z.object({
  topics: z.object({ nodes: z.array(z.object({ _id: z.string() })) }),
  leaflets: z.object({ nodes: z.array(z.object({ title: z.string() })) }),
});

export function shelvesIn(data: unknown): Pick<Shelves, 'editions' | 'titles'> {
  const { topics, leaflets } = answerType.parse(data);
  const published = topics.nodes.filter(({ _id }) => _id.startsWith(editionPrefix));
  return {
    editions: new Set(published.map(({ _id }) => Number(_id.slice(editionPrefix.length)))),
    titles: new Set(leaflets.nodes.map(({ title }) => title)),
  };
}
