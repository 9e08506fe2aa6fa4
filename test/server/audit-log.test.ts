/** The audit log: who did what, and never a value. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createClient } from 'graphql-ws';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { accessLimits } from '../../common/limits/access.ts';
import { type EmbeddedServer, openServer } from '../servers/tideline.ts';
import { bearer, jwtSecret, tokenOf } from './identity/tokens.ts';

let folder: string;
let file: string;
let server: EmbeddedServer;
let ada: Readonly<Record<string, string>>;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'tideline-audit-'));
  file = join(folder, 'logs', 'audit.log');
  const COLLECTIONS = join(folder, 'collections.ts');
  const access = '{ read: signedIn, create: signedIn, update: signedIn }';
  await writeFile(
    COLLECTIONS,
    `import { defineCollections, signedIn } from 'tideline';
    export default defineCollections({}, { otherCollections: { access: ${access} } });`,
  );
  server = await openServer({ AUDIT_LOG: file, COLLECTIONS, JWT_SECRET: jwtSecret, TRUST_PROXY: '1' });
  ada = { ...bearer(await tokenOf({ sub: 'ada' })), 'x-forwarded-for': '203.0.113.7' };
});
afterAll(async () => {
  await server?.[Symbol.asyncDispose]();
  await rm(folder, { recursive: true, force: true });
});

/** The lines that a piece of work adds. */
async function linesOf(work: () => Promise<unknown>): Promise<readonly unknown[]> {
  const before = await readFile(file, 'utf8');
  await work();
  const added = (await readFile(file, 'utf8')).slice(before.length);
  expect(added).not.toContain('secret value');
  return added.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line)]));
}

const addNotes = `mutation AddNotes($notes: [JSON!]!) {
  upsertMany(collection: "notes", documents: $notes) { documents { _id } }
  update(collection: "notes", id: "a", operations: [{ set: { path: "text", value: "secret value" } }]) { document { _id } }
}`;

it('has a line for each mutation, with its documents and its token, before the client is answered', async () => {
  const notes = [{ _id: 'a', text: 'secret value' }, { _id: 'b' }];
  let token: string | undefined;
  const lines = await linesOf(async () => {
    const answer = await server.ask(addNotes, { notes }, ada);
    expect(answer.errors).toEqual([]);
    ({ token } = answer);
    await server.ask('{ documents(collection: "notes") { nodes { _id } } }', {}, ada);
  });
  const time = expect.stringMatching(/^20.*Z$/);
  const who = { subject: 'ada', address: '203.0.113.7' };
  const what = {
    operationName: 'AddNotes',
    documents: { notes: ['a', 'b'] },
    causality: { token, write: expect.any(String) },
  };
  expect(lines).toEqual([{ time, action: 'mutation', outcome: 'OK', ...who, ...what }]);
});

it('records what a failed mutation tried to write', async () => {
  const mutation =
    'mutation { update(collection: "notes", id: "none", operations: [{ remove: { path: "text" } }]) { document { _id } } }';
  const lines = await linesOf(() => server.ask(mutation, {}, ada));
  expect(lines).toMatchObject([{ outcome: 'DOCUMENT_NOT_FOUND', documents: { notes: ['none'] } }]);
});

it('records what a principal without the rights tried to write', async () => {
  const mutation = 'mutation { remove(collection: "notes", id: "a") { __typename } }';
  const lines = await linesOf(() => server.ask(mutation, {}, ada));
  expect(lines).toMatchObject([{ subject: 'ada', outcome: 'FORBIDDEN', documents: { notes: ['a'] } }]);
  expect(lines).toMatchObject([{ refusal: { collection: 'notes', action: 'remove', rules: [] } }]);
});

it('prevents the start if its file cannot be written', async () => {
  await expect(openServer({ AUDIT_LOG: folder })).rejects.toMatchObject({
    code: 'CONFIGURATION',
    faults: [expect.stringContaining('AUDIT_LOG')],
  });
});

it('keeps a line short, whatever a client sends', async () => {
  const notes = Array.from({ length: 1_000 }, (_, index) => ({ _id: index === 0 ? 'a' : `${index}` }));
  const name = 'N'.repeat(10_000);
  const lines = await linesOf(() => server.ask(addNotes.replace('AddNotes', name), { notes }, ada));
  expect(lines).toMatchObject([
    { operationName: name.slice(0, accessLimits.auditedNameCharacters), more: 1_000 - accessLimits.auditedDocuments },
  ]);
  expect(JSON.stringify(lines).length).toBeLessThan(2_000);
});

it('records uploads, and requests with an invalid token, on every transport', async () => {
  const upload = async () => {
    const body = new FormData();
    body.set('file', new Blob(['secret value']), 'a.txt');
    await fetch(`${server.url}/attachments`, { method: 'POST', body, headers: { ...ada, 'x-requested-with': '1' } });
  };
  expect(await linesOf(upload)).toMatchObject([{ action: 'upload', outcome: 'OK', attachment: expect.any(String) }]);

  const refused = [{ action: 'request', outcome: 'UNAUTHENTICATED' }];
  expect(await linesOf(() => server.ask('{ __typename }', {}, bearer('wrong')))).toMatchObject(refused);
  const connect = async () => {
    const client = createClient({
      url: server.socketUrl,
      webSocketImpl: WebSocket,
      connectionParams: bearer('wrong'),
      retryAttempts: 0,
    });
    await expect(client.iterate({ query: '{ __typename }' }).next()).rejects.toMatchObject({ code: 4401 });
  };
  expect(await linesOf(connect)).toMatchObject(refused);
});

it('has a line for each request that a client sends beyond its budget, over HTTP and over a WebSocket', async () => {
  const AUDIT_LOG = join(folder, 'limited.log');
  const environment = { AUDIT_LOG, JWT_SECRET: jwtSecret, CLIENT_COST_PER_MINUTE: '60' };
  await using limited = await openServer(environment, { elapsed: () => 0, processorTime: () => 0 });
  const query = '{ viewer { subject } }';
  const client = createClient({ url: limited.socketUrl, webSocketImpl: WebSocket, connectionParams: ada });
  const codes: unknown[] = [];

  for (let sent = 0; sent < 4; sent += 1) codes.push((await limited.ask(query, {}, ada)).errors[0]?.extensions.code);
  codes.push((await client.iterate({ query }).next()).value.errors?.[0]?.extensions.code);
  await client.dispose();

  expect(codes).toEqual([undefined, undefined, ...Array(3).fill('RATE_LIMITED')]);
  const lines = (await readFile(AUDIT_LOG, 'utf8')).trim().split('\n');
  expect(lines.map((line) => JSON.parse(line))).toMatchObject(
    Array(3).fill({ outcome: 'RATE_LIMITED', subject: 'ada' }),
  );
});
