/** Rules and live queries over two replicas of one site: who loses or gains access, where, and when. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { EmbeddedServer } from '../servers/tideline.ts';
import { admin, type ClosedSite, openClosedSite, user, watch, write } from './closed-site.ts';

const definitions = (read: string, fields = '') => `
  import { anyone, boolean, claim, collection, defineCollections, mapOf, path, role, signedIn, string } from 'tideline';
  const member = signedIn(path('members', claim('sub')).eq(true));
  export default defineCollections({
    plans: collection('Plan', { title: string(), ${fields} members: mapOf(boolean()) }, {
      access: { read: ${read}, create: member, update: member, remove: member },
    }),
  }, { api: { generic: true } });`;
const members = definitions("[member, role('editor')]");

let site: ClosedSite;
let a: EmbeddedServer;
let b: EmbeddedServer;
beforeAll(async () => {
  site = await openClosedSite();
  a = await site.open('a', members);
  b = await site.open('b', members);
});
afterAll(() => site[Symbol.asyncDispose]());

const plan = (id: string, ...names: readonly string[]) =>
  `upsert(collection: "plans", document: { _id: "${id}", members: { ${names.map((name) => `${name}: true`)} } }) { document { _id } }`;
const update = (id: string, operation: string) =>
  `update(collection: "plans", id: "${id}", operations: [{ ${operation} }]) { document { _id } }`;
const plans = (id: string) => `subscription ($after: CausalToken) {
  documents(collection: "plans", where: { path: "_id", startsWith: "${id}" }, after: $after) {
    initial nodes { _id } inserted { node { _id } } removed { _id reason } token } }`;

const tokenIn = (event: unknown): unknown => Reflect.get(Object(Reflect.get(Object(event), 'documents')), 'token');

describe('a live query at another replica', () => {
  it('removes a document with ACCESS_LOST when a member removes the reader from it, in the event of that transaction', async () => {
    const [ann, bob] = [await user('ann'), await user('bob')];
    await write(a, plan('lost', 'ann', 'bob'));
    const { token } = await write(a, plan('lost too', 'ann', 'bob'));
    await using watching = watch(b, ann, plans('lost'), { after: token });
    expect(await watching.next()).toMatchObject({ documents: { nodes: [{ _id: 'lost' }, { _id: 'lost too' }] } });

    const written = await write(
      a,
      `one: ${update('lost', 'remove: { path: "members.ann" }')}
       two: ${update('lost too', 'remove: { path: "members.ann" }')}
       three: ${plan('lost and found', 'ann', 'bob')}`,
      bob,
    );
    const event = await watching.next();
    expect(event).toMatchObject({
      documents: {
        nodes: [{ _id: 'lost and found' }],
        inserted: [{ node: { _id: 'lost and found' } }],
        removed: [
          { _id: 'lost', reason: 'ACCESS_LOST' },
          { _id: 'lost too', reason: 'ACCESS_LOST' },
        ],
      },
    });
    expect(String(tokenIn(event)).split('.')[0]).toBe(written.token?.split('.')[0]);
  });

  it('adds a document when its reader becomes a member, and removes it when the reader leaves', async () => {
    const [ann, bob] = [await user('ann'), await user('bob')];
    await write(a, plan('joined', 'bob'));
    await using watching = watch(b, ann, plans('joined'));
    expect(await watching.next()).toMatchObject({ documents: { nodes: [] } });
    await write(a, update('joined', 'set: { path: "members.ann", value: true }'), bob);
    expect(await watching.next()).toMatchObject({ documents: { inserted: [{ node: { _id: 'joined' } }] } });
    // The rule holds before and after an update, so members cannot remove themselves.
    const leave = `mutation { ${update('joined', 'remove: { path: "members.ann" }')} }`;
    expect((await a.ask(leave, {}, ann)).errors).toMatchObject([{ extensions: { code: 'FORBIDDEN' } }]);
    await write(a, update('joined', 'remove: { path: "members.ann" }'), bob);
    expect(await watching.next()).toMatchObject({ documents: { removed: [{ _id: 'joined', reason: 'ACCESS_LOST' }] } });
  });
});

describe('a reader that resumes at another replica', () => {
  /** The token of Ann's last event, and what happens before she resumes. */
  async function interrupted(id: string): Promise<unknown> {
    for (const which of ['1', '2', '3']) await write(a, plan(`${id}${which}`, 'ann', 'bob'));
    await using watching = watch(a, await user('ann'), plans(id));
    const token = tokenIn(await watching.next());
    await write(a, update(`${id}1`, 'remove: { path: "members.ann" }'));
    await write(a, `remove(collection: "plans", id: "${id}2") { ids }`);
    return token;
  }

  it('receives what it lost meanwhile, each document with its reason', async () => {
    const after = await interrupted('resumed');
    await using watching = watch(b, await user('ann'), plans('resumed'), { after });
    expect(await watching.next()).toMatchObject({
      documents: {
        initial: false,
        nodes: [{ _id: 'resumed3' }],
        removed: [
          { _id: 'resumed1', reason: 'ACCESS_LOST' },
          { _id: 'resumed2', reason: 'REMOVED' },
        ],
      },
    });
  });

  it('receives the whole result if its token gives other rights now', async () => {
    const after = await interrupted('promoted');
    await using watching = watch(b, await user('ann', 'editor'), plans('promoted'), { after });
    expect(await watching.next()).toMatchObject({
      documents: { initial: true, nodes: [{ _id: 'promoted1' }, { _id: 'promoted3' }], removed: [] },
    });
  });

  it.each([
    ['rules', definitions('anyone'), ['1', '3']],
    ['definitions', definitions("[member, role('editor')]", 'isUrgent: boolean(),'), ['3']],
  ])('receives the whole result if that replica has other %s', async (what, changed, left) => {
    const after = await interrupted(what);
    const c = await site.open(what, changed);
    await using watching = watch(c, await user('ann'), plans(what), { after });
    expect(await watching.next()).toMatchObject({
      documents: { initial: true, nodes: left.map((which) => ({ _id: `${what}${which}` })), removed: [] },
    });
  });
});

it('a write that its writer may no longer make is refused at the other replica, too', async () => {
  const ann = await user('ann');
  await write(a, plan('former', 'ann', 'bob'), ann);
  const { token = '' } = await write(a, update('former', 'remove: { path: "members.ann" }'), admin);
  const headers = { ...ann, 'causality-token': token };
  const { errors } = await b.ask(
    `mutation { ${update('former', 'set: { path: "title", value: "mine" }')} }`,
    {},
    headers,
  );
  expect(errors).toMatchObject([{ extensions: { code: 'DOCUMENT_NOT_FOUND' } }]);
});
