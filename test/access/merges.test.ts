/** Rules after a merge, at two servers that were cut off from their Redis. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { EmbeddedServer } from '../servers/tideline.ts';
import { admin, type ClosedSite, openClosedSite, user, watch, write } from './closed-site.ts';

const definitions = `
  import { anyone, attachment, boolean, claim, collection, defineCollections, mapOf, not, path, reference, role, signedIn, string } from 'tideline';
  const all = (rule) => ({ read: rule, create: rule, update: rule, remove: rule });
  const own = signedIn({ owner: { eq: claim('sub') } });
  const isOpen = not({ isPrivate: { eq: true } });
  const isMember = path('members', claim('sub')).eq(true);
  export default defineCollections({
    posts: collection('Post', { owner: string(), isPrivate: boolean({ required: true }), body: string(), photo: attachment() }, {
      access: { ...all(own), read: [own, anyone(isOpen)] } }),
    replies: collection('Reply', { post: reference('posts') }, { access: { read: anyone({ post: { is: isOpen } }) } }),
    notices: collection('Notice', { isPrivate: boolean(), body: string() }, { access: { ...all(signedIn(isOpen)), read: anyone } }),
    diaries: collection('Diary', { owner: string({ index: true }), body: string(), photo: attachment() }, { access: all(own) }),
    projects: collection('Project', { members: mapOf(boolean()) }, { access: all(signedIn(isMember)) }),
    tasks: collection('Task', { project: reference('projects', { reverse: 'tasks' }), author: string() }, {
      access: all([signedIn({ project: { is: isMember } }), signedIn({ author: { eq: claim('sub') } })]) }),
    boards: collection('Board', { members: mapOf(boolean()) }, { access: all(signedIn(isMember)) }),
    cards: collection('Card', { board: reference('boards') }, { access: { read: anyone } }),
    remarks: collection('Remark', { card: reference('cards') }, { access: { read: signedIn({ card: { is: { board: { is: isMember } } } }) } }),
    salaries: collection('Salary', { amount: string({ read: role('finance') }) }, { access: { read: anyone } }),
  }, { api: { generic: true } });`;

type Who = Readonly<Record<string, string>>;
const nobody: Who = {};
const [ann, bob, cy] = [await user('ann'), await user('bob'), await user('cy')];

let site: ClosedSite;
let a: EmbeddedServer;
let b: EmbeddedServer;
beforeAll(async () => {
  site = await openClosedSite();
  a = await site.open('a', definitions);
  b = await site.open('b', definitions);
});
afterAll(() => site[Symbol.asyncDispose]());

const upsert = (collection: string, id: string, fields = '') =>
  `upsert(collection: "${collection}", document: { _id: "${id}", ${fields} }) { document { _id } }`;
const set = (collection: string, id: string, path: string, value: string) =>
  `update(collection: "${collection}", id: "${id}", operations: [{ set: { path: "${path}", value: ${value} } }]) { document { _id } }`;
const remove = (collection: string, id: string) => `remove(collection: "${collection}", id: "${id}") { ids }`;

/** The codes of the errors of a mutation. */
const refusals = async (server: EmbeddedServer, mutation: string, who: Who) =>
  (await server.ask(`mutation { ${mutation} }`, {}, who)).errors.map(({ extensions }) => extensions.code);

