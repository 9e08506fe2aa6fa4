/**
 * The server of the schedules. An id begins with the name of its owner, who alone may read it. Locked rows refuse all
 * writes, and a row or text is refused while the row that it needs is missing.
 */

import { z } from 'zod';
import { claim, collection, counter, defineCollections, signedIn, string } from '../../../../definitions/language.ts';
import { adminSecret, jwtSecret } from '../../../server/identity/tokens.ts';
import type { WorldServer } from '../../../world/server.ts';
import type { World } from '../../../world/world.ts';
import { asAdmin, upsert } from '../../adapters/members.ts';

export interface Row {
  _id: string;
  owner: string;
  count: number;
  /** Of the last edit. */
  mark?: string;
  needs?: string;
}

export const users = ['ann', 'bob'] as const;
export const tables = ['tasks', 'notes'] as const;
export const troubles = ['INTERNAL_SERVER_ERROR', 'STORE_UNAVAILABLE', 'OUTCOME_UNKNOWN'] as const;

/** A target is a collection. The custom check can also fail at a single row. */
export type TroubleByTarget = Map<string, (typeof troubles)[number]>;

type Lookup = (collection: string, id: string) => unknown;

function collectionsWith(troubleByTarget: TroubleByTarget) {
  const judged = (name: string, get: Lookup, place?: string | null, needed?: string | null) => {
    const trouble = troubleByTarget.get(name) ?? troubleByTarget.get(place ?? '');
    if (trouble === 'INTERNAL_SERVER_ERROR') throw new Error('the custom check has a fault');
    if (place?.endsWith('locked')) return { code: 'FORBIDDEN', message: 'locked' };
    if (!needed || tables.some((table) => get(table, needed))) return undefined;
    return { code: 'FORBIDDEN', message: `document "${needed}" is missing` };
  };
  const own = signedIn({ owner: { eq: claim('sub') } });
  const access = { read: own, create: own, update: own, remove: own };
  const table = (type: string, name: string) =>
    collection(
      type,
      { owner: string(), count: counter(), mark: string(), needs: string() },
      {
        access,
        beforeCommit: ({ after, get }) => (after?.mark ? judged(name, get, after._id, after.needs) : undefined),
      },
    );
  const texts = collection(
    'Text',
    { owner: string(), text: string(), update: string() },
    { access, beforeCommit: ({ after, get }) => judged('texts', get, after?.text, after?.text) },
  );
  return defineCollections({ tasks: table('Task', 'tasks'), notes: table('Note', 'notes'), texts });
}

export async function openServer(world: World, troubleByTarget: TroubleByTarget): Promise<WorldServer> {
  const settings = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };
  const site = await world.openSite({ collections: collectionsWith(troubleByTarget), settings });
  const server = site.at(0);
  for (const owner of users)
    for (const table of tables)
      for (const _id of [`${owner}-${table}`, `${owner}-${table}-locked`])
        await upsert(server, table, { _id, owner, count: 0 });
  return server;
}

const rows = z.object({ nodes: z.array(z.object({ _id: z.string(), count: z.number() })) });
const updates = z.object({ nodes: z.array(z.object({ text: z.string(), update: z.string() })) });
const stored = z.object({ tasks: rows, notes: rows, texts: updates });

export type Stored = z.infer<typeof stored>;

export async function storedFor(server: WorldServer, user: string): Promise<Stored> {
  const own = `(where: { owner: { eq: "${user}" } }, first: 100)`;
  const query = `{
    tasks${own} { nodes { _id count } }
    notes${own} { nodes { _id count } }
    texts${own} { nodes { text update } }
  }`;
  return stored.parse(await asAdmin(server, query));
}
