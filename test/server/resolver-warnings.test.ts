/** Nothing checks the types of a custom resolver at run time, so `extensions.warnings` names its misspelt fields. */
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

async function warningsOf(operation: string, field: string, query: object) {
  const client = createClient({ url: server.socketUrl, webSocketImpl: WebSocket });
  const answers = client.iterate({
    query: `${operation} ($query: String) { ${field}(query: $query) }`,
    variables: { query: JSON.stringify(query) },
  });
  const { value } = await answers.next();
  await answers.return?.();
  await client.dispose();
  expect(value.errors).toBeUndefined();
  return value.extensions?.warnings;
}

const fields = [
  ['query', 'found'],
  ['query', 'counted'],
  ['mutation', 'written'],
  ['subscription', 'watched'],
] as const;

const warningAbout = (keypath: string) =>
  expect.stringContaining(`the keypath ${keypath} leads nowhere in 1 documents of books: books is defined with title,`);

it.each(fields)('names a misspelt field in the filter of a %s (%s)', async (operation, field) => {
  const where = { not: { titel: { eq: 'Emma' } }, size: { units: { eq: 'cm' } } };

  expect(await warningsOf(operation, field, { where })).toEqual([warningAbout('size.units'), warningAbout('titel')]);
});

it('names a misspelt field in an order', async () => {
  expect(await warningsOf('query', 'found', { orderBy: [{ titel: 'ASC' }] })).toEqual([warningAbout('titel')]);
});

it.each(fields)('is silent about defined fields without values in a %s (%s)', async (operation, field) => {
  const where = {
    _id: { eq: 'emma' },
    loans: { gt: 0 },
    shelf: { is: { room: { eq: 'hall' } }, exists: true },
    tags: { contains: 'novel' },
    authors: { contains: 'Austen' },
    size: { unit: { exists: true } },
    notes: { key: 'ann', eq: 'good' },
  };

  expect(await warningsOf(operation, field, { where, orderBy: [{ loans: 'DESC' }] })).toBeUndefined();
});

it('tells the caller nothing about what asAdmin has read', async () => {
  expect(await warningsOf('query', 'countedAsAdmin', { where: { titel: { eq: 'Emma' } } })).toBeUndefined();
});
