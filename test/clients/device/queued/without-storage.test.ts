/** Mutations on a device whose storage fails or hangs. */
import { describe, expect, it, vi } from 'vitest';
import type { Client, ClientOptions, LogEntry } from '../../../../clients/client/api/types.ts';
import { openWorld } from '../../../world/present.ts';
import { storageFaults } from '../../../world/storage/disk.ts';
import { World } from '../../../world/world.ts';
import { asAdmin, upsert } from '../../adapters/members.ts';
import { addPhoto, app, crewSite, imagesAt, newCrew, photoOf } from '../files/crew.ts';
import { openQueuingField, shownBy, write } from '../lines/field.ts';
import { codeOf } from '../shop.ts';

const hangs = ['hangs', 'hangs in a commit'] as const;
const forbidden = 'mutation { createNote(note: { _id: "f", job: "cellar" }) { note { _id } } }';
const setText = 'mutation ($text: String) { updateNote(id: "a", set: { text: $text }) { note { text } } }';
const createIn =
  'mutation ($job: ID!, $text: String) { createNote(note: { _id: "a", job: $job, text: $text }) { __typename } }';
const nothing = { notes: [], visits: 0 };

async function open(options: Partial<ClientOptions> = {}) {
  const trace: LogEntry[] = [];
  const field = await openQueuingField({
    log: (entry) => entry.machine === 'mutation' && trace.push(entry),
    ...options,
  });
  const { world, site, device, client } = field;
  await world.settled();
  return {
    ...field,
    trace,
    disk: device.disk,
    textAtServer: async () => Object(await asAdmin(site.at(0), '{ note(id: "a") { text } }')).note.text,
    /** Lets the client meet the fault, by a change that it must store. */
    async noticeFault() {
      await upsert(site.at(0), 'notes', { _id: 'other', job: 'roof' });
      await world.until(() => client.status.get().storage === 'unavailable');
      await asAdmin(site.at(0), 'mutation { removeNote(id: "other") { __typename } }');
    },
    async recover(tab: Client = client) {
      device.disk.heal();
      device.goOnline();
      await world.until(() => tab.status.get().storage === 'ready');
      await tab.synced();
      await world.pass(30_000);
    },
    async goOffline() {
      device.goOffline();
      await world.until(() => !client.status.get().isConnected);
    },
  };
}

describe.each(storageFaults)('if the storage %s', (fault) => {
  it('commits the mutations that meet the fault once, in their order', async () => {
    const { world, disk, client, stored, recover, textAtServer } = await open();
    disk.fail(fault);
    const calls = [write(client, 'a'), ...['one', 'two'].map((text) => client.execute(setText, { text }))];
    const results = await world.within(10_000, Promise.all(calls));

    expect(results.map(codeOf)).toEqual([undefined, undefined, undefined]);
    expect(results.map(({ extensions }) => [extensions.source, extensions.id])).toEqual(
      calls.map(() => ['server', undefined]),
    );
    await recover();
    expect([await stored(), await shownBy(client)]).toEqual(Array(2).fill({ notes: ['a'], visits: 1 }));
    expect(await textAtServer()).toBe('two');
    expect(client.conflicts.get().get('a')).toBeUndefined();
    expect(client.status.get()).toMatchObject({ waiting: 0, refused: [], error: undefined });
  });

  it('sends later mutations without trying the device', async () => {
    const { world, disk, line, client, trace, stored, noticeFault, textAtServer } = await open();
    disk.fail(fault);
    await noticeFault();
    line.delay(50);
    const calls = [write(client, 'a'), client.execute(forbidden), client.execute(setText, { text: 'last' })];

    expect((await world.within(3_000, Promise.all(calls))).map(codeOf)).toEqual([undefined, 'FORBIDDEN', undefined]);
    expect(new Set(trace.map(({ to }) => to))).toEqual(new Set(['sendingFromMemory', 'showing', 'done']));
    expect([await stored(), await textAtServer()]).toEqual([{ notes: ['a'], visits: 1 }, 'last']);
  });

  it('works on a first visit', async () => {
    const { world, disk, tab, openTab, stored } = await open();
    await tab.close();
    disk.fail(fault);
    const { client } = openTab();

    expect((await world.within(10_000, write(client, 'a'))).extensions.source).toBe('server');
    expect(await stored()).toEqual({ notes: ['a'], visits: 1 });
  });

  it('fails offline, and no tab ever shows or sends that mutation', async () => {
    const { world, disk, client, openTab, stored, recover, goOffline } = await open();
    const leader = openTab().client;
    await leader.synced();
    await goOffline();
    disk.fail(fault);

    expect(codeOf(await world.within(6_000, write(client, 'a')))).toBe('STORAGE_FAILED');
    expect(codeOf(await world.within(1_000, write(client, 'b')))).toBe('STORAGE_FAILED');
    const counts = new Set<number>();
    for (const { status } of [client, leader]) status.subscribe(() => counts.add(status.get().waiting));
    await recover();
    expect([...counts]).toEqual([0]);
    expect([await stored(), await shownBy(client), await shownBy(leader)]).toEqual([nothing, nothing, nothing]);
  });

  it('gives a refusal to the caller, and does not send the mutation again', async () => {
    const { world, site, disk, client, stored, recover } = await open();
    disk.fail(fault);

    expect(codeOf(await world.within(6_000, client.execute(forbidden)))).toBe('FORBIDDEN');
    await upsert(site.at(0), 'jobs', { _id: 'cellar' });
    await upsert(site.at(0), 'crews', { job: 'cellar', user: 'ann' });
    await recover();
    expect([await stored(), await shownBy(client)]).toEqual([nothing, nothing]);
    expect(client.status.get().refused).toEqual([]);
  });

  it('retries a refused mutation once, and keeps the entry if that fails', async () => {
    const { world, disk, client, stored, recover, goOffline, device } = await open();
    await client.execute(createIn, { job: 'cellar' });
    await client.synced();
    // The retry is larger than the entry that it replaces, so a full disk has no room for it.
    const corrected = { job: 'roof', text: 'long'.repeat(500) };
    const retry = async () => codeOf((await client.status.get().refused[0]?.retry(corrected)) ?? missingEntry());
    await goOffline();
    disk.fail(fault);
    expect(await world.within(6_000, retry())).toBe('STORAGE_FAILED');
    await recover();
    expect(await stored()).toEqual(nothing);

    device.disk.fail(fault);
    expect(await world.within(8_000, Promise.all([retry(), retry()]))).toEqual([undefined, 'BAD_USER_INPUT']);
    expect(client.status.get().refused).toEqual([]);
    await recover();
    expect([(await stored()).notes, client.status.get().refused]).toEqual([['a'], []]);
  });
});

