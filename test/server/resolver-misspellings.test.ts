/** Nothing checks the types of a custom resolver at run time, so its tools refuse what is misspelt. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createClient } from 'graphql-ws';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { temporaryFolder } from '../replica/replicas.ts';
import { type EmbeddedServer, openServer } from '../servers/tideline.ts';

const definitions = `import { collection, counter, defineCollections, list, map, mapOf, reference, setOf, string } from 'tideline';
export default defineCollections(
  {
    shelves: collection('Shelf', { room: string() }),
    books: collection('Book', {
      title: string(), loans: counter(), shelf: reference('shelves'), tags: setOf(string()), authors: list(string()),
      size: map({ unit: string() }), notes: mapOf(string()),
    }),
  },
  {
    extend(builder, { reader, transaction, live, asAdmin }) {
      const field = (t, resolve) =>
        t.int({ args: { query: t.arg.string() }, resolve: (_, { query }, context) => resolve(context, JSON.parse(query)) });
      builder.queryFields((t) => ({
        found: field(t, async (context, query) => (await reader(context).find('books', query)).length),
        counted: field(t, (context, query) => reader(context).count('books', query)),
        countedAsAdmin: field(t, (context, query) => reader(asAdmin(context)).count('books', query)),
      }));
      builder.mutationField('written', (t) =>
        field(t, (context, query) => transaction(context, ({ find }) => find('books', query)).length));
      builder.mutationField('updated', (t) =>
        field(t, (context, changes) => transaction(context, ({ update }) => update('books', 'emma', changes)).loans));
      builder.subscriptionField('watched', (t) => t.int({
        args: { query: t.arg.string() },
        subscribe: (_, { query }, context) => live(context, 'books', JSON.parse(query)),
        resolve: ({ documents }) => documents.length,
      }));
    },
  },
);`;

let folder: Awaited<ReturnType<typeof temporaryFolder>>;
let server: EmbeddedServer;
beforeAll(async () => {
  folder = await temporaryFolder();
  const COLLECTIONS = join(folder.path, 'collections.js');
  await writeFile(COLLECTIONS, definitions);
  server = await openServer({ COLLECTIONS });
  await server.run('mutation { upsertBook(book: { _id: "emma", title: "Emma" }) { __typename } }');
});
afterAll(async () => {
  for (const open of [server, folder]) await open?.[Symbol.asyncDispose]();
});

async function errorOf(operation: string, field: string, query: object) {
  const client = createClient({ url: server.socketUrl, webSocketImpl: WebSocket });
  const answers = client.iterate({
    query: `${operation} ($query: String) { ${field}(query: $query) }`,
    variables: { query: JSON.stringify(query) },
  });
  const { value } = await answers.next().catch((errors) => ({ value: { errors } }));
  await answers.return?.();
  await client.dispose();
  return value.errors?.[0].message;
}

const fields = [
  ['query', 'found'],
  ['query', 'counted'],
  ['query', 'countedAsAdmin'],
  ['mutation', 'written'],
  ['subscription', 'watched'],
] as const;

it.each(fields)('refuses a misspelt field in the filter of a %s (%s)', async (operation, field) => {
  const errorFor = (where: object) => errorOf(operation, field, { where });

  expect(await errorFor({ not: { titel: { eq: 'Emma' } } })).toMatch(
    /where.not.titel.* not defined: use one of title,/,
  );
  expect(await errorFor({ size: { units: { eq: 'cm' } } })).toMatch(/where.size.units.* use one of unit$/);
  expect(await errorFor({ shelf: { is: { rom: { eq: 'hall' } } } })).toMatch(/where.shelf.is.rom.* use one of room$/);
});

it.each(fields)('refuses a filter outside of `where` in a %s (%s)', async (operation, field) => {
  expect(await errorOf(operation, field, { title: { eq: 'Emma' } })).toMatch(/title.* not an option of \w+: use where/);
});

it('refuses a misspelt field in an order, a value outside of `set`, and a text as an increment', async () => {
  expect(await errorOf('query', 'found', { orderBy: [{ titel: 'ASC' }] })).toMatch(/orderBy.0.titel.* not defined/);
  expect(await errorOf('mutation', 'updated', { title: 'Ema' })).toMatch(/title.* not an option of update: use set/);
  expect(await errorOf('mutation', 'updated', { increment: { loans: '1' } })).toMatch(/not of the type string/);
});

it.each(fields)('takes defined fields without values in a %s (%s)', async (operation, field) => {
  const where = {
    _id: { eq: 'emma' },
    loans: { gt: 0 },
    shelf: { is: { room: { eq: 'hall' } }, exists: true },
    tags: { contains: 'novel' },
    authors: { contains: 'Austen' },
    size: { unit: { exists: true } },
    notes: { key: 'ann', eq: 'good' },
  };

  expect(
    await errorOf(operation, field, { where, orderBy: [{ loans: 'DESC' }, { size: { unit: 'ASC' } }, { _id: 'ASC' }] }),
  ).toBeUndefined();
});
