/** The result of one operation takes a limited amount of memory, however the operation asks for much. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { PageReader } from '../../../cli/client/fitting-page.ts';
import { firstRefusal } from '../../../cli/client/server.ts';
import { exportPages } from '../../../cli/export/export-collection.ts';
import { operationLimits } from '../../../common/limits/operations.ts';
import { memoryOf } from '../../../replica/values/memory-costs.ts';
import { type Api, openApi } from '../api.ts';

let api: Api;
const documents = 2_000;
const items = 100_000;
const upsertMany = 'mutation ($d: [JSON!]!) { upsertMany(collection: "many", documents: $d) { __typename } }';
const aliases = (count: number, field: string) =>
  Array.from({ length: count }, (_, index) => `a${index}: ${field}`).join(' ');
/** The data beside an error may be as large as the limit, so this does not show it. */
const errorOf = async (query: string) => (await api.answer(query)).errors?.[0];

beforeAll(async () => {
  api = await openApi();
  await api.run(upsertMany, { d: Array.from({ length: documents }, (_, index) => ({ _id: `${index}` })) });
  await api.run(upsertMany, { d: [{ _id: 'large', list: Array.from({ length: items }, () => 0) }] });
});
afterAll(() => api[Symbol.asyncDispose]());

describe('an operation whose result would take too much memory', () => {
  it.each(['value', 'at(path: "list")'])(
    'fails if it asks for %s of a large document too many times',
    async (field) => {
      const query = (count: number) => `{ document(collection: "many", id: "large") { ${aliases(count, field)} } }`;
      const error = await errorOf(query(Math.ceil(operationLimits.operationMemoryBytes / (items * memoryOf.scalar))));
      expect(error?.extensions.code).toBe('PAYLOAD_TOO_LARGE');
      expect(error?.message).toMatch(/the result, in memory, may have at most .* bytes: ask for shorter pages/);
      expect(await errorOf(query(3))).toBeUndefined();
    },
  );

  it('fails if it asks for many fields of many documents', async () => {
    const query = (fields: number) =>
      `{ documents(collection: "many", first: ${documents}) { nodes { ${aliases(fields, '_id')} } } }`;
    const error = await errorOf(query(Math.ceil(operationLimits.operationMemoryBytes / (documents * memoryOf.key))));
    expect(error?.extensions.code).toBe('PAYLOAD_TOO_LARGE');
    expect(await errorOf(query(3))).toBeUndefined();
  });
});

it('an export asks for shorter pages until the result fits', async () => {
  await api.run(upsertMany.replace('many', 'texts'), { d: Array(5).fill({ text: 'a'.repeat(2 ** 20) }) });
  const query = `query ($first: Int, $after: String) { documents(collection: "texts", first: $first, after: $after) {
    nodes { value ${aliases(100, 'value')} } pageInfo { hasNextPage endCursor }
  } }`;
  const read: PageReader = async (page) => {
    const { data, errors } = await api.answer(query, page);
    if (errors) throw firstRefusal(errors);
    return { ...data };
  };

  let text = '';
  for await (const page of exportPages(read, new AbortController().signal, () => {})) text += page;

  expect(new Set(text.trim().split('\n')).size).toBe(5);
});