function missingEntry(): never {
  throw new Error('status.refused has no entry');
}

describe.each(hangs)('if the storage %s', (fault) => {
  it.each(['meets', 'knows'])('an older stored edit does not replace one that %s the fault', async (when) => {
    const { world, disk, device, client, recover, goOffline, textAtServer } = await open();
    await write(client, 'a');
    await client.synced();
    await goOffline();
    await client.execute(setText, { text: 'older' });
    await world.pass(1_000);
    disk.fail(fault);
    device.goOnline();
    if (when === 'knows') await world.until(() => client.status.get().storage === 'unavailable');

    expect((await client.execute(setText, { text: 'newer' })).extensions.source).toBe('server');
    await recover();
    expect(await textAtServer()).toBe('newer');
    expect(client.conflicts.get().get('a')).toMatchObject([{ retained: [{ value: 'older' }] }]);
  });

  it('an edit that meets the fault replaces an older one that another tab has sent but could not mark', async () => {
    const { world, disk, device, client, openTab, recover, goOffline, textAtServer } = await open();
    await write(client, 'a');
    await client.synced();
    await openTab().client.synced();
    await goOffline();
    await client.execute(setText, { text: 'older' });
    await world.pass(1_000);
    device.goOnline();
    await world.until(async () => (await textAtServer()) === 'older');
    disk.fail(fault);

    expect((await client.execute(setText, { text: 'newer' })).extensions.source).toBe('server');
    await recover();
    expect(await textAtServer()).toBe('newer');
    expect(client.conflicts.get().get('a')).toBeUndefined();
  });

  it('a stored mutation that waits for its verdict is pending, and is committed later', async () => {
    const { world, disk, client, stored, recover } = await open({ waitFor: 'server' });
    const stop = client.status.subscribe(() => {
      if (client.status.get().waiting === 0) return;
      stop();
      disk.fail(fault);
    });
    const { errors, extensions } = await world.within(6_000, write(client, 'a'));

    expect([errors, extensions.pending]).toEqual([undefined, true]);
    await recover();
    expect(await stored()).toEqual({ notes: ['a'], visits: 1 });
  });

  it('a mutation that only the server runs gets its result', async () => {
    const { world, disk, client, openTab, stored } = await open();
    await openTab().client.synced();
    await world.settled();
    disk.fail(fault);

    expect((await world.within(20_000, client.execute('mutation { visitSlowly }'))).data).toEqual({
      visitSlowly: true,
    });
    expect((await stored()).visits).toBe(1);
  });
});

