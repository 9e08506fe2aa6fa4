/** An app before and after the deploy of its `migrate`. */
import { expect } from 'vitest';
import { collection, counter, defineCollections, map, setOf, signedIn, string } from '../../../definitions/language.ts';
import { adminSecret, bearer, jwtSecret } from '../../server/identity/tokens.ts';
import type { WorldServer } from '../../world/server.ts';

const access = { read: signedIn, create: signedIn, update: signedIn, remove: signedIn };

const place = { room: string(), shelf: string() };

const fields = {
  team: string({ required: true }),
  title: string(),
  note: string(),
  state: string(),
  contact: string({ deprecated: 'Use name.' }),
  name: string(),
  phone: string({ deprecated: 'Use number.' }),
  number: string(),
  address: map(place, { deprecated: 'Use location.' }),
  location: map(place),
  place: map(place),
  tags: setOf(string()),
  hours: counter(),
};

const isUntidy = (text: string | null | undefined): boolean => text != null && text !== text.trim();

export const before = collection('Job', fields, { access });

export const after = collection('Job', fields, {
  access,
  migrate(job) {
    if (isUntidy(job.title)) return { title: job.title?.trim() || null };
    if (job.contact !== null && job.name === null) return { name: job.contact };
    if (job.phone !== null) return { number: job.phone, phone: null };
    if (job.address !== null) return { location: job.address, address: null };
    if (isUntidy(job.place?.room) || isUntidy(job.place?.shelf))
      return { place: { room: job.place?.room?.trim() ?? null, shelf: job.place?.shelf?.trim() ?? null } };
    if (job.tags.some(isUntidy)) return { tags: job.tags.map((tag) => tag.trim()) };
    if (job.state === null) return { state: 'open' };
    return undefined;
  },
});

/** `twins` never gets the function. */
export const release = (hasMigrate: boolean) =>
  defineCollections(
    { jobs: hasMigrate ? after : before, twins: collection('Twin', fields, { access }) },
    {
      api: { generic: true },
      history: { days: 1 },
      spokes: { shop: { jobs: { write: true }, twins: { write: true } } },
    },
  );

export const migrating = 'mutation ($ids: [ID!]!) { migrateDocuments(collection: "jobs", ids: $ids) { _id problem } }';

export const settings = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };

export async function asAdmin(server: WorldServer, query: string, variables = {}): Promise<unknown> {
  const { data, errors } = await server.ask(query, variables, bearer(adminSecret));
  expect(errors).toEqual([]);
  return data;
}
