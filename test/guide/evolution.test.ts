/** Tests the first table of docs/guide/migrations.md with stored documents. */

import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { allowLoggedError } from '../servers/failure-guard.ts';
import { type EmbeddedServer, openServer } from '../servers/tideline.ts';

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'tideline-evolution-'));
});
afterEach(() => rm(folder, { recursive: true }));

/** Opens the server with these collections. It keeps the documents of the former start. */
async function openWith(collections: string): Promise<EmbeddedServer> {
  const COLLECTIONS = join(folder, 'collections.ts');
  await writeFile(
    COLLECTIONS,
    `import * as t from 'tideline'; export default t.defineCollections({ ${collections} }, { api: { generic: true } });`,
  );
  return openServer({ DATA_DIR: join(folder, 'data'), COLLECTIONS });
}

const things = (fields: string) => `things: t.collection('Thing', { ${fields} })`;

async function write(collections: string, document: object): Promise<void> {
  await using server = await openWith(collections);
  await server.run('mutation ($d: JSON!) { upsert(collection: "things", document: $d) { document { _id } } }', {
    d: document,
  });
}

describe('when a definition changes', () => {
  it('an added field reads null, or 0 if it is a counter, or the value that was stored there before', async () => {
    await write(things('a: t.int()'), { _id: 'x', a: 1, later: 'kept' });
    await using server = await openWith(things('a: t.int(), b: t.int(), n: t.counter(), later: t.string()'));
    expect(await server.run('{ things { nodes { a b n later } } }')).toEqual({
      things: { nodes: [{ a: 1, b: null, n: 0, later: 'kept' }] },
    });
  });

  it('a removed field stays stored, and the generic API shows it', async () => {
    await write(things('a: t.int(), b: t.int()'), { _id: 'x', a: 1, b: 2 });
    await using server = await openWith(things('a: t.int()'));
    expect(await server.run('{ things { nodes { document { value } } } }')).toEqual({
      things: { nodes: [{ document: { value: { _id: 'x', a: 1, b: 2 } } }] },
    });
  });

  it('a kind that a stored value does not fit stops the start', async () => {
    allowLoggedError('would hide stored');
    await write(things('a: t.string()'), { _id: 'x', a: 'large' });
    await expect(openWith(things('a: t.int()'))).rejects.toThrow('things.a is an int, but has other values');
  });

  it('a new field reads null if its stored value does not fit, and a typed write replaces the value', async () => {
    await write(things('b: t.string()'), { _id: 'x', a: 'large' });
    await using server = await openWith(things('a: t.int()'));
    expect(await server.run('{ things { nodes { a document { value } } } }')).toEqual({
      things: { nodes: [{ a: null, document: { value: { _id: 'x', a: 'large' } } }] },
    });
    expect(await server.run('mutation { updateThing(id: "x", set: { a: 5 }) { thing { a } } }')).toEqual({
      updateThing: { thing: { a: 5 } },
    });
  });

  it('a number that becomes a counter reads as before, and its first increment converts it', async () => {
    await write(things('a: t.int()'), { _id: 'x', a: 4 });
    await using server = await openWith(things('a: t.counter()'));
    expect(await server.run('{ things { nodes { a } } }')).toEqual({ things: { nodes: [{ a: 4 }] } });
    const increment = 'mutation { updateThing(id: "x", increment: { a: 1 }) { thing { a } } }';
    expect(await server.run(increment)).toEqual({ updateThing: { thing: { a: 5 } } });
  });

  it('an adapter changes a value that is stored as the former kind of its field', async () => {
    const before = { _id: 'x', a: 4, b: null, c: '4', d: 4, e: 'one', f: 'flat' };
    const after = { _id: 'x', a: 9, b: 5, c: 5, d: 6, e: { ':one': true }, f: { n: 2 } };
    await write(things('d: t.counter()'), before);
    const counters = 'a: t.counter(), b: t.counter(), c: t.counter()';
    await using server = await openWith(
      things(`${counters}, d: t.int(), e: t.setOf(t.string()), f: t.map({ n: t.counter() })`),
    );
    const { token: basedOn } = await server.ask('{ things { totalCount } }');

    const answer = await fetch(`${server.url}/api/v1/replication/things/push`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ rows: [{ assumedMasterState: before, newDocumentState: after }], causality: { basedOn } }),
    });

    expect(await answer.json()).toMatchObject({ conflicts: [] });
    expect(await server.run('{ document(collection: "things", id: "x") { value conflicts { path } } }')).toEqual({
      document: { value: after, conflicts: [] },
    });
  });

  it('an index changes no result', async () => {
    await write(things('a: t.int()'), { _id: 'x', a: 4 });
    await using server = await openWith(things('a: t.int({ index: true })'));
    expect(await server.run('{ things(where: { a: { gt: 3 } }) { nodes { _id } } }')).toEqual({
      things: { nodes: [{ _id: 'x' }] },
    });
  });

  it('documents of a collection whose definition is gone, or has another key, stay in their collection', async () => {
    await write(things('a: t.int()'), { _id: 'x', a: 4 });
    await using server = await openWith(`items: t.collection('Thing', { a: t.int() })`);
    expect(await server.run('{ items { totalCount } documents(collection: "things") { nodes { _id } } }')).toEqual({
      items: { totalCount: 0 },
      documents: { nodes: [{ _id: 'x' }] },
    });
  });
});
