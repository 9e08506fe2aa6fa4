/** Persisted documents, which a request names by their hash or id, on every transport. */
import { createHash } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createClient } from 'graphql-ws';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { anonymous } from '../../../access/principal.ts';
import { PersistedDocuments } from '../../../server/operation/persisted-documents.ts';
import { showing } from '../../servers/answers.ts';
import { type EmbeddedServer, openServer } from '../../servers/tideline.ts';

const sha256Of = (text: string) => createHash('sha256').update(text).digest('hex');

const read = 'query Car($id: ID!) { document(collection: "cars", id: $id) { _id } }';
const write = 'mutation { upsert(collection: "cars", document: { _id: "vw" }) { document { _id } } }';
const watch = 'subscription Cars { documents(collection: "cars") { initial nodes { _id } } }';
const manifest = { [`sha256:${sha256Of(read)}`]: read, relay: write, watch };

let folder: string;
let open: EmbeddedServer;
let closed: EmbeddedServer;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'tideline-manifest-'));
  const file = join(folder, 'persisted-documents.json');
  await writeFile(file, JSON.stringify(manifest));
  open = await openServer({ TRUSTED_DOCUMENTS: file });
  closed = await openServer({ TRUSTED_DOCUMENTS: file, TRUSTED_DOCUMENTS_ONLY: 'true' });
  for (const server of [open, closed]) await post(server, { documentId: 'relay' });
});
afterAll(async () => {
  await closed?.[Symbol.asyncDispose]();
  await open?.[Symbol.asyncDispose]();
  if (folder !== undefined) await rm(folder, { recursive: true });
});

interface Received {
  readonly data?: unknown;
  readonly errors?: readonly { readonly message: string; readonly extensions: { readonly code: string } }[];
}

async function received(response: Response): Promise<{ readonly status: number; readonly answer: Received }> {
  return { status: response.status, answer: await response.json() };
}

const post = async ({ url }: EmbeddedServer, body: unknown, headers = {}) =>
  received(
    await fetch(`${url}/graphql`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', ...headers },
      body: JSON.stringify(body),
    }),
  );

const get = async ({ url }: EmbeddedServer, parameters: Readonly<Record<string, string>>) =>
  received(await fetch(`${url}/graphql?${new URLSearchParams(parameters)}`));

/** @returns the first answer to any kind of operation over a WebSocket */
async function overSocket({ socketUrl }: EmbeddedServer, payload: Readonly<Record<string, unknown>>): Promise<unknown> {
  const client = createClient({ url: socketUrl, webSocketImpl: WebSocket, retryAttempts: 0 });
  try {
    for await (const answer of client.iterate({ query: '', ...payload })) return answer;
    throw new Error('there was no answer');
  } catch (error) {
    if (Array.isArray(error)) return { errors: error };
    throw error;
  } finally {
    await client.dispose();
  }
}

const shown = showing({ document: { _id: 'vw' } });
const variables = { id: 'vw' };
const errorOf = (code: string) => ({ errors: [expect.objectContaining({ extensions: { code, retry: 'never' } })] });

describe('a trusted document', () => {
  it('runs by its id, with and without the prefix of its hash, by POST and GET', async () => {
    for (const documentId of [`sha256:${sha256Of(read)}`, sha256Of(read)]) {
      expect(await post(closed, { documentId, variables })).toEqual({ status: 200, answer: shown });
      const parameters = { documentId, variables: JSON.stringify(variables) };
      expect(await get(closed, parameters)).toEqual({ status: 200, answer: shown });
    }
  });

  it('runs where GraphQL Yoga answers, and in a form', async () => {
    const body = { documentId: sha256Of(read), variables };
    const slow = await post(closed, body, { 'content-type': 'application/graphql+json' });
    expect(slow).toEqual({ status: 200, answer: shown });
    const form = new FormData();
    form.set('operations', JSON.stringify(body));
    form.set('map', '{}');
    const headers = { 'x-requested-with': 'test' };
    const response = await fetch(`${closed.url}/graphql`, { method: 'POST', headers, body: form });
    expect(await response.json()).toEqual(shown);
  });

  it('runs in a batch', async () => {
    const batch = [{ documentId: 'relay' }, { documentId: sha256Of(read), variables }, { documentId: 'none' }];
    const { answer } = await post(closed, batch);
    expect(answer).toEqual([showing(expect.anything()), shown, errorOf('UNTRUSTED_DOCUMENT')]);
  });

  it('runs over a WebSocket, as a query, a mutation and a subscription', async () => {
    expect(await overSocket(closed, { documentId: sha256Of(read), variables })).toEqual(shown);
    expect(await overSocket(closed, { documentId: 'relay' })).toEqual(showing(expect.anything()));
    expect(await overSocket(closed, { documentId: 'watch' })).toEqual(
      showing({ documents: { initial: true, nodes: [{ _id: 'vw' }] } }),
    );
  });

  it('runs over a WebSocket whose message has no query', async () => {
    const socket = new WebSocket(closed.socketUrl, 'graphql-transport-ws');
    const messages: unknown[] = [];
    const ended = new Promise((resolve, reject) => {
      socket.on('error', reject);
      socket.on('open', () => socket.send(JSON.stringify({ type: 'connection_init' })));
      socket.on('message', (data) => {
        const message = JSON.parse(String(data));
        messages.push(message);
        const payload = { documentId: sha256Of(read), variables };
        if (message.type === 'connection_ack') socket.send(JSON.stringify({ id: '1', type: 'subscribe', payload }));
        if (message.type === 'complete') socket.close();
      });
      socket.on('close', resolve);
    });
    await ended;
    expect(messages[1]).toEqual({ id: '1', type: 'next', payload: shown });
  });

  it('runs over server-sent events', async () => {
    const leaving = new AbortController();
    const response = await fetch(`${closed.url}/graphql`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', accept: 'text/event-stream' },
      body: JSON.stringify({ documentId: 'watch' }),
      signal: leaving.signal,
    });
    let text = '';
    for await (const chunk of response.body ?? []) {
      text += Buffer.from(chunk).toString();
      // The stream opens with a comment, which may come in a chunk of its own.
      if (/^data:.*\n\n/m.test(text)) break;
    }
    leaving.abort();
    expect(text).toContain('"initial":true');
  });

  it('runs instead of a query beside its id, because some clients format that differently', async () => {
    const extensions = { persistedQuery: { version: 1, sha256Hash: sha256Of(read) } };
    expect((await post(closed, { query: '{ replica { id } }', extensions, variables })).answer).toEqual(shown);
  });

  it('that is a mutation does not run by GET', async () => {
    const { status, answer } = await get(closed, { documentId: 'relay' });
    expect({ status, answer }).toEqual({ status: 405, answer: errorOf('METHOD_NOT_ALLOWED') });
  });

  it('shares a subscription only with the same document', async () => {
    const other = 'subscription { documents(collection: "people") { nodes { _id } } }';
    const answers = await Promise.all([
      overSocket(open, { documentId: 'watch' }),
      overSocket(open, { query: other }),
      overSocket(open, { query: watch }),
    ]);
    const cars = showing({ documents: { initial: true, nodes: [{ _id: 'vw' }] } });
    expect(answers).toEqual([cars, showing({ documents: { nodes: [] } }), cars]);
  });
});

