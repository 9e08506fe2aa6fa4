/** Attempts to learn or change what the access rules hide, each tried on a running server. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { GuardedTransaction } from '../../access/guarded-transaction.ts';
import { cursorOf } from '../../replica/query/pages/cursor.ts';
import { openEmbedded, temporaryFolder } from '../replica/replicas.ts';
import { writtenDocument } from '../resolvers/written-document.ts';
import { tokenOf } from '../server/identity/tokens.ts';
import { showing } from '../servers/answers.ts';
import type { EmbeddedServer } from '../servers/tideline.ts';
import { type Person, personWith } from '../uploads/people.ts';
import { admin, type ClosedSite, openClosedSite, user, watch, write } from './closed-site.ts';
import { rightsBy } from './rights.ts';

const definitions = `
  import { attachment, claim, collection, counter, defineCollections, int, role, signedIn, string } from 'tideline';
  const own = signedIn({ owner: { eq: claim('sub') } });
  const finance = { read: role('finance'), write: role('finance') };
  export default defineCollections({
    records: collection('Record', {
      title: string({ index: true }),
      owner: string({ index: true }),
      salary: int({ index: true, ...finance }),
      bonus: counter(finance),
      scan: attachment(),
    }, { access: { read: own, create: own, update: own, remove: own } }),
  }, { api: { generic: true } });`;

let site: ClosedSite;
let server: EmbeddedServer;
let ann: Person;
let bob: Person;
beforeAll(async () => {
  site = await openClosedSite();
  server = await site.open('a', definitions);
  ann = personWith(server, await user('ann'));
  bob = personWith(server, await user('bob'));
  await put({ _id: 'anns', owner: 'ann', title: 'm', salary: 5_000 });
  await put({ _id: 'bobs', owner: 'bob', title: 'm', salary: 6_000 });
});
afterAll(() => site[Symbol.asyncDispose]());

const put = (document: object) =>
  server.ask(
    'mutation ($document: JSON!) { upsert(collection: "records", document: $document) { document { _id } } }',
    { document },
    admin,
  );

/** What the answer tells, without its token. */
async function told(who: Person, query: string, variables?: object): Promise<unknown> {
  const { data, errors } = await who.ask(query, variables);
  return { data, errors: errors.map(({ message, extensions }) => ({ message, extensions })) };
}

const refusal = (...errors: readonly object[]) => ({ errors: errors.map((extensions) => ({ extensions })) });

