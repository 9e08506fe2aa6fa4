/** Each short queue of edits at a server without the function ends like its twin, which no migration has touched. */
import { describe, expect, it } from 'vitest';
import * as t from '../../../definitions/language.ts';
import { seed, times } from '../../seed.ts';
import { tokenOf } from '../../server/identity/tokens.ts';
import { World } from '../../world/world.ts';
import { access, fields, moving, plain } from './moved-jobs.ts';
import { asAdmin, migrating, settings } from './releases.ts';

const twins = t.collection('Twin', fields, { access });

type Job = Record<'phone' | 'number' | 'soil', string | null> &
  Record<'codes' | 'keys', string[]> &
  Record<'hours' | 'total' | 'extra' | 'sum', number> & { plot: Record<string, string | null> | null };

/** The seen counts are powers of two above all that a queue adds, so a total tells its parts. */
const bitsOf = (total: number) => [1, 2, 4, 8, 16, 32].filter((bit) => total & bit);
const kinds: { seen: string; edits: string[]; partsOf(job: Job): unknown[] }[] = [
  {
    seen: 'set: { plot: { dirt: "clay", side: "N" } }',
    edits: [
      'set: { plot: { dirt: "clay", side: "S" } }',
      'set: { plot: { dirt: "sand", side: "N" } }',
      'set: { plot: { dirt: null, side: "N" } }',
      'set: { plot: { side: "S" } }',
      'remove: [plot]',
    ],
    partsOf: ({ plot, soil }) => [plot?.dirt, plot?.side, soil].filter(Boolean),
  },
  {
    seen: 'set: { phone: "1" }',
    edits: ['set: { phone: "1" }', 'set: { phone: "2" }', 'set: { phone: null }', 'remove: [phone]'],
    partsOf: ({ phone, number }) => [phone, number].filter(Boolean),
  },
  {
    seen: 'add: { codes: ["a", "b"] }',
    edits: [
      'add: { codes: ["a", "c"] }',
      'discard: { codes: ["a"] }',
      'discard: { codes: ["c"] }',
      'set: { codes: ["a"] }',
      'set: { codes: [] }',
      'remove: [codes]',
    ],
    partsOf: ({ codes, keys }) => [...codes, ...keys],
  },
  {
    seen: 'increment: { hours: 8 }',
    edits: ['increment: { hours: 1 }', 'remove: [hours]'],
    partsOf: ({ hours, total }) => bitsOf(hours + total),
  },
  {
    seen: 'increment: { extra: 8, sum: 16 }',
    edits: ['increment: { extra: 1 }', 'remove: [extra]'],
    partsOf: ({ extra, sum }) => bitsOf(extra + sum),
  },
];

function queuesOf(edits: string[], length: number): string[][] {
  if (length === 0) return [[]];
  return queuesOf(edits, length - 1).flatMap((queue) =>
    edits.filter((edit) => edit !== queue.at(-1)).map((edit) => [...queue, edit]),
  );
}

/** A seed takes a twelfth of the longer queues. TEST_TIMES=12 takes all. */
const isTaken = (queue: string[], index: number) => queue.length === 2 || (index + seed) % 48 < 4 * times;
const stories = kinds.flatMap((kind) => {
  const queues = [2, 3].flatMap((length) => queuesOf(kind.edits, length));
  return queues.filter(isTaken).map((queue) => ({ ...kind, queue, id: queue.join('; ') }));
});
const ids = stories.map(({ id }) => id);
const selection = '{ phone number codes keys hours total extra sum plot { dirt side } soil }';
const reading = `query ($id: ID!) { job(id: $id) ${selection} twin(id: $id) ${selection} }`;
const creation =
  'mutation ($id: ID!) { upsertJob(job: { _id: $id }) { __typename } upsertTwin(twin: { _id: $id }) { __typename } }';
const edit = (changes: string) =>
  `mutation ($id: ID!) { updateJob(id: $id, ${changes}) { __typename } updateTwin(id: $id, ${changes}) { __typename } }`;

describe.each([true, false])('late queues (history: %s)', (hasHistory) => {
  const spokes = { shop: { jobs: { write: true }, twins: { write: true } } };
  const release = (jobs: typeof moving) =>
    t.defineCollections({ jobs, twins }, { spokes, ...(hasHistory && { history: { days: 1 } }) });

  it.each(['replica', 'spoke', 'device', 'device at a late spoke'])(
    'of a %s lose no value, and keep a removed value only with a warning',
    async (writer) => {
      await using world = await World.open();
      const hasSpoke = writer.endsWith('spoke');
      const site = await world.openSite({ collections: release(plain), settings, replicas: hasSpoke ? 1 : 2 });
      const near = site.at(0);
      for (const { id, seen } of stories)
        for (const query of [creation, edit(seen)]) await asAdmin(near, query, { id });
      const spoke = hasSpoke ? await site.openSpoke('shop', { kind: 'shop' }) : undefined;
      const far = spoke?.at(0) ?? site.at(1);
      const token = await tokenOf({ sub: 'ann' });
      const device = writer.startsWith('device')
        ? await world.openDevice({ name: 'ann', token, server: far })
        : undefined;
      const client = device?.openTab({ sync: [{ collection: 'jobs' }, { collection: 'twins' }] }).client;
      await world.settled(60_000);
      const line = (spoke ?? device)?.line;
      if (line) line.cut();
      else far.cutFromRedis();
      for (const { id, queue } of stories)
        for (const query of queue.map(edit)) await (client?.execute(query, { id }) ?? asAdmin(far, query, { id }));
      async function migrate() {
        for (const id of ids) await asAdmin(near, migrating, { ids: [id] });
        await world.pass(60_000);
      }

      await near.restart({ collections: release(moving) });
      await migrate();
      if (line) line.heal();
      else far.healRedis();
      await world.pass(120_000);
      await world.settled();
      await migrate();

      const warned = near.log
        .filter(({ message }) => message.includes('migrate has moved'))
        .map((warning) => 'id' in warning.fields && warning.fields.id);
      const faults = [];
      for (const { id, partsOf } of stories) {
        const { job, twin } = (await asAdmin(near, reading, { id })) as Record<'job' | 'twin', Job>;
        const lost = partsOf(twin).filter((part) => !partsOf(job).includes(part));
        const kept = partsOf(job).filter((part) => !partsOf(twin).includes(part));
        if (lost.length > 0) faults.push(`${id} loses ${lost}`);
        if (kept.length > 0 && !warned.includes(id)) faults.push(`${id} keeps ${kept}`);
      }
      expect(faults).toEqual([]);
      expect(client?.status.get().refused ?? []).toEqual([]);
      expect(world.errors).toEqual([]);
    },
    300_000,
  );
});
