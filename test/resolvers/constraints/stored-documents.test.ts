/** Unique keys and sequences meet documents that were written without them. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { importFile } from '../../../cli/import/import-file.ts';
import { uniqueLimits } from '../../../common/limits/unique-values.ts';
import { checkDefinitions } from '../../../definitions/check.ts';
import { collection, defineCollections, sequence, string } from '../../../definitions/language.ts';
import { quiet, temporaryFolder } from '../../replica/replicas.ts';
import { openApi } from '../../schema/api.ts';
import { adminSecret, bearer } from '../../server/identity/tokens.ts';
import { type EmbeddedServer, openServer } from '../../servers/tideline.ts';
import { outcome, remove, set, upsert } from './site.ts';

const admin = bearer(adminSecret);
const plain = 'code: t.string(), team: t.string(), number: t.int()';
const keyed = "code: t.string({ unique: true }), team: t.string(), number: t.sequence({ per: 'team' })";

async function openWith(folder: string, fields: string, warnings: object[] = []): Promise<EmbeddedServer> {
  const COLLECTIONS = join(folder, fields === plain ? 'plain.ts' : 'keyed.ts');
  const things = `things: t.collection('Thing', { ${fields} })`;
  await writeFile(COLLECTIONS, `import * as t from 'tideline'; export default t.defineCollections({ ${things} });`);
  const logger = { ...quiet, warn: (details: object) => void ('ids' in details && warnings.push(details)) };
  return openServer({ COLLECTIONS, DATA_DIR: join(folder, 'data'), ADMIN_SECRET: adminSecret }, { logger });
}

const write = async (server: EmbeddedServer, fields: string) =>
  (await server.ask(`mutation { ${fields} }`, {}, admin)).errors[0]?.extensions.code ?? 'ok';

const many = 'mutation ($all: [JSON!]!) { upsertMany(collection: "things", documents: $all) { __typename } }';

it('names the duplicates that are stored, leaves them writable, and admits no more', async () => {
  await using folder = await temporaryFolder();
  {
    await using before = await openWith(folder.path, plain);
    const others = Array.from({ length: 1_200 }, (_, place) => ({ code: `c${place}` }));
    const shared = ['a', 'b', 'c'].map((_id) => ({ _id, code: 'same' }));
    await before.ask(
      many,
      { all: [...others, ...shared, { _id: 'e', code: 'evicted' }, { code: null }, {}, {}] },
      admin,
    );
    await write(before, remove('things', 'e', 'evict'));
  }
  const warnings: object[] = [];
  await using after = await openWith(folder.path, keyed, warnings);

  expect(await write(after, upsert('things', 'code: "c7"'))).toBe('NOT_UNIQUE');
  await expect
    .poll(() => warnings)
    .toEqual([{ collection: 'things', fields: ['code'], values: 1, ids: [['a', 'b', 'c']] }]);
  expect(await write(after, upsert('things', 'code: "evicted"'))).toBe('NOT_UNIQUE');
  expect(await write(after, upsert('things', '_id: "a", code: "same", team: "t"'))).toBe('ok');
  expect(await write(after, `a: ${set('things', 'a', 'code', 'new')} b: ${remove('things', 'b')}`)).toBe('ok');
  expect(await write(after, upsert('things', 'code: "same"'))).toBe('NOT_UNIQUE');
});

it('is right after the options were removed for a while', async () => {
  await using folder = await temporaryFolder();
  {
    await using first = await openWith(folder.path, keyed);
    await write(first, upsert('things', '_id: "a", code: "old", team: "t"'));
  }
  {
    await using between = await openWith(folder.path, plain);
    const all = [
      { _id: 'a', code: 'new' },
      { team: 't', number: 9 },
      { team: 'u', number: 20 },
    ];
    await between.ask(many, { all }, admin);
  }
  await using again = await openWith(folder.path, keyed);

  expect(await write(again, upsert('things', 'code: "new"'))).toBe('NOT_UNIQUE');
  const created = 'upsertThings(documents: [{ code: "old", team: "t" }, { team: "u" }, { team: "v" }])';
  expect((await again.ask(`mutation { ${created} { things { number } } }`, {}, admin)).data).toEqual({
    upsertThings: { things: [{ number: 10 }, { number: 21 }, { number: 1 }] },
  });
});

it('an import keeps its numbers, rejects only its duplicates, and the sequence continues after it', async () => {
  await using folder = await temporaryFolder();
  await using server = await openWith(folder.path, keyed);
  const path = join(folder.path, 'things.json');
  const rows = [{ number: 7 }, { number: 3, code: 'x' }, { number: 7 }, { number: 5, code: 'x' }, { number: 4 }];
  await writeFile(path, JSON.stringify(rows.map((row, place) => ({ _id: `i${place}`, team: 't', ...row }))));
  const work = {
    collection: 'things',
    path,
    url: `${server.url}/graphql`,
    idField: undefined,
    batchDocuments: 500,
    from: 1,
  };

  await importFile({ ...work, bearer: adminSecret, stopped: new AbortController().signal, commandFrom: String });
  await write(server, upsert('things', '_id: "new", team: "t"'));

  const { data } = await server.ask('{ things { nodes { _id number } } }', {}, admin);
  const nodes = Object.entries({ i0: 7, i1: 3, i4: 4, new: 8 }).map(([_id, number]) => ({ _id, number }));
  expect(data).toEqual({ things: { nodes } });
});

it('L21: decides alike without the index, and refuses to scan a large collection whose index will never come', async () => {
  const fields = { code: string({ unique: true }), number: sequence() };
  const definitions = checkDefinitions(defineCollections({ things: collection('Thing', fields) }));
  await using api = await openApi({ ...definitions, indexes: [] });
  async function storeUnchecked(from: number, to: number): Promise<void> {
    const transaction = api.replica.begin();
    for (let number = from; number < to; number += 1)
      transaction.request((writer) =>
        writer.upsert('things', `${number}`, { code: `c${number}`, number }, 'MERGE', () => false),
      );
    await api.replica.commit(transaction);
  }
  await storeUnchecked(1, 4);

  expect(await outcome(api, upsert('things', 'code: "c2"'))).toBe('NOT_UNIQUE');
  expect(await api.run('mutation { upsertThing(thing: { code: "x" }) { thing { number } } }')).toEqual({
    upsertThing: { thing: { number: 4 } },
  });

  await storeUnchecked(5, uniqueLimits.documentsScannedForKey + 2);
  expect(await outcome(api, upsert('things', 'code: "y"'))).toBe('STORE_UNAVAILABLE');
  expect(await outcome(api, upsert('things', ''))).toBe('ok');
});