describe('an attacker', () => {
  it.each([
    ['a query', '{ documents(collection: "records", where: { path: "salary", gt: 4000 }) { totalCount } }'],
    ['a typed query', '{ records(where: { salary: { gt: 4000 } }) { totalCount } }'],
    ['`not`', '{ documents(collection: "records", where: { not: { path: "salary", gt: 4000 } }) { totalCount } }'],
    ['changes', '{ changes(collection: "records", where: { path: "salary", gt: 4000 }) { documents { _id } } }'],
    ['a removal', 'mutation { removeMany(collection: "records", where: { path: "salary", gt: 9000 }) { ids } }'],
    [
      'an update',
      `mutation { updateMany(collection: "records", where: { path: "bonus", exists: true },
        operations: [{ set: { path: "title", value: "n" } }]) { documents { _id } } }`,
    ],
  ])('A1: cannot find out a hidden value by the filter of %s', async (_, query) => {
    expect(await told(ann, query)).toMatchObject(refusal({ code: 'BAD_USER_INPUT' }));
  });

  it('A1: cannot find the document of somebody else by any filter', async () => {
    const find = (where: string) => told(ann, `{ documents(collection: "records", where: ${where}) { totalCount } }`);
    for (const where of [
      '{ path: "_id", eq: "bobs" }',
      '{ path: "owner", eq: "bob" }',
      '{ not: { path: "x", eq: 1 } }',
    ])
      expect(await find(where)).toEqual({
        data: { documents: { totalCount: where.includes('not') ? 1 : 0 } },
        errors: [],
      });
  });

  it.each([
    ['a query', '{ documents(collection: "records", orderBy: { path: "salary" }) { totalCount } }'],
    ['a typed query', '{ records(orderBy: { salary: ASC }) { totalCount } }'],
  ])('cannot compare hidden values by the order of %s', async (_, query) => {
    expect(await told(ann, query)).toMatchObject(refusal({ code: 'BAD_USER_INPUT', argument: 'orderBy' }));
  });

  it('cannot confirm a guess with a cursor to the document of somebody else', async () => {
    const long = (last: string) => `${'m'.repeat(300)}${last}`;
    await put({ _id: 'bobs', title: long('5') });
    await put({ _id: 'anns', title: long('3') });
    const order = [{ path: ['title'], direction: 'ASC' }] as const;
    const after = (guess: string) => cursorOf(writtenDocument('records', 'bobs', { title: long(guess) }), order);
    const page = `query ($after: String) {
      documents(collection: "records", orderBy: { path: "title" }, after: $after) { nodes { _id } } }`;
    const answers = (who: Person) => Promise.all(['5', '4'].map((guess) => told(who, page, { after: after(guess) })));
    const [right, wrong] = await answers(ann);
    expect(right).toEqual(wrong);
    // The test can fail: for somebody who sees both documents, the guess makes a difference.
    const [shown, unknown] = await answers(personWith(server, admin));
    expect(shown).not.toEqual(unknown);
  });

  it('cannot count the documents of others', async () => {
    const counts = `{ replica { documentCount } collections { name documentCount }
      documents(collection: "records", first: 1) { totalCount pageInfo { hasNextPage } } }`;
    const before = await told(ann, counts);
    expect(before).toMatchObject({ data: { replica: { documentCount: 1 }, documents: { totalCount: 1 } } });
    await put({ _id: 'another', owner: 'bob' });
    await write(server, 'upsert(collection: "secrets", document: { _id: "a" }) { document { _id } }');
    expect(await told(ann, counts)).toEqual(before);
  });

  it('cannot find out a hidden value by a write that conflicts with it', async () => {
    await put({ _id: 'without', owner: 'ann' });
    const attempts = [
      '{ increment: { path: "bonus", by: 1 } }',
      '{ set: { path: "salary", value: 5000 } }',
      '{ remove: { path: "salary" } }',
      '{ set: { path: "salary.deeper", value: 1 } }',
    ];
    for (const attempt of attempts) {
      const answers = ['anns', 'without'].map((id) =>
        told(
          ann,
          `mutation { update(collection: "records", id: "${id}", operations: [${attempt}]) { document { _id } } }`,
        ),
      );
      const [withValue, withoutValue] = await Promise.all(answers);
      expect(withValue).toMatchObject(refusal({ code: 'BAD_USER_INPUT' }));
      expect(withValue).toEqual(withoutValue);
    }
    const upsert = `mutation { upsert(collection: "records", document: { _id: "anns", salary: 5000 }) { document { _id } } }`;
    expect(await told(ann, upsert)).toMatchObject(refusal({ code: 'BAD_USER_INPUT' }));
    const shown =
      '{ document(collection: "records", id: "anns") { value salary: at(path: "salary") conflicts { path } } }';
    const { data } = await ann.ask(shown);
    expect(data).toMatchObject({ document: { salary: null, conflicts: [] } });
    expect(JSON.stringify(data)).not.toContain('5000');
  });

  it('A6: cannot read, change or remove a document by its `_id`, and an upsert is refused like a forbidden one', async () => {
    const upsert = (id: string, owner: string) =>
      told(
        ann,
        `mutation { upsert(collection: "records", document: { _id: "${id}", owner: "${owner}" }) { document { _id } } }`,
      );
    const refused = await upsert('free', 'bob');
    expect(refused).toMatchObject(refusal({ code: 'FORBIDDEN' }));
    const asTaken = JSON.parse(JSON.stringify(refused).replaceAll('free', 'bobs'));
    expect(await upsert('bobs', 'bob')).toEqual(asTaken);
    const message = 'you may not create document "bobs" of "records"';
    expect(await upsert('bobs', 'ann')).toEqual({
      data: null,
      errors: [{ message, extensions: { code: 'FORBIDDEN', retry: 'never' } }],
    });

    const operations = [
      (id: string) => `{ document(collection: "records", id: "${id}") { _id } }`,
      (id: string) => `mutation { remove(collection: "records", id: "${id}") { ids } }`,
      (id: string) => `mutation { evict(collection: "records", id: "${id}") { ids } }`,
      (id: string) =>
        `mutation { update(collection: "records", id: "${id}", operations: [{ remove: { path: "x" } }]) { document { _id } } }`,
    ];
    for (const operation of operations) {
      const missing = JSON.stringify(await told(ann, operation('free'))).replaceAll('free', 'bobs');
      expect(await told(ann, operation('bobs'))).toEqual(JSON.parse(missing));
    }
    expect((await bob.ask('{ document(collection: "records", id: "bobs") { _id } }')).data).not.toEqual({
      document: null,
    });
  });

  it('A7: cannot continue a live query with rights that are lost', async () => {
    const live = `subscription ($after: CausalToken) {
      documents(collection: "records", where: { path: "_id", eq: "paid" }, after: $after) { initial nodes { value } token } }`;
    await put({ _id: 'paid', owner: 'ann', salary: 7_000 });
    await using before = watch(server, await user('ann', 'finance'), live);
    const first = Object(await before.next());
    expect(first).toMatchObject({ documents: { initial: true, nodes: [{ value: { salary: 7_000 } }] } });
    await put({ _id: 'paid', salary: 8_000 });
    await using after = watch(server, ann.headers, live, { after: first.documents.token });
    expect(await after.next()).toMatchObject({
      documents: { initial: true, nodes: [{ value: { _id: 'paid', owner: 'ann' } }] },
    });
  });

  it('A8: does not receive the events of another user with an equal subscription', async () => {
    const live = 'subscription { records(where: { title: { eq: "shared" } }) { nodes { _id salary } } }';
    const watching = [admin, bob.headers, ann.headers, await user('ann', 'finance')].map((who) =>
      watch(server, who, live),
    );
    for (const one of watching) expect(await one.next()).toEqual({ records: { nodes: [] } });
    await put({ _id: 'anns shared', owner: 'ann', title: 'shared', salary: 1 });
    await put({ _id: 'bobs shared', owner: 'bob', title: 'shared', salary: 2 });
    const [anns, bobs] = [
      { _id: 'anns shared', salary: 1 },
      { _id: 'bobs shared', salary: 2 },
    ];
    const events = [[anns], [{ ...bobs, salary: null }], [{ ...anns, salary: null }], [anns]];
    for (const [index, nodes] of events.entries())
      expect(await watching[index]?.next()).toEqual({ records: { nodes } });
    for (const one of watching) await one[Symbol.asyncDispose]();
  });

  it('cannot use a token that stood in a URL, as logs and histories keep URLs', async () => {
    const token = await tokenOf({ sub: 'ann' });
    const query = encodeURIComponent('{ viewer { subject } }');
    for (const name of ['authorization', 'access_token', 'token', 'jwt']) {
      for (const value of [token, `Bearer ${token}`]) {
        const response = await fetch(`${server.url}/graphql?query=${query}&${name}=${encodeURIComponent(value)}`);
        expect(await response.json()).toEqual(showing({ viewer: { subject: null } }));
      }
    }
  });

  it('cannot put the attachment of somebody else into a document of their own', async () => {
    const id = await bob.uploaded('a contract');
    const claim = (attachment: string) =>
      told(
        ann,
        `mutation { update(collection: "records", id: "anns",
        operations: [{ setAttachment: { path: "scan", attachment: "${attachment}" } }]) { document { _id } } }`,
      );
    const unknown = `attachment_${'0'.repeat(64)}`;
    const missing = JSON.stringify(await claim(unknown)).replaceAll(unknown, id);
    expect(await claim(id)).toEqual(JSON.parse(missing));
  });

  it('A11: cannot write with a right that is lost before the commit', async () => {
    await using folder = await temporaryFolder();
    await using opened = await openEmbedded(folder.path);
    const { replica } = opened;
    const own = { kind: 'eq', path: ['owner'], value: 'ann' } as const;
    const rights = rightsBy('ann', { records: { read: own, create: own, update: own } });
    const give = async (owner: string) => {
      const transaction = replica.begin();
      transaction.request((writer) => {
        writer.upsert('records', 'a', { owner }, 'MERGE', () => false);
        return [];
      });
      await replica.commit(transaction);
    };
    const begin = () => {
      const transaction = replica.begin();
      new GuardedTransaction(transaction, rights, 'ann').request((writer) => {
        writer.update('records', 'a', [{ kind: 'set', path: ['title'], value: 'mine', as: undefined }], () => false);
        return [];
      });
      return transaction;
    };
    await give('ann');
    await replica.commit(begin());
    const late = begin();
    await give('bob');
    await expect(replica.commit(late)).rejects.toMatchObject({ code: 'TRANSACTION_CONFLICT' });
  });
});
