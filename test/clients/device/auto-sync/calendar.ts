/** A calendar of jobs with teams and positions, and one device with `autoSync` whose storage can fill up. */
import { expect } from 'vitest';
import type { Client, ClientOptions } from '../../../../clients/client/api/types.ts';
import type { DeviceStorage } from '../../../../clients/storage/storage.ts';
import * as language from '../../../../definitions/language.ts';
import { World } from '../../../world/world.ts';
import { range } from './chats.ts';

type Variables = Record<string, unknown>;

export const dayMilliseconds = 86_400_000;

/** @param day since the first of the calendar, with a fraction for the time */
export const timeOf = (day: number) => new Date(Date.UTC(2026, 0, 1) + Math.round(day * dayMilliseconds)).toISOString();

export const days = (from: number, to = from + 1) => ({ from: timeOf(from), to: timeOf(to) });

export const jobsQuery = (args = '', selection = 'nodes { title }') =>
  `query ($from: DateTime, $to: DateTime) { jobs(where: { startsAt: { gte: $from, lt: $to } } ${args}) { ${selection} } }`;

const jobOf = (day: number, place: number, padding: number) => ({
  _id: `j${day}-${place}`,
  title: `<${day}.${place}>${'~'.repeat(padding)}`,
  startsAt: timeOf(day + (place + 1) / 100),
  team: `t${place % 2}`,
  customer: `c${place % 50}`,
  x: day + 0.5,
  y: place,
});

const definitionsIn = (t: typeof language) =>
  t.defineCollections({
    teams: t.collection('Team', { name: t.string() }),
    customers: t.collection('Customer', { name: t.string() }),
    jobs: t.collection('Job', {
      title: t.string(),
      startsAt: t.dateTime({ index: true }),
      team: t.reference('teams', { reverse: 'jobs' }),
      customer: t.reference('customers'),
      x: t.float({ index: true }),
      y: t.float(),
    }),
  });

export interface Disk {
  /** In characters of JSON. A change fails if it leaves more than this, unless it only deletes. */
  quota: number;
  /** A change fails if it writes such a key. */
  refuses: RegExp | undefined;
  refusals: number;
  /** The keys that were written or deleted, in order. */
  readonly writes: string[];
  used(): number;
}

function limited(storage: DeviceStorage): { readonly storage: DeviceStorage; readonly disk: Disk } {
  const sizes = new Map<string, number>();
  const used = () => [...sizes.values()].reduce((sum, size) => sum + size, 0);
  const disk: Disk = { quota: Number.POSITIVE_INFINITY, refuses: undefined, refusals: 0, writes: [], used };
  const update: DeviceStorage['update'] = (keys, change) =>
    storage.update(keys, (found) => {
      const entries = change(found);
      const changed = Array.from(entries, ([key, value]) => [key, JSON.stringify(value)?.length ?? 0] as const);
      const written = changed.filter(([, size]) => size > 0);
      const growth = changed.reduce((sum, [key, size]) => sum + size - (sizes.get(key) ?? 0), 0);
      const isFull = written.length > 0 && used() + growth > disk.quota;
      if (isFull || written.some(([key]) => disk.refuses?.test(key))) {
        disk.refusals += 1;
        throw new DOMException('', 'QuotaExceededError');
      }
      for (const [key, size] of changed) sizes.set(key, size);
      disk.writes.push(...entries.keys());
      return entries;
    });
  return { disk, storage: { read: (prefix) => storage.read(prefix), update, onEnd: (end) => storage.onEnd(end) } };
}

export interface CalendarOptions {
  readonly days: number;
  readonly jobsPerDay?: number;
  readonly padding?: number;
}

export async function openCalendar(options: CalendarOptions) {
  const { jobsPerDay = 4, padding = 0 } = options;
  const world = World.present;
  const site = await world.openSite({ collections: definitionsIn(language) });
  const atServer = async (text: string, variables: Variables = {}) => {
    const { data, errors } = await site.at(0).ask(text, variables);
    expect(errors).toEqual([]);
    return data;
  };
  const upsert = async (type: string, documents: readonly object[]) => {
    const text = `mutation ($all: [${type}Input!]!) { upsert${type}s(documents: $all) { __typename } }`;
    for (let start = 0; start < documents.length; start += 500)
      await atServer(text, { all: documents.slice(start, start + 500) });
  };
  const named = (prefix: string, count: number) => range(count).map((at) => ({ _id: prefix + at, name: prefix + at }));
  const jobs = range(options.days).flatMap((day) => range(jobsPerDay).map((place) => jobOf(day, place, padding)));
  await upsert('Team', named('t', 2));
  await upsert('Customer', named('c', 50));
  await upsert('Job', jobs);
  const device = await world.openDevice({ name: 'ann', server: site.at(0) });
  const { storage, disk } = limited(device.storage);
  device.storage = storage;
  const openTab = (more: Partial<ClientOptions> = {}) => device.openTab({ autoSync: true, ...more });
  const stored = async () => JSON.stringify([...(await storage.read(''))]);
  return {
    world,
    site,
    device,
    disk,
    upsert,
    atServer,
    openTab,
    stored,
    scopeCount: async () => (await stored()).match(/isDerived/g)?.length ?? 0,
    /** Mounts a query for a second. */
    async visit(client: Client, text: string, variables: Variables = {}) {
      const stop = client.watch(text, variables, () => undefined);
      await world.pass(1_000);
      stop();
    },
    restartOffline(tab: { kill(): void }, more?: Partial<ClientOptions>) {
      tab.kill();
      device.goOffline();
      return openTab(more);
    },
    async expectOnDevice(client: Client, text: string, variables: Variables = {}) {
      const expected = { data: await atServer(text, variables), extensions: { source: 'device' } };
      expect(await client.execute(text, variables), JSON.stringify(variables)).toEqual(expected);
    },
  };
}

export async function expectNotSynced(client: Client, text: string, variables: Variables = {}): Promise<void> {
  const { data, errors } = await client.execute(text, variables);
  expect({ data, code: errors?.[0]?.extensions?.code }).toEqual({ data: undefined, code: 'NOT_SYNCED' });
}