/** Whether a user sees a document. All ways to read must agree, at both servers. */
async function sees(who: Who, collection: string, id: string): Promise<boolean> {
  const where = { path: '_id', eq: id };
  const of = `collection: "${collection}", where: $where`;
  const query = `query ($where: Filter) { document(collection: "${collection}", id: "${id}") { _id }
    documents(${of}) { totalCount nodes { _id } } aggregate(${of}) { groups { count } } changes(${of}) { documents { _id } } }`;
  const told = [];
  for (const server of [a, b]) {
    const { data, errors } = await server.ask(query, { where }, who);
    const found = await fetch(`${server.url}/api/v1/store/find`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', ...who },
      body: JSON.stringify({ collection, where }),
    });
    told.push({ data, errors, found: await found.json() });
  }
  const isSeen = JSON.stringify(told).includes(`"_id":"${id}"`);
  const nodes = isSeen ? [{ _id: id }] : [];
  const count = nodes.length;
  const data = {
    document: nodes[0] ?? null,
    documents: { totalCount: count, nodes },
    aggregate: { groups: nodes.map(() => ({ count })) },
    changes: { documents: nodes },
  };
  const expected = { data, errors: [], found: { documents: nodes } };
  expect(told).toMatchObject([expected, expected]);
  return isSeen;
}

/** Those of Ann, Bob and Cy who see a document. */
async function readers(collection: string, id: string): Promise<readonly string[]> {
  const names = [];
  for (const [name, who] of Object.entries({ ann, bob, cy })) if (await sees(who, collection, id)) names.push(name);
  return names;
}

async function withConflicts(collection: string, id: string): Promise<boolean> {
  const query = `{ documents(collection: "${collection}", where: { hasConflicts: true }) { nodes { _id } } }`;
  return JSON.stringify((await a.ask(query, {}, admin)).data).includes(`"${id}"`);
}

/** @returns the attachment's id */
async function upload(server: EmbeddedServer, who: Who, text: string): Promise<string> {
  const body = new FormData();
  body.append('file', new Blob([text], { type: 'text/plain' }), 'photo.txt');
  const headers = { ...who, 'x-graphql-yoga-csrf': '1' };
  const answer = await (await fetch(`${server.url}/attachments`, { method: 'POST', body, headers })).text();
  return /"id":"([^"]+)"/.exec(answer)?.[1] ?? answer;
}

const download = async (server: EmbeddedServer, who: Who, id: string) =>
  (await fetch(`${server.url}/attachments/${id}`, { headers: who })).status;

describe('R1: a private document that an edit brings back after its removal', () => {
  let photo: string;
  beforeAll(async () => {
    photo = await upload(b, ann, 'of the post');
    await write(a, upsert('posts', 'gone', 'owner: "ann", isPrivate: true'), ann);
    await write(a, upsert('replies', 'to gone', 'post: "gone"'));
    await write(a, upsert('notices', 'gone', 'isPrivate: true'));
    await site.apart(async () => {
      await write(a, remove('posts', 'gone'), ann);
      await write(b, `upsertPost(post: { _id: "gone", body: "secret", photo: "${photo}" }) { post { _id } }`, ann);
      await write(b, upsert('posts', 'gone'), ann);
      await write(a, remove('notices', 'gone'));
      await write(b, set('notices', 'gone', 'body', '"edited"'));
    });
  });

  it('is hidden from everybody but the admin, with its file, and with the documents whose rule leads to it', async () => {
    expect(await sees(nobody, 'posts', 'gone')).toBe(false);
    expect(await readers('posts', 'gone')).toEqual([]);
    expect(await readers('replies', 'to gone')).toEqual([]);
    expect(await sees(admin, 'posts', 'gone')).toBe(true);
    expect([await download(b, nobody, photo), await download(b, bob, photo)]).not.toContain(200);
    expect(await download(b, admin, photo)).toBe(200);
  });

  it('cannot be changed or removed by a rule that its missing field would satisfy', async () => {
    expect(await sees(bob, 'notices', 'gone')).toBe(true);
    expect(await refusals(a, set('notices', 'gone', 'isPrivate', 'false'), bob)).toEqual(['FORBIDDEN']);
    expect(await refusals(a, remove('notices', 'gone'), bob)).toEqual(['FORBIDDEN']);
  });

  it('is found by the admin, who can give it back, or accept it as it is', async () => {
    expect(await withConflicts('posts', 'gone')).toBe(true);
    await site.apart(() => write(a, set('posts', 'gone', 'owner', '"ann"')));
    expect(await readers('posts', 'gone')).toEqual(['ann']);
    await site.apart(() => write(a, upsert('posts', 'gone')));
    expect(await readers('posts', 'gone')).toEqual(['ann', 'bob', 'cy']);
    expect(await withConflicts('posts', 'gone')).toBe(false);
  });
});

