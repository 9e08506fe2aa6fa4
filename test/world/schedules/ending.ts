/** The end of each schedule: all faults are mended, and everybody must come to the same documents. */

import { z } from 'zod';
import type { Screen } from '../model/journal.ts';
import { isLeafletTitle } from '../model/library.ts';
import { admin } from '../model/rights.ts';
import { adminAtHub, type Operator } from './operator.ts';
import { searchWires } from './prying.ts';
import { overview, replies } from './queries.ts';
import type { Seat } from './seat.ts';
import type { Stage } from './stage.ts';
import { devices, homes, servers, uniqueValuesIn, users } from './steps.ts';

const everything = `{ ${overview} ${replies()} }`;
const jobsType = z.object({ erasures: z.array(z.object({ state: z.string() })) });
const photoType = z.object({ photo: z.unknown(), document: z.object({ at: z.unknown() }) });
const photosType = z.record(z.string(), z.object({ nodes: z.array(photoType) }));
const lettersType = z.object({ nodes: z.array(z.object({ event: z.string().nullable() })) });

/** A device waits about three minutes for a version that a restore has lost. */
const patienceMilliseconds = 6 * 60_000;
/** Longer than a lease lasts, so that a job's next holder has begun. */
const quietMilliseconds = 7_000;

function difference(one: unknown, other: unknown): string | undefined {
  const left = JSON.stringify(one ?? null);
  const right = JSON.stringify(other ?? null);
  if (left === right) return undefined;
  const first = [...left].findIndex((character, index) => character !== right[index]);
  const around = (text: string) => text.slice(Math.max(0, first - 100), first + 100);
  return `…${around(left)}… instead of …${around(right)}…`;
}

/** Such a row shows `null` for its file. Online, the server answers such a query. */
export async function namesErasedFile(stage: Stage): Promise<boolean> {
  const lists = ['charts', 'notes', 'topics', 'replies'].map(
    (name) => `${name} { nodes { photo { id } document { at(path: "photo") } } }`,
  );
  const pages = Object.values(photosType.parse(await stage.data(adminAtHub, `{ ${lists} }`)));
  return pages.some(({ nodes }) => nodes.some(({ photo, document }) => !photo && document.at));
}

export const mustBeOnDevice = ({ budget, scopes }: Seat, list: string): boolean =>
  budget ? budget === 'the default budget' : ['overview', 'shelves', ...scopes].includes(list);

async function* lagsOf(stage: Stage, seat: Seat): AsyncGenerator<string> {
  const user = seat.device.name;
  for (const { text } of seat.outages.wrongStatuses()) yield text;
  for (const { name, client, watches } of seat.tabs) {
    const { waiting, loading, error } = client.status.get();
    if (waiting > 0 || loading || error) yield `${name} has ${waiting} writes waiting, and the error ${error?.message}`;
    for (const [list, { query, result }] of watches) {
      const differs = difference(result?.data, await stage.data({ user, server: 'replica 0' }, query));
      if (differs) yield `${name} (${list}) shows ${differs}`;
      if (!mustBeOnDevice(seat, list) || result?.extensions.source === 'device') continue;
      if (!(await namesErasedFile(stage))) yield `${name} (${list}) asks the server`;
      seat.device.goOffline();
      const offline = difference((await client.execute(query)).data, result?.data);
      seat.device.goOnline();
      await stage.world.within(patienceMilliseconds, client.synced());
      if (offline) yield `${name} (${list}) answers offline with ${offline}`;
    }
  }
}

/** What is not in sync yet. */
async function* lags(stage: Stage, operator: Operator): AsyncGenerator<string> {
  if (!(await operator.mendLink())) yield 'the spoke does not follow its hub';
  const { erasures } = jobsType.parse(await stage.data(adminAtHub, '{ erasures { state } }'));
  for (const { state } of erasures) if (state !== 'DONE') yield `an erasure is ${state}`;
  const expected = await stage.data(adminAtHub, everything);
  for (const server of servers.slice(1)) {
    const differs = difference(await stage.data({ user: admin, server }, everything), expected);
    if (differs) yield `${server} has ${differs}`;
  }
  for (const seat of stage.seats) yield* lagsOf(stage, seat);
}

async function converge(stage: Stage, operator: Operator): Promise<void> {
  const { world, recorder } = stage;
  const deadline = world.now + patienceMilliseconds;
  for (let pause = 5_000; ; pause = Math.min(2 * pause, 60_000)) {
    await world.pass(quietMilliseconds);
    const { value: lag } = await lags(stage, operator).next();
    if (!lag) return;
    recorder.note('the end', () => `waits, as ${lag}`);
    if (world.now > deadline) return recorder.fault('out of sync', lag);
    await world.pass(pause);
  }
}

