/** Loads of a generation that fills several batches of the table. */
import { describe, expect, it } from 'vitest';
import { StoreUnavailableError } from '../../../common/errors.ts';
import { snapshotLimits } from '../../../common/limits/snapshots.ts';
import { applyOperations, documentValue } from '../../../replica/crdt/document.ts';
import type { Chunk } from '../../../replica/log/chunk.ts';
import { markAtStart } from '../../../replica/log/entry.ts';
import { newLogId, newSecret } from '../../../replica/log/ids.ts';
import { random, turns } from '../../../replica/store/machine.ts';
import { type ChunkSource, chunksInOrder, PartUnusable } from '../../../replica/sync/snapshots/chunk-source.ts';
import { type GenerationParts, loadGeneration } from '../../../replica/sync/snapshots/load.ts';
import { LoadProgress } from '../../../replica/sync/snapshots/load-progress.ts';
import { memoryTables } from '../../../replica/table/memory.ts';
import type { Tables } from '../../../replica/table/table.ts';
import { inMemory } from '../prefixes.ts';
import { quiet } from '../replicas.ts';

const log = newLogId(random);
const begin = { log, position: 1, mark: markAtStart(log) };
const name = newSecret(random);
const chunks = 24;
const ids = Array.from({ length: chunks * snapshotLimits.chunkDocuments }, (_, number) =>
  String(number).padStart(5, '0'),
);
const removal = { collection: 'cars', id: 'sold', position: 1, time: 1_000 };

function recordOf(id: string) {
  const writer = { origin: 'a.x', number: 1, time: 1_000, log, position: 1, covers: () => true };
  const assigned = { kind: 'assign', path: ['price'], value: -Number(id) - 1, isDefault: false, floors: [] } as const;
  return { collection: 'cars', id, state: applyOperations(undefined, [assigned], writer) ?? expect.unreachable() };
}

const chunkAt = (index: number): Chunk => ({
  ...{ generation: name, index, label: begin, end: 'NO_RANGE', keys: [] },
  records: ids.slice(index * snapshotLimits.chunkDocuments, (index + 1) * snapshotLimits.chunkDocuments).map(recordOf),
  removed: index === chunks - 1 ? [removal] : [],
});

const read: ChunkSource['read'] = async (index) => () => chunkAt(index);

function load(parts: Partial<GenerationParts>, source: Partial<ChunkSource> = {}) {
  const empty = { read: async () => [], head: async () => begin };
  const indexes = [{ collection: 'cars', path: ['price'] }];
  const generation = { name, begin, chunks, bytes: 0, origins: new Map(), skipped: [] };
  const all = { count: chunks, bytesOf: () => 30_000, read, ...source };
  return loadGeneration({ ...inMemory, turns, logger: quiet, log: empty, indexes, ...parts }, generation, [], all);
}

/** Tables in memory that do something before each write. */
const tablesThat = (before: () => Promise<void>): Tables => ({
  ...memoryTables,
  begin() {
    const table = memoryTables.begin();
    const write = table.write.bind(table);
    return Object.assign(table, {
      write: (...change: Parameters<typeof write>) => before().then(() => write(...change)),
    });
  },
});

describe('the load of a generation', () => {
  it.each([
    ['takes all', () => false],
    ['refuses its second write', (write: number) => write === 2],
    ['takes nothing', () => true],
  ])('has all documents, removals and indexes if the disk %s', async (_, isRefused) => {
    let writes = 0;
    const tables = tablesThat(async () => {
      if (isRefused(++writes)) throw new StoreUnavailableError('the disk is full');
    });

    const { documents } = await load({ tables });

    const prices = [...documents.statesAfter(undefined)].map(({ id, state }) => [id, documentValue(state).price]);
    expect(prices).toEqual(ids.map((id) => [id, -Number(id) - 1]));
    expect([...documents.removals()]).toEqual([removal]);
    expect(documents.indexes.countOf('cars')).toBe(ids.length);
    expect(documents.indexes.get('cars', ['price'])?.length).toBe(ids.length);
  });

  it('C5: indexes a ruling once, although the last chunk has it again', async () => {
    const ruling = { ...recordOf('7'), collection: '__void' };
    const withRuling = async (index: number) => () => {
      const chunk = chunkAt(index);
      return index === 0 || index === chunks - 1 ? { ...chunk, records: [ruling, ...chunk.records] } : chunk;
    };

    const { documents } = await load({}, { read: withRuling });

    expect(documents.indexes.countOf('__void')).toBe(1);
    expect(documents.indexes.get('__void', ['_id'])?.length).toBe(1);
  });

  it('fails at a chunk that is gone, and only after its last write', async () => {
    const writes = { begun: 0, ended: 0 };
    const tables = tablesThat(async () => {
      writes.begun += 1;
      for (let turn = 0; turn < 10; turn += 1) await turns.later();
      writes.ended += 1;
    });
    const afterFirstBatch = snapshotLimits.checkpointDocuments / snapshotLimits.chunkDocuments;
    const lacking = async (index: number) => () => {
      if (index === afterFirstBatch) throw new PartUnusable('it is gone');
      return chunkAt(index);
    };

    await expect(load({ tables }, { read: lacking })).rejects.toThrow('it is gone');

    expect(writes).toEqual({ begun: 1, ended: 1 });
  });

  it.each([
    [30_000, 32],
    [1_000_000, 5],
    [16_000_000, 1],
  ])('requests chunks of %i bytes at most %i at a time, and takes them in their order', async (bytes, most) => {
    const taken: number[] = [];
    const ahead: number[] = [];
    const counted = async (index: number) => {
      ahead.push(index + 1 - taken.length);
      return () => ({ ...chunkAt(chunks), index });
    };

    for await (const decode of chunksInOrder({ count: 100, bytesOf: () => bytes, read: counted }))
      taken.push(decode().index);

    expect(taken).toEqual([...Array(100).keys()]);
    expect(Math.max(...ahead)).toBe(most);
  });

  it('says every two seconds how far it is', async () => {
    const lines: string[] = [];
    let now = 0;
    // Each chunk takes a quarter of a second, and each later step two seconds.
    const progress = new LoadProgress({ now: () => (now += lines.length < 3 ? 250 : 2_000) }, quiet, (line) =>
      lines.push(line),
    );

    await load({ progress });

    expect(lines.slice(0, 3)).toEqual(
      [8, 16, 24].map((done) => `loading the snapshot: ${done} of 24 chunks, 2000 documents a second`),
    );
    expect(lines.slice(3)).toContainEqual(expect.stringMatching(/^building indexes: \d+ %$/));
  });
});
