/** A server whose heap is nearly full refuses writes, and goes on serving reads. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { startServer } from '../servers/tideline.ts';

/** Too little for the program and the whole recent history. */
const heap = { NODE_OPTIONS: '--max-old-space-size=144' };

/** Writes other values to the same ordinary documents. */
const upsertMany = 'mutation ($d: [JSON!]!) { upsertMany(collection: "full", documents: $d) { __typename } }';
const documents = (value: number) => {
  const fields = Object.fromEntries(Array.from({ length: 100 }, (_, index) => [`field ${index}`, value + index]));
  return Array.from({ length: 500 }, (_, index) => ({ _id: `${index}`, ...fields, value }));
};
const readAll = '{ documents(collection: "full", first: 2) { totalCount nodes { at(path: "value") } } }';

it('a server refuses writes before its heap is full, answers reads, and starts again', {
  timeout: 300_000,
}, async () => {
  const folder = await mkdtemp(join(tmpdir(), 'tideline-full-'));
  try {
    let value = 0;
    const shown = () => ({ documents: { totalCount: 500, nodes: [{ at: value }, { at: value }] } });
    {
      await using server = await startServer({ ...heap, DATA_DIR: folder });
      const writeUntilRefused = async () => {
        for (;;) {
          const { errors } = await server.ask(upsertMany, { d: documents(value + 1) });
          if (errors.length > 0) return errors;
          value += 1;
        }
      };
      expect(await writeUntilRefused()).toMatchObject([
        { message: expect.stringMatching(/--max-old-space-size/), extensions: { code: 'STORE_UNAVAILABLE' } },
      ]);
      for (let read = 0; read < 100; read += 1) expect(await server.run(readAll)).toEqual(shown());
      const problem = async () => {
        await writeUntilRefused();
        return (await (await fetch(`${server.url}/health/ready`)).json()).problem;
      };
      await expect.poll(problem, { timeout: 60_000 }).toMatch(/nearly full/);
    }
    await using server = await startServer({ ...heap, DATA_DIR: folder });
    expect(await server.run(readAll)).toEqual(shown());
    // The start applies the writes since the last checkpoint. In so small a heap, their garbage may count until the
    // next full collection.
    const write = async () => (await server.ask(upsertMany, { d: documents(0) })).errors;
    await expect.poll(write, { timeout: 60_000 }).toEqual([]);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
});
