/** Erasures at one embedded site. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { blockOf } from '../../guide/pages.ts';
import { temporaryFolder } from '../../replica/replicas.ts';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { openServer, startServer } from '../../servers/tideline.ts';
import { tracesOf } from '../../servers/traces.ts';
import { person } from '../../uploads/people.ts';
import {
  admin,
  environment,
  eraseAda,
  idsAt,
  put,
  reaches,
  remove,
  reportAt,
  run,
  secrets,
  stored,
  system,
} from './site.ts';

const users = [
  { _id: 'ada', name: 'Lovelace', email: 'countess@example.org' },
  { _id: 'bob', name: 'Babbage' },
];

it('erases cycles, removed dependents and dead letters, and clears references', async () => {
  allowLoggedError('an event has become a dead letter');
  await using site = await openServer(environment, system);
  const messages = [
    { _id: 'a', author: 'ada', parent: 'b', text: 'Bernoulli' },
    { _id: 'b', author: 'bob', parent: 'a', text: 'Bernoulli' },
    { _id: 'old', author: 'ada', text: 'Jacquard' },
    { _id: 'reply', author: 'bob', parent: 'old', text: 'Jacquard' },
    { _id: 'given', author: 'ada' },
    { _id: 'read', author: 'bob', readers: ['ada', 'bob'] },
  ];
  const letters = [
    { _id: 'l', to: 'ada', text: 'Ockham' },
    { _id: 'm', to: 'bob', text: 'Marylebone' },
  ];
  await put(site, { users, messages, letters });
  await put(site, { messages: [{ _id: 'given', author: 'bob' }] });
  for (const id of ['old', 'given']) await remove(site, 'messages', id);
  await expect.poll(() => JSON.stringify(stored(site, '__deadLetters:post'))).toContain('Ockham');
  const counts = [
    { collection: 'users', erased: 1, cleared: 0 },
    { collection: 'messages', erased: 4, cleared: 1 },
    { collection: 'letters', erased: 1, cleared: 0 },
  ];
  const preview = '{ erasurePreview(collection: "users", id: "ada") { exists counts { collection erased cleared } } }';
  expect(await run(site, preview)).toEqual({ erasurePreview: { exists: true, counts } });

  await run(site, eraseAda);

  expect(await reaches(site, 'DONE')).toMatchObject({ counts, pending: [] });
  expect((await run(site, '{ messages { nodes { _id readers { _id } } } }')).messages.nodes).toEqual([
    { _id: 'read', readers: [{ _id: 'bob' }] },
  ]);
  expect([...site.tideline.replica.versions.ofDocument({ collection: 'messages', id: 'given' })]).toHaveLength(3);
  expect(JSON.stringify(stored(site, '__deadLetters:post'))).toContain('Marylebone');
  expect(idsAt(site, '__unique')).toEqual([]);
  const values = ['Lovelace', 'countess', 'Bernoulli', 'Jacquard', 'Ockham'];
  expect(await tracesOf(values, { folders: [site.dataFolder] })).toEqual([]);
});

it('erases the files and uploads of a removed user, but not a file that another document has', async () => {
  await using site = await openServer(environment, system);
  const ada = await person(site, 'ada');
  const setPhoto = (id: string, file: string) =>
    run(site, `mutation { upsertUser(user: { _id: "${id}", photo: "${file}" }) { __typename } }`);
  const shared = await ada.uploaded('Difference');
  for (const file of [await ada.uploaded('Daguerreotype'), shared, await ada.uploaded('Watercolour')])
    await setPhoto('ada', file);
  await setPhoto('bob', shared);
  await ada.uploaded('Sketchbook');
  const tus = {
    'tus-resumable': '1.0.0',
    'upload-length': '99',
    'upload-metadata': `filename ${btoa('Passport.png')}`,
  };
  await fetch(`${site.url}/attachments/uploads`, { method: 'POST', headers: { ...ada.headers, ...tus } });
  await remove(site, 'users', 'ada');
  const search = () =>
    tracesOf(['Daguerreotype', 'Watercolour', 'Sketchbook', 'Passport'], { folders: [site.dataFolder] });
  expect(await search()).toHaveLength(4);

  await run(site, 'mutation { erase(collection: "users", id: "ada", subject: "ada") { state } }');

  expect(await reaches(site, 'DONE')).toMatchObject({ files: 3 });
  expect(await search()).toEqual([]);
  expect(await run(site, '{ user(id: "bob") { photo { base64 } } }')).toEqual({
    user: { photo: { base64: btoa('Difference') } },
  });
});

it('keeps a user who signs up again at once, and can erase that user too', async () => {
  await using site = await openServer(environment, system);
  await put(site, {
    users,
    messages: [
      { _id: 'old', author: 'ada' },
      { _id: 'evicted', author: 'ada' },
    ],
  });
  await run(site, 'mutation { evict(collection: "messages", id: "evicted") { __typename } }');

  await run(site, eraseAda);
  await put(site, {
    users: [{ _id: 'ada', email: 'countess@example.org' }],
    messages: [{ _id: 'new', author: 'ada' }],
  });

  expect((await reaches(site, 'DONE')).counts).toMatchObject([{ erased: 1 }, { erased: 2 }]);
  expect([stored(site, 'users').ada, idsAt(site, 'messages')]).toEqual([{ email: 'countess@example.org' }, ['new']]);
  await run(site, eraseAda);
  await reaches(site, 'DONE');
  expect([idsAt(site, 'users'), idsAt(site, 'messages')]).toEqual([['bob'], []]);
});

it('keeps what beforeCommit refuses, erases the rest, and tells doctor', async () => {
  allowLoggedError('an erasure is held up');
  await using site = await openServer(environment, system);
  const messages = [
    { _id: 'held', author: 'ada', text: 'evidence' },
    { _id: 'below', parent: 'held' },
    { _id: 'free', author: 'ada' },
  ];
  await put(site, { users, messages });

  await run(site, eraseAda);

  await expect
    .poll(async () => (await reportAt(site)).problem)
    .toContain('messages "held" was refused (evidence stays)');
  expect(idsAt(site, 'messages')).toEqual(['below', 'held']);
  await expect.poll(() => site.tideline.replica.forgetting.status().isDone).toBe(true);
  expect(await tracesOf(['Lovelace'], { folders: [site.dataFolder] })).toEqual([]);
  const { replica } = await run(site, '{ replica { inspection { documentFindings { kind text } } } }');
  expect(replica.inspection.documentFindings).toContainEqual({
    kind: 'fault',
    text: expect.stringContaining('users "ada" is not finished'),
  });
  await put(site, { messages: [{ _id: 'held', text: 'released' }] });
  await run(site, eraseAda);
  await reaches(site, 'DONE');
  expect(idsAt(site, 'messages')).toEqual([]);
});

it('refuses users, system collections and empty ids, and warns of an address as an id', async () => {
  await using site = await openServer(environment, system);
  await put(site, { users });
  const bob = await person(site, 'bob');
  const named = '(collection: "users", id: "ada") { files }';

  for (const query of [
    eraseAda,
    `{ erasure${named} }`,
    `{ erasurePreview${named} }`,
    '{ erasures { files } }',
    'mutation { eraseUser(id: "ada") }',
  ])
    expect((await bob.ask(query)).errors, query).toMatchObject([{ extensions: { code: 'FORBIDDEN' } }]);
  for (const query of [eraseAda.replace('users', '__erased'), eraseAda.replace('ada', '')])
    expect((await site.ask(query, {}, admin)).errors).toMatchObject([{ extensions: { code: 'BAD_USER_INPUT' } }]);
  expect((await bob.ask('mutation { eraseUser(id: "nobody") }')).data).toEqual({ eraseUser: false });
  expect(await run(site, '{ erasures { files } }')).toEqual({ erasures: [] });
  const { erasurePreview } = await run(site, '{ erasurePreview(collection: "users", id: "a@b.org") { warning } }');
  expect(erasurePreview.warning).toContain('email address');
});

async function withRecipe(folder: string) {
  const environment = { ...secrets, COLLECTIONS: join(folder, 'collections.ts') };
  await writeFile(environment.COLLECTIONS, blockOf('docs/guide/erasure.md', 'ts', 'collections').text);
  return environment;
}

const messagesOfAda = (length: number) => Array.from({ length }, () => ({ author: 'ada', text: 'Bernoulli' }));

it('erases more dependents than a transaction takes, while writes go on', async () => {
  await using folder = await temporaryFolder();
  await using site = await openServer(await withRecipe(folder.path), system);
  for (const count of [10_000, 100]) await put(site, { messages: messagesOfAda(count) });

  await run(site, eraseAda);
  await expect.poll(async () => (await reportAt(site)).counts, { timeout: 90_000 }).toHaveLength(2);
  await put(site, { messages: [{ _id: 'own' }, ...messagesOfAda(1)] });

  expect(await reportAt(site)).toMatchObject({ state: 'REMOVING' });
  expect((await reaches(site, 'DONE')).counts).toMatchObject([{ erased: 1 }, { erased: 10_101 }]);
  expect(idsAt(site, 'messages')).toEqual(['own']);
});

it('finishes after a kill at each step, and loses no other document', async () => {
  await using folder = await temporaryFolder();
  const environment = await withRecipe(folder.path);
  await using first = await startServer(environment);
  await put(first, { users, messages: messagesOfAda(1_000) });
  const steps: readonly ((report: { state: string; counts: unknown[] }) => boolean)[] = [
    ({ counts }) => counts.length > 1,
    ({ state }) => state !== 'REMOVING',
  ];
  let written = 0;

  await run(first, eraseAda);
  await first.kill();
  for (const isReached of steps) {
    await using next = await startServer({ ...environment, DATA_DIR: first.dataFolder });
    do await put(next, { messages: [{ _id: `bob ${written++}`, author: 'bob' }] });
    while (!isReached(await reportAt(next)));
    await next.kill();
  }

  await using last = await openServer({ ...environment, DATA_DIR: first.dataFolder });
  expect((await reaches(last, 'DONE')).counts).toMatchObject([{ erased: 1 }, { erased: 1_000 }]);
  expect(Object.values(stored(last, 'messages'))).toEqual(Array(written).fill({ author: 'bob' }));
  expect(await tracesOf(['Lovelace', 'Bernoulli'], { folders: [first.dataFolder] })).toEqual([]);
});