it('does not send a failed mutation that the browser stores after its page has closed', async () => {
  const { world, disk, device, openTab, stored, goOffline, tab } = await open();
  await goOffline();
  tab.kill();
  // The disk commits the transaction of a closed page by chance.
  for (const id of ['a', 'b', 'c', 'd', 'e', 'f']) {
    const next = openTab();
    await world.pass(3_000);
    disk.fail('hangs in a commit');
    expect(codeOf(await write(next.client, id))).toBe('STORAGE_FAILED');
    next.kill();
    await world.pass(100);
    disk.heal();
  }
  device.goOnline();
  await openTab().client.synced();

  expect(await stored()).toEqual(nothing);
  expect([...(await device.storage.read('')).keys()].filter((key) => key.includes('outbox write'))).toEqual([]);
});

describe('a mutation from memory', () => {
  async function openBlocked() {
    const field = await open();
    await write(field.client, 'a');
    await field.client.synced();
    field.disk.fail('is blocked');
    await field.noticeFault();
    await field.world.pass(1_000);
    async function loseAnswer() {
      field.line.delay(200);
      const result = write(field.client, 'b');
      while (!(await field.stored()).notes.includes('b')) await field.world.pass(20);
      field.line.cut();
      return { result };
    }
    return { ...field, loseAnswer };
  }

  it('is repeated after a lost answer, and committed once', async () => {
    const { world, line, stored, loseAnswer } = await openBlocked();
    const { result } = await loseAnswer();
    await world.pass(3_000);
    line.heal();

    expect(await result).toMatchObject({ data: { createNote: { note: { _id: 'b' } } } });
    expect(await stored()).toEqual({ notes: ['a', 'b'], visits: 2 });
  });

  it('says that it may have been committed if the answer never comes', async () => {
    const { world, loseAnswer } = await openBlocked();
    const { result } = await loseAnswer();

    expect((await world.within(12_000, result)).errors).toMatchObject([
      { message: expect.stringContaining('may have been committed'), extensions: { code: 'OUTCOME_UNKNOWN' } },
    ]);
  });

  it('is not committed after its refusal, by an attempt that the network has delayed', async () => {
    const { world, site, device, tab } = await openBlocked();
    await tab.close();
    const delayed: (() => Promise<Response>)[] = [];
    const fetch: ClientOptions['fetch'] = (address, init) => {
      const send = (): Promise<Response> => globalThis.fetch(address, { ...init, signal: null });
      if (delayed.length > 0 || !String(init.body).includes('cellar')) return send();
      delayed.push(send);
      return Promise.reject(new TypeError('Failed to fetch'));
    };
    const { client } = device.openTab({ sync: [{ collection: 'notes' }], waitFor: 'device', fetch });
    await world.until(() => client.status.get().isConnected);

    expect(codeOf(await client.execute(forbidden))).toBe('FORBIDDEN');
    await upsert(site.at(0), 'jobs', { _id: 'cellar' });
    await upsert(site.at(0), 'crews', { job: 'cellar', user: 'ann' });
    await world.pass(1_000);
    expect(await (await delayed[0]?.())?.text()).toContain('IDEMPOTENCY_MISMATCH');
  });

  it('is not reported as refused by a replica that lacks its committed attempt', async () => {
    const { world, device, tab, stored } = await openBlocked();
    await tab.close();
    let attempts = 0;
    const fetch: ClientOptions['fetch'] = async (address, init) => {
      if (!String(init.body).includes('createNote')) return await globalThis.fetch(address, init);
      attempts += 1;
      const errors = [{ message: 'no such job', extensions: { code: 'DOCUMENT_NOT_FOUND', retry: 'never' } }];
      if (attempts > 1) return Response.json({ data: null, errors });
      await globalThis.fetch(address, init);
      throw new TypeError('Failed to fetch');
    };
    const { client } = device.openTab({ sync: [{ collection: 'notes' }], waitFor: 'device', fetch });
    await world.until(() => client.status.get().isConnected);

    expect(codeOf(await write(client, 'b'))).toBe('OUTCOME_UNKNOWN');
    expect(await stored()).toEqual({ notes: ['a', 'b'], visits: 2 });
  });

  it('is not reported as refused if the token expires after its committed attempt', async () => {
    const { world, device, tab, stored } = await openBlocked();
    await tab.close();
    let hasExpired = false;
    const fetch: ClientOptions['fetch'] = async (address, init) => {
      if (hasExpired) return new Response(null, { status: 401 });
      const response = await globalThis.fetch(address, init);
      hasExpired = String(init.body).includes('createNote');
      if (hasExpired) throw new TypeError('Failed to fetch');
      return response;
    };
    const { client } = device.openTab({ sync: [{ collection: 'notes' }], waitFor: 'device', fetch });
    await world.until(() => client.status.get().isConnected);

    expect(codeOf(await write(client, 'b'))).toBe('OUTCOME_UNKNOWN');
    expect(await stored()).toEqual({ notes: ['a', 'b'], visits: 2 });
  });

  it.each([
    [true, 1],
    [false, 0],
  ])('with basedOn: %s leaves %i conflicts with an unseen edit', async (isBased, count) => {
    const { site, world, client, recover } = await openBlocked();
    const basedOn = isBased ? client.basedOn() : undefined;
    await asAdmin(site.at(0), setText, { text: 'theirs' });
    await world.pass(1_000);
    await client.execute(setText, { text: 'mine' }, { basedOn });
    await recover();

    expect(client.conflicts.get().get('a') ?? []).toHaveLength(count);
  });
});

