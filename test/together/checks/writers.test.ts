/** A `beforeCommit` that counts binds each way of writing, and each linked site judges by itself. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { command as importCommand } from '../../../cli/commands/import.ts';
import { command as updateCommand } from '../../../cli/commands/update.ts';
import { collection, defineCollections, schedule, sink, string } from '../../../definitions/language.ts';
import { runCommand } from '../../cli/start-script.ts';
import { temporaryFolder } from '../../replica/replicas.ts';
import { adminSecret } from '../../server/identity/tokens.ts';
import { openSite } from '../../server/sinks/site.ts';
import { clientOf } from '../../servers/tideline.ts';
import { openWorld, pass, settled } from '../../world/present.ts';
import { bookings, create, slot } from './calendar.ts';
import { asAdmin, openHotel, read, write } from './hotel.ts';

async function hoursAt(server: Parameters<typeof read>[0]): Promise<Record<string, number>> {
  const { bookings: all } = await read(server, 'bookings { nodes { _id from } }');
  return Object.fromEntries(all.nodes.map(({ _id, from }: ReturnType<typeof slot>) => [_id, from]));
}

describe('commands', () => {
  async function openCalendar() {
    vi.stubEnv('ADMIN_SECRET', adminSecret);
    onTestFinished(() => void vi.unstubAllEnvs());
    const server = clientOf((await openSite({ bookings })).url);
    await write(server, `a: ${create('nine', 9)} b: ${create('ten', 10)}`);
    return server;
  }

  it('import names the line of each overlap, in a batch and across batches, and writes the other rows', async () => {
    const server = await openCalendar();
    await using folder = await temporaryFolder();
    const file = join(folder.path, 'bookings.ndjson');
    const hours = { a: 1, stored: 9, b: 2, inBatch: 2, c: 3, acrossBatches: 1, d: 4, e: 5, f: 6 };
    const lines = Object.entries(hours).map(([id, hour]) => JSON.stringify(slot(id, hour)));
    await writeFile(file, lines.join('\n'));

    const args = ['bookings', file, '--batch', '4', '--verbose', '--url', server.url];
    const { code, stdout, stderr } = await runCommand(importCommand, ...args);

    expect(stderr.match(/^rejected: .*/gm)).toEqual([
      'rejected: line 2, _id stored: TAKEN: The room is taken',
      'rejected: line 4, _id inBatch: TAKEN: The room is taken',
      'rejected: line 6, _id acrossBatches: TAKEN: The room is taken',
    ]);
    expect({ code, stdout }).toEqual({ code: 1, stdout: expect.stringMatching(/^6 documents .* 3 rejected/) });
    expect(await hoursAt(server)).toEqual({ nine: 9, ten: 10, a: 1, b: 2, c: 3, d: 4, e: 5, f: 6 });
  });

  it('update refuses a batch that would overlap, and takes one that would not', async () => {
    const server = await openCalendar();
    const update = (set: object) =>
      runCommand(updateCommand, 'bookings', '--all', '--set', JSON.stringify(set), '--url', server.url);

    expect(await update({ from: 8 })).toMatchObject({ code: 1, stderr: expect.stringMatching(/^TAKEN: /) });
    expect(await update({ room: 'red' })).toMatchObject({ code: 0 });
    expect(await hoursAt(server)).toEqual({ nine: 9, ten: 10 });
  });
});

