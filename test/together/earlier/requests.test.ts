/** How GraphQL requests say that a write was made earlier. */
import { createClient } from 'graphql-ws';
import { beforeEach, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { operationLimits } from '../../../common/limits/operations.ts';
import { sha256Of } from '../../../server/operation/persisted-documents.ts';
import { openWorld } from '../../world/present.ts';
import { edit, longAgo, openApp, upsert } from './site.ts';

beforeEach(openWorld);

const setTitle = (title: string) => edit(`set: { title: "${title}" }`);

function formOf(operations: object, file: string): FormData {
  const form = new FormData();
  form.set('operations', JSON.stringify(operations));
  form.set('map', '{"0":["variables.file"]}');
  form.set('0', new Blob([file], { type: 'text/plain' }), 'a.txt');
  return form;
}

it('every transport and kind of mutation takes the causality', async () => {
  const { url, ann, bob, offline } = await openApp();
  await bob.write(setTitle('newer'));
  const sent: string[] = [];
  const request = (title: string, query = `mutation { ${setTitle(title)} }`) => {
    const causality = { ...offline, writtenAt: longAgo - sent.push(title), client: title };
    return { query, extensions: { causality } };
  };
  const socket = createClient({
    url: `${url.replace('http', 'ws')}/graphql`,
    webSocketImpl: WebSocket,
    connectionParams: ann.headers,
  });

  await ann.post('graphql', request('fast'));
  await ann.post('graphql', request('yoga'), { 'content-type': 'application/graphql+json' });
  await ann.post('graphql', [request('batch 1'), request('batch 2')]);
  await ann.post('graphql', request('generic', `mutation { ${upsert('tasks', '_id: "t", title: "generic"')} }`));
  await ann.post(
    'graphql',
    request(
      'many',
      'mutation { updateTasks(where: { teamId: { eq: "red" } }, set: { title: "many" }) { __typename } }',
    ),
  );
  await ann.post('graphql', request('custom', 'mutation { rename(to: "custom") }'));
  await socket.iterate(request('socket')).next();
  await socket.dispose();
  // A text that repeats gets a plan, and a stored one is named by its hash.
  const repeated = 'mutation ($title: String) { updateTask(id: "t", set: { title: $title }) { task { title } } }';
  const persistedQuery = { version: 1, sha256Hash: sha256Of(repeated) };
  for (let count = 0; count < 12; count += 1) {
    const title = `repeated ${count}`;
    const extensions = { ...request(title).extensions, persistedQuery };
    const { data } = await ann.post('graphql', {
      query: count === 0 ? repeated : undefined,
      variables: { title },
      extensions,
    });
    expect(data.updateTask.task.title).toBe('newer');
  }

  expect((await bob.read()).conflicts).toEqual({ title: ['newer', ...sent] });
});

it('a multipart request takes the causality; a file that loses stays readable, and can settle its conflict', async () => {
  const { url, ann, bob, offline } = await openApp();
  const query = `mutation ($file: File!, $title: String) {
    uploadAttachment(file: $file) { id } ${edit('set: { title: $title }')} }`;
  const upload = async (who: typeof ann, title: string, causality?: object) => {
    const body = formOf({ query, variables: { file: null, title }, extensions: { causality } }, title);
    const response = await fetch(`${url}/graphql`, { method: 'POST', headers: who.headers, body });
    await who.write(edit(`set: { file: "${JSON.parse(await response.text()).data.uploadAttachment.id}" }`), causality);
  };
  await upload(bob, 'newer');
  await upload(ann, 'old', offline);
  const [, { $attachment }] = (await bob.read()).conflicts.file;
  const textOf = async (selection: string) =>
    JSON.stringify((await bob.post('graphql', { query: `{ ${selection} }` })).data);

  expect(await textOf(`attachment(id: "${$attachment}") { base64 }`)).toContain(btoa('old'));
  await bob.write(edit(`set: { file: "${$attachment}" }`));

  expect(await textOf('task(id: "t") { file { base64 } }')).toContain(btoa('old'));
  expect((await bob.read()).conflicts).toEqual({ title: ['newer', 'old'] });
});

describe('W1: a write replaces the former writes', () => {
  const one = { client: 'one' };

  it.each([
    ['of its subject', 'ann', {}, 'ann', {}, true],
    ['of its client', 'ann', one, 'ann', one, true],
    ['of its client, for the admin too', 'admin', one, 'admin', one, true],
    ['not of another client', 'ann', one, 'ann', { client: 'two' }, false],
    ['not of another user with the same client', 'ann', one, 'bob', one, false],
    ['not of the admin without a client', 'admin', {}, 'admin', {}, false],
    ['not of anonymous users without a client', 'anonymous', {}, 'anonymous', {}, false],
  ] as const)('%s', async (_, first, ofFirst, second, ofSecond, isReplaced) => {
    const app = await openApp();
    const { basedOn } = app;

    await app[first].write(upsert('notes', '_id: "n", text: "1"'), { basedOn, writtenAt: longAgo, ...ofFirst });
    await app[second].write(upsert('notes', '_id: "n", text: "2"'), { basedOn, writtenAt: longAgo + 1, ...ofSecond });

    expect((await app.ann.read('notes', 'n')).conflicts).toEqual(isReplaced ? {} : { text: ['2', '1'] });
  });
});

it('a time in the future counts as now', async () => {
  const { ann, bob, basedOn } = await openApp();
  await ann.write(setTitle('from the future'), { basedOn, writtenAt: Date.now() * 1000 });

  await bob.write(setTitle('later'), { basedOn });

  expect((await ann.read()).conflicts).toEqual({ title: ['later', 'from the future'] });
});

it('W4: a token of another site covers nothing of others', async () => {
  const [{ ann }, { basedOn }] = await Promise.all([openApp(), openApp()]);

  await ann.write(setTitle('old'), { basedOn, writtenAt: longAgo });

  expect((await ann.read()).conflicts).toEqual({ title: ['first', 'old'] });
});

it('bad input is refused by its name, and a query ignores it', async () => {
  const { ann } = await openApp();
  const cases = [
    ...[1_700_000_000, -1, '1700000000000', true].map((writtenAt) => ({ writtenAt })),
    ...['no token', 7].map((basedOn) => ({ basedOn })),
    ...['no token', 7].map((lastContact) => ({ lastContact })),
    ...[{}, [null], [{ token: '', rows: [7] }]].map((shown) => ({ shown })),
    { online: 'yes' },
    ...['', 7, 'x'.repeat(operationLimits.clientNameCharacters + 1)].map((client) => ({ client })),
  ];

  for (const causality of cases) {
    const argument = `extensions.causality.${Object.keys(causality)}`;
    expect((await ann.send(setTitle('bad'), causality)).errors).toMatchObject([
      { extensions: { code: 'BAD_USER_INPUT', argument } },
    ]);
    const { data } = await ann.post('graphql', { query: '{ task(id: "t") { title } }', extensions: { causality } });
    expect(data.task.title).toBe('first');
  }
});