/** All texts and bytes in a structure. */
function textIn(value: unknown): string {
  if (value instanceof Uint8Array) return Buffer.from(value).toString('latin1');
  if (value instanceof Map) return textIn([...value]);
  return typeof value === 'object' && value !== null ? Object.values(value).map(textIn).join('\n') : String(value);
}

/** A device keeps no piece of a load, no dismissed loss, and no leaflet that it does not show. */
async function searchLeftovers({ recorder }: Stage, { device, front }: Seat): Promise<void> {
  const entries = await device.storage.read('');
  for (const key of entries.keys())
    if (/ (?:load|lost) /.test(key)) recorder.fault('leftover', `${device.name}'s device has the entry ${key}`);
  const shown = new Set(uniqueValuesIn(textIn(front.watches.get('shelves')?.result?.data)));
  for (const title of uniqueValuesIn(textIn(entries)).filter(isLeafletTitle))
    if (!shown.has(title)) recorder.fault('leak', `${device.name}'s device has ${title}, which it does not show`);
}

async function searchStorages(stage: Stage): Promise<void> {
  const search = (place: string, content: unknown, user?: string) =>
    stage.recorder.journal.holdings.push({ place, user, values: new Set(uniqueValuesIn(textIn(content))) });
  for (const { device } of stage.seats) {
    const place = `${device.name}'s device`;
    const entries = await device.storage.read('');
    search(place, entries, device.name);
    stage.recorder.journal.searched.push({ place, at: stage.world.now, text: textIn([entries, device.localItems]) });
  }
  if (!stage.recorder.journal.writes.some(({ form }) => form === 'erasure')) return;
  const histories = ['charts', 'notes', 'topics', 'replies'].map(
    (name) => `${name}: history(collection: "${name}") { nodes { before after } }`,
  );
  for (const { name, redis } of [stage.hub, stage.spoke]) search(`the log of ${name}`, redis.redis.stream);
  for (const server of servers) {
    const { contents } = stage.server(server).disk;
    for (const [key, record] of contents.kept.documents)
      search(`the record ${JSON.stringify(key)} of ${server}`, record);
    search(`the journal or an index of ${server}`, [contents.transactions, contents.kept.indexRecords]);
    search(`the log's entries at ${server}`, contents.kept.runs);
    search(`the file store of ${server}`, stage.server(server).blobs.contents);
    search(`the history of ${server}`, await stage.data({ user: admin, server }, `{ ${histories} }`));
  }
}

/** After a restore, entries stay until the app dismisses them, but a check drops erased and hidden rows. */
async function dismissLostRows(stage: Stage): Promise<void> {
  const { holdings, losses } = stage.recorder.journal;
  if (stage.seats.some(({ front }) => front.client.status.get().lost.length > 0))
    await stage.world.pass(patienceMilliseconds);
  for (const device of devices) {
    const { lost } = stage.seat(device).front.client.status.get();
    const documents = new Set(lost.flatMap(({ collection, rows }) => rows.map(({ _id }) => `${collection}/${_id}`)));
    const values = new Set(uniqueValuesIn(textIn(lost)));
    losses.push({ device, isAtSpoke: homes[device] === 'the spoke', documents, values });
    holdings.push({ place: `${device}'s list of lost rows`, user: undefined, values });
    for (const { dismiss } of lost) await dismiss();
  }
}

/** @returns what the admin reads at the hub */
export async function end(stage: Stage, operator: Operator): Promise<Screen> {
  const { world, recorder, seats } = stage;
  recorder.when = 'in the end';
  await operator.recover(servers);
  for (const of of [...devices, 'the spoke'] as const) operator.changeLine(of, 'works');
  for (const seat of seats) seat.outages.heal();
  for (const seat of seats) await seat.repeatEvictions();
  for (const seat of seats) seat.repeatScopes();
  await converge(stage, operator);
  if (recorder.faults.length === 0) await Promise.all(seats.map((seat) => seat.endLoad()));
  for (const seat of seats) await seat.dismiss();
  await dismissLostRows(stage);
  await world.settled();

  for (const seat of seats) await searchLeftovers(stage, seat);
  await searchStorages(stage);
  await searchWires(stage);
  const { letters } = await stage.data(adminAtHub, '{ letters { nodes { event } } }');
  const events = lettersType.parse(letters).nodes.map(({ event }) => event);
  if (new Set(events).size < events.length) recorder.fault('repeated reaction', 'the sink has written a letter twice');
  const read = async (user: string) => {
    const server = user === 'cy' ? homes.cy : 'replica 0';
    const data = await stage.data({ user, server }, everything);
    return recorder.screen(data, { reader: `${user} at ${server}`, user, isSettled: true });
  };
  for (const user of users) await read(user);
  return await read(admin);
}