describe('at a server', () => {
  beforeEach(openWorld);

  const rival = '{ _id: "rival", room: "blue", from: 9, to: 10 }';
  const earlier = 'operations: [{ set: { path: "from", value: 9 } }]';

  it("refuses the admin's generated and generic mutations, and the JSON API", async () => {
    const server = (await openHotel({ collections: { bookings }, replicas: 1 })).at(0);
    await write(server, `a: ${create('nine', 9)} b: ${create('ten', 10)}`);
    const send = async (command: object) => {
      const body = JSON.stringify({ commands: [{ collection: 'bookings', ...command }] });
      const headers = { 'content-type': 'application/json', ...asAdmin };
      const response = await fetch(`${server.url}/api/v1/store/write`, { method: 'POST', headers, body });
      return [response.status, (await response.json()).errors?.[0].extensions.code];
    };

    for (const field of [
      `createBooking(booking: ${rival})`,
      `upsertBooking(booking: ${rival})`,
      `upsertBookings(documents: [${rival}])`,
      'updateBooking(id: "ten", set: { from: 9 })',
      'updateBookings(where: { to: { eq: 11 } }, set: { from: 9 })',
      `upsert(collection: "bookings", document: ${rival})`,
      `upsertMany(collection: "bookings", documents: [${rival}])`,
      `update(collection: "bookings", id: "ten", ${earlier})`,
      `updateMany(collection: "bookings", where: { path: "to", eq: 11 }, ${earlier})`,
    ])
      expect(await write(server, `${field} { __typename }`), field).toBe('TAKEN');
    expect(await send({ method: 'upsert', id: 'rival', value: { room: 'blue', from: 9, to: 10 } })).toEqual([
      400,
      'TAKEN',
    ]);
    const move = { method: 'update', id: 'ten', value: [{ method: 'set', path: 'from', value: 9 }] };
    expect(await send(move)).toEqual([400, 'TAKEN']);
    expect(await hoursAt(server)).toEqual({ nine: 9, ten: 10 });
  });

  it('refuses one of a schedule and a handler that want the same hour, and each a taken one', async () => {
    const outcomes: string[] = [];
    type Transaction = (
      run: (tools: { upsert(name: 'bookings', booking: object): unknown }) => void,
    ) => Promise<unknown>;
    async function book(job: string, transaction: Transaction): Promise<void> {
      for (const hour of [9, 12]) {
        const attempt = transaction(({ upsert }) => void upsert('bookings', slot(`${job}${hour}`, hour)));
        outcomes.push(
          `${job} ${hour} ${await attempt.then(
            () => 'ok',
            (error) => error.extensions.code,
          )}`,
        );
      }
    }
    const collections = defineCollections(
      { bookings, wishes: collection('Wish', { text: string() }) },
      {
        schedules: { hourly: schedule('@hourly', ({ transaction }) => book('schedule', transaction)) },
        sinks: {
          grant: sink({ collections: ['wishes'], handle: (_, { transaction }) => book('handler', transaction) }),
        },
      },
    );
    const site = await openHotel({ collections });
    await write(site.at(0), `${create('nine', 9)} createWish(wish: {}) { __typename }`);
    await settled();
    await fetch(`${site.at(1).url}/schedules/hourly/run`, { method: 'POST', headers: asAdmin });
    await pass(15_000);

    expect(outcomes).toEqual(['handler 9 TAKEN', 'handler 12 ok', 'schedule 9 TAKEN', 'schedule 12 TAKEN']);
    expect(await hoursAt(site.at(1))).toEqual({ nine: 9, handler12: 12 });
  });
});

describe('at linked sites', () => {
  beforeEach(openWorld);

  async function openLinked() {
    const collections = defineCollections({ bookings }, { spokes: { clinic: { bookings: { write: true } } } });
    const hub = await openHotel({ collections });
    const spoke = await hub.openSpoke('north', { kind: 'clinic', replicas: 2 });
    await settled();
    return { hub, spoke };
  }

  it('a spoke without its hub judges by itself, and the hub takes its booking without judging it again', async () => {
    const { hub, spoke } = await openLinked();
    spoke.line.cut();

    expect(await write(hub.at(0), create('atHub', 9))).toBe('ok');
    const rivals = spoke.replicas.map((server, at) => write(server, create(`atSpoke${at}`, 9)));
    const verdicts = await Promise.all(rivals);
    expect(verdicts.toSorted()).toEqual(['TAKEN', 'ok']);
    spoke.line.heal();
    await settled(30_000);

    for (const server of [...hub.replicas, ...spoke.replicas])
      expect(await hoursAt(server)).toEqual({ atHub: 9, [`atSpoke${verdicts.indexOf('ok')}`]: 9 });
    expect(await write(hub.at(0), 'removeBooking(id: "atHub") { __typename }')).toBe('ok');
  });

  it("each site's check sees what the link has brought, and what it has taken away", async () => {
    const { hub, spoke } = await openLinked();
    await write(hub.at(0), create('atHub', 9));
    await write(spoke.at(0), create('atSpoke', 10));
    await settled();

    for (const server of spoke.replicas) expect(await write(server, create('rival', 9))).toBe('TAKEN');
    for (const server of hub.replicas) expect(await write(server, create('rival', 10))).toBe('TAKEN');

    await write(hub.at(0), 'removeBooking(id: "atHub") { __typename }');
    await settled();
    expect(await write(spoke.at(1), create('next', 9))).toBe('ok');
  });
});