describe('a document that is not trusted', () => {
  const refused = { status: 400, answer: errorOf('UNTRUSTED_DOCUMENT') };

  it('is refused by text and by hash on every transport if only trusted ones may run', async () => {
    const query = '{ __typename }';
    const extensions = { persistedQuery: { version: 1, sha256Hash: sha256Of(query) } };
    for (const body of [{ query }, { extensions }, { query, extensions }]) {
      expect(await post(closed, body)).toEqual(refused);
      expect(await overSocket(closed, body)).toEqual(refused.answer);
    }
    expect(await get(closed, { query })).toEqual(refused);
  });

  it('still runs for the admin', () => {
    const documents = new PersistedDocuments({ trusted: new Map(), trustedOnly: true });
    const request = { query: '{ __typename }', client: undefined, mayWrite: true };
    expect(() => documents.textOf({ ...request, principal: anonymous })).toThrow('trusted documents only');
    expect(documents.textOf({ ...request, principal: { ...anonymous, isAdmin: true } })).toBe(request.query);
  });

  it('runs by its text otherwise, but not by an id that no manifest has', async () => {
    expect((await post(open, { query: '{ __typename }' })).answer).toEqual({ data: { __typename: 'Query' } });
    expect(await post(open, { documentId: 'none' })).toEqual(refused);
    expect(await post(open, { documentId: 7 })).toEqual({ status: 400, answer: errorOf('BAD_REQUEST') });
  });
});

describe('an automatic persisted query', () => {
  it('is requested once, and then runs by its hash, on every transport', async () => {
    const query = '{ documents(collection: "cars") { nodes { _id } } }';
    const extensions = { persistedQuery: { version: 1, sha256Hash: sha256Of(query) } };
    const asked = {
      errors: [
        { message: 'PersistedQueryNotFound', extensions: { code: 'PERSISTED_QUERY_NOT_FOUND', retry: 'never' } },
      ],
    };
    const inUrl = { extensions: JSON.stringify(extensions) };
    expect((await post(open, { extensions })).answer).toEqual(asked);
    expect((await get(open, inUrl)).answer).toEqual(asked);
    expect((await post(open, [{ extensions }])).answer).toEqual([asked]);
    expect(await overSocket(open, { extensions })).toMatchObject(asked);

    const data = showing({ documents: { nodes: [{ _id: 'vw' }] } });
    expect((await post(open, { query, extensions })).answer).toEqual(data);
    expect((await post(open, { extensions })).answer).toEqual(data);
    expect((await get(open, inUrl)).answer).toEqual(data);
    expect((await post(open, [{ extensions }])).answer).toEqual([data]);
    expect(await overSocket(open, { extensions })).toEqual(data);
  });

  it('is stored only under its own hash', async () => {
    const extensions = { persistedQuery: { version: 1, sha256Hash: sha256Of('{ a }') } };
    const answer = errorOf('BAD_REQUEST');
    expect(await post(open, { query: '{ __typename }', extensions })).toEqual({ status: 400, answer });
    expect((await post(open, { extensions })).answer).toEqual(errorOf('PERSISTED_QUERY_NOT_FOUND'));
  });

  it.each([7, {}, { sha256Hash: 7 }])('cannot be %j', async (persistedQuery) => {
    const { answer } = await post(open, { extensions: { persistedQuery } });
    expect(answer).toEqual(errorOf('BAD_REQUEST'));
  });
});
