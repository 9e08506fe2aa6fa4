import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { httpLimits } from '../../../common/limits/http.ts';
import { showing } from '../../servers/answers.ts';
import { type EmbeddedServer, openServer } from '../../servers/tideline.ts';

let server: EmbeddedServer;
beforeAll(async () => {
  server = await openServer();
});
afterAll(() => server[Symbol.asyncDispose]());

async function post(body: unknown, path = '/graphql') {
  const response = await fetch(`${server.url}${path}`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(body),
  });
  return { status: response.status, token: response.headers.get('causality-token'), answers: await response.json() };
}

const upsert = (id: string) => ({
  query: 'mutation ($d: JSON!) { upsert(collection: "cars", document: $d) { document { _id } } }',
  variables: { d: { _id: id } },
});

describe('a batch', () => {
  it('is answered in order; each operation sees the effects of those before it, and the token is that of the last one', async () => {
    const count = { query: '{ documents(collection: "cars") { totalCount } }' };
    const { status, token, answers } = await post([count, upsert('a'), count, { query: '{ nonsense }' }, upsert('b')]);
    expect(status).toBe(200);
    expect(answers).toEqual([
      showing({ documents: { totalCount: 0 } }),
      showing({ upsert: { document: { _id: 'a' } } }),
      showing({ documents: { totalCount: 1 } }),
      { errors: [expect.objectContaining({ extensions: { code: 'GRAPHQL_VALIDATION_FAILED', retry: 'never' } })] },
      showing({ upsert: { document: { _id: 'b' } } }),
    ]);
    const after = await post([{ ...count, extensions: { causality: { token } } }]);
    expect(after.answers[0]).toMatchObject({ data: { documents: { totalCount: 2 } }, extensions: { causality: {} } });
  });

  it('may have up to ten operations', async () => {
    const read = { query: '{ __typename }' };
    const most = Array.from({ length: httpLimits.batchedOperations }, () => read);
    expect((await post(most)).answers).toEqual(most.map(() => ({ data: { __typename: 'Query' } })));
    const { status, answers } = await post([...most, read]);
    expect(status).toBe(400);
    expect(answers.errors[0]).toMatchObject({
      message: expect.stringContaining('1 to 10 operations, not 11'),
      extensions: { code: 'BAD_REQUEST' },
    });
  });

  it('returns errors for subscriptions and invalid operations in it, and answers the others', async () => {
    const read = { query: '{ __typename }' };
    const { answers } = await post([{ query: 'subscription { replica { id } }' }, { variables: [] }, read]);
    const refused = {
      errors: [{ message: expect.stringContaining('by itself'), extensions: { code: 'BAD_REQUEST', retry: 'never' } }],
    };
    expect(answers).toEqual([refused, refused, { data: { __typename: 'Query' } }]);
  });
});