describe('R2: a document that two users create at two servers', () => {
  it('leaves the live queries and the copy of the later one, who learns nothing of the other', async () => {
    const photo = await upload(a, ann, 'of the diary');
    const whole = '_id value conflicts { retained { value } }';
    await using list = watch(
      b,
      bob,
      `subscription { documents(collection: "diaries") { nodes { ${whole} } removed { _id reason } } }`,
    );
    await using count = watch(b, bob, 'subscription { aggregate(collection: "diaries") { groups { count } } }');
    await Promise.all([list.next(), count.next()]);
    const { token: before } = await write(b, upsert('diaries', 'before', 'owner: "cy"'));
    let copied: unknown;
    const changes = `query ($after: CausalToken) { changes(collection: "diaries", after: $after) { token documents { ${whole} } removed { _id } } }`;

    await site.apart(async () => {
      await write(
        a,
        `upsertDiary(diary: { _id: "day", owner: "ann", body: "secret", photo: "${photo}" }) { diary { _id } }`,
        ann,
      );
      await write(b, upsert('diaries', 'day', 'owner: "bob", body: "of Bob"'), bob);
      expect(await list.next()).toMatchObject({ documents: { nodes: [{ _id: 'day' }] } });
      expect(await count.next()).toEqual({ aggregate: { groups: [{ count: 1 }] } });
      copied = /"token":"([^"]+)"/.exec(JSON.stringify((await b.ask(changes, {}, bob)).data))?.[1];
    });

    expect(await list.next()).toEqual({ documents: { nodes: [], removed: [{ _id: 'day', reason: 'ACCESS_LOST' }] } });
    expect(await count.next()).toEqual({ aggregate: { groups: [] } });
    expect((await b.ask(changes, { after: copied }, bob)).data).toMatchObject({ changes: { documents: [] } });
    expect(await readers('diaries', 'day')).toEqual([]);
    expect(await download(a, bob, photo)).toBe(404);
    expect((await b.ask('{ diaries { totalCount } }', {}, bob)).data).toEqual({ diaries: { totalCount: 0 } });

    const feed = `subscription ($after: CausalToken) { transactions(after: $after) { changes { _id paths document { ${whole} } } } }`;
    await using transactions = watch(b, bob, feed, { after: before });
    await write(b, upsert('diaries', 'last', 'owner: "bob"'), bob);
    let told = '';
    while (!told.includes('"last"')) told += JSON.stringify((await transactions.next()) ?? expect.unreachable());
    expect(told).not.toMatch(/secret|photo|ann/);
  });

  it('takes no writes of either, until the admin writes the field', async () => {
    expect(await refusals(b, set('diaries', 'day', 'owner', '"bob"'), bob)).toEqual(['DOCUMENT_NOT_FOUND']);
    expect(await refusals(b, upsert('diaries', 'day', 'owner: "bob"'), bob)).toEqual(['FORBIDDEN']);
    expect(await withConflicts('diaries', 'day')).toBe(true);
    await site.apart(() => write(a, set('diaries', 'day', 'owner', '"ann"')));
    expect(await readers('diaries', 'day')).toEqual(['ann']);
  });

  describe('with members', () => {
    beforeAll(() =>
      site.apart(async () => {
        await write(a, upsert('projects', 'apart', 'members: { ann: true }'), ann);
        await write(a, upsert('tasks', 'in apart', 'project: "apart"'), ann);
        await write(b, upsert('projects', 'apart', 'members: { bob: true }'), bob);
        await write(b, upsert('projects', 'apart', 'members: { bob: true, cy: true }'), bob);
        await write(a, upsert('projects', 'shared', 'members: { ann: true }'), ann);
        await write(b, upsert('projects', 'shared', 'members: { ann: true, bob: true }'), bob);
        for (const server of [a, b]) await write(server, upsert('projects', 'twice', 'members: { ann: true }'), ann);
        await write(b, upsert('projects', 'twice', 'members: { cy: true }'), ann);
      }),
    );

    it('is hidden, with its tasks, from the members of one creator, also from those who were invited before the merge', async () => {
      expect(await readers('projects', 'apart')).toEqual([]);
      expect(await readers('tasks', 'in apart')).toEqual([]);
      expect(await withConflicts('projects', 'apart')).toBe(true);
    });

    it('is shown to the members of both, who can invite others', async () => {
      expect(await readers('projects', 'shared')).toEqual(['ann']);
      await site.apart(() => write(a, upsert('projects', 'shared', 'members: { cy: true }'), ann));
      expect(await readers('projects', 'shared')).toEqual(['ann', 'cy']);
    });

    it('is like any other if both wrote the same', async () => {
      expect(await readers('projects', 'twice')).toEqual(['ann', 'cy']);
      expect(await withConflicts('projects', 'twice')).toBe(false);
    });
  });
});