it.each(['is full', ...hangs] as const)('shows an effect without a gap if the storage %s', async (fault) => {
  const { world, disk, line, client, recover } = await open();
  const counts: unknown[] = [];
  client.watch('{ job(id: "roof") { visits } }', {}, ({ data }) => {
    const visits = Object(data?.job).visits ?? 0;
    if (visits !== counts.at(-1)) counts.push(visits);
  });
  await world.settled();
  line.delay(100);
  disk.fail(fault);
  await write(client, 'a');
  await world.pass(5_000);
  await recover();

  expect(counts).toEqual([0, 1]);
});

it("replaces an own edit that another tab sends while the storage is too full to store the sender's name", async () => {
  const { world, site, disk, device, client, openTab, recover, goOffline, textAtServer } = await open();
  await upsert(site.at(0), 'notes', { _id: 'a', job: 'roof' });
  await openTab().client.synced();
  await world.settled();
  await goOffline();
  await client.execute(setText, { text: 'older' });
  disk.fail('is full');

  const newer = client.execute(setText, { text: 'newer' });
  await world.pass(20);
  device.goOnline();

  expect((await newer).extensions.source).toBe('server');
  await recover();
  expect(await textAtServer()).toBe('newer');
  expect(client.conflicts.get().get('a')).toBeUndefined();
});

it('drops kept queries to make room for a mutation offline', async () => {
  const { world, site, disk, client, trace, stored, recover, goOffline } = await open({ autoSync: true });
  await upsert(site.at(0), 'reports', { _id: 'r', job: 'roof', text: 'long'.repeat(1_000) });
  await client.preload('{ reports { nodes { text } } }');
  await world.settled();
  await goOffline();
  disk.fail('is full');
  const result = write(client, 'a');
  // The world's disk has no quota, so the test ends the fault once the client has asked for room.
  await world.until(() => trace.some(({ to }) => to === 'freeing'));
  disk.heal();

  expect(await result).toMatchObject({ data: { createNote: {} }, extensions: { source: 'device' } });
  expect(trace.map(({ to }) => to)).toEqual(['preparing', 'storing', 'freeing', 'storing', 'queued']);
  await recover();
  expect(await stored()).toEqual({ notes: ['a'], visits: 1 });
});

describe.each([
  ['fails', () => Promise.reject(new Error('the disk is lost'))],
  ['hangs', () => new Promise<never>(() => {})],
])('a mutation with a file, if the storage %s,', (_, update) => {
  async function openCrew() {
    await openWorld();
    const site = await World.present.openSite({ settings: crewSite });
    const { ann, job } = await newCrew(site);
    const client = await ann.syncedTab(app);
    const addFile = async () => (await client.files.add(photoOf(2_000), { filename: 'valve.jpg' })).id;
    const breakStorage = () => vi.spyOn(ann.storage, 'update').mockImplementation(update);
    return { job, client, addFile, breakStorage, images: () => imagesAt(site.at(0), job) };
  }

  it('is committed if the server has the file', async () => {
    const { job, client, addFile, breakStorage, images } = await openCrew();
    const image = await addFile();
    await client.execute(addPhoto, { job, image });
    await client.synced();
    breakStorage();

    expect(codeOf(await World.present.within(10_000, client.execute(addPhoto, { job, image })))).toBeUndefined();
    expect(await images()).toMatchObject([{ id: image }, { id: image }]);
  });

  it('fails if the server lacks the file', async () => {
    const { job, client, addFile, breakStorage, images } = await openCrew();
    client.files.pause();
    const image = await addFile();
    breakStorage();

    expect((await World.present.within(10_000, client.execute(addPhoto, { job, image }))).errors).toMatchObject([
      { message: expect.stringContaining('once its files are uploaded'), extensions: { code: 'STORAGE_FAILED' } },
    ]);
    expect(await images()).toEqual([]);
  });
});
