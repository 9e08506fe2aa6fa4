/** One operation writes to a limited number of documents, however it names them. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { documentLimits } from '../../../common/limits/documents.ts';
import { type Api, openApi } from '../api.ts';

let api: Api;
const maximum = documentLimits.transactionDocuments;
const documents = (length: number, prefix = '') => Array.from({ length }, (_, index) => ({ _id: `${prefix}${index}` }));

beforeAll(async () => {
  api = await openApi();
  const upsertMany = 'mutation ($d: [JSON!]!) { upsertMany(collection: "many", documents: $d) { __typename } }';
  await api.run(upsertMany, { d: documents(maximum) });
  await api.run(upsertMany, { d: [{ _id: 'one more', odd: true }] });
});
afterAll(() => api[Symbol.asyncDispose]());

describe('an operation that writes to more documents than a transaction may have', () => {
  it.each([
    ['updateMany', 'operations: [{ set: { path: "a", value: 1 } }]', 'documents { _id }'],
    ['removeMany', '', 'ids'],
    ['evictMany', '', 'ids'],
  ])('%s is refused, and says how to do it in steps', async (field, more, selection) => {
    const write = (selected: string) =>
      `mutation { ${field}(collection: "many", ${selected}, ${more}) { ${selection} } }`;
    const refused = await api.refused(write('where: {}, all: true'));
    expect(refused.code).toBe('PAYLOAD_TOO_LARGE');
    expect(refused.message).toMatch(/at most 10000 documents: .*npx tideline update/);
    expect(await api.run('{ documents(collection: "many") { totalCount } }')).toEqual({
      documents: { totalCount: maximum + 1 },
    });
  });

  it('is refused if several mutations make it', async () => {
    const write = `mutation ($a: [JSON!]!, $b: [JSON!]!) {
      a: upsertMany(collection: "a", documents: $a) { __typename }
      b: upsertMany(collection: "b", documents: $b) { __typename }
    }`;
    const half = maximum / 2;
    const refused = await api.refused(write, { a: documents(half), b: documents(half + 1) });
    expect(refused.code).toBe('PAYLOAD_TOO_LARGE');
    await api.run(write, { a: documents(half), b: documents(half) });
  });

  it('is not refused if it writes to the same documents several times', async () => {
    const update = 'updateMany(collection: "a", where: {}, all: true, operations: [{ increment: { path: "n" } }])';
    await api.run(`mutation { a: ${update} { __typename } b: ${update} { __typename } c: ${update} { __typename } }`);
    expect(await api.run('{ document(collection: "a", id: "0") { at(path: "n") } }')).toEqual({ document: { at: 3 } });
  });
});