describe('R3: the id of a removed document', () => {
  it('is taken for a former member while hidden documents refer to it', async () => {
    await write(a, upsert('projects', 'old', 'members: { ann: true }'), ann);
    await write(a, upsert('tasks', 'in old', 'project: "old", author: "ann"'), ann);
    const take = `mutation { ${upsert('projects', 'old', 'members: { bob: true }')} }`;
    const taken = await a.ask(take, {}, bob);
    await write(a, remove('projects', 'old'), ann);

    expect(taken.errors).toMatchObject([{ extensions: { code: 'FORBIDDEN' } }]);
    expect((await a.ask(take, {}, bob)).errors).toEqual(taken.errors);
  });

  it('is free for whoever sees all of these documents', async () => {
    expect(await refusals(a, upsert('projects', 'old', 'members: { ann: true }'), ann)).toEqual([]);
  });

  it('is taken if hidden documents refer to it through visible ones, until they are gone', async () => {
    await write(
      a,
      `one: ${upsert('cards', 'card', 'board: "old"')} two: ${upsert('remarks', 'remark', 'card: "card"')}`,
    );
    const take = upsert('boards', 'old', 'members: { bob: true }');
    expect(await refusals(a, take, bob)).toEqual(['FORBIDDEN']);
    await write(a, remove('remarks', 'remark'));
    expect(await refusals(a, take, bob)).toEqual([]);
  });
});

it('hasConflicts is refused to a reader with hidden fields', async () => {
  const query = '{ documents(collection: "salaries", where: { not: { hasConflicts: false } }) { totalCount } }';
  expect((await a.ask(query, {}, bob)).errors).toMatchObject([{ extensions: { code: 'BAD_USER_INPUT' } }]);
  expect((await a.ask(query, {}, await user('fay', 'finance'))).errors).toEqual([]);
});

it('R2: the admin gets the version of each creator, until an upsert of the id unites them', async () => {
  await site.apart(async () => {
    await write(a, upsert('things', 'twice', 'owner: "ann", color: "red"'));
    await write(b, upsert('things', 'twice', 'owner: "bob", size: 2'));
  });
  const query = '{ document(collection: "things", id: "twice") { creators { value replica } } }';
  const creators = [
    { value: { owner: 'bob', size: 2 }, replica: b.tideline.replica.id },
    { value: { owner: 'ann', color: 'red' }, replica: a.tideline.replica.id },
  ];
  expect((await a.ask(query, {}, admin)).data).toEqual({ document: { creators } });

  await write(a, upsert('things', 'twice'));

  expect((await a.ask(query, {}, admin)).data).toEqual({ document: { creators: [] } });
});
