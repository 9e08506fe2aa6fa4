/** What rules do to live queries, resumed ones, changes and the feed of transactions. */
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { Principal } from '../../access/principal.ts';
import type { Rights } from '../../access/rights.ts';
import type { Filter } from '../../replica/query/filters/filter.ts';
import { type Api, openApi, textAt, undefinedCollections } from '../schema/api.ts';
import { operator, person, type RulesByHand, rightsBy, rightsOfAll } from './rights.ts';

const ann = person('ann');
const own = (subject = ''): Filter => ({ kind: 'eq', path: ['owner'], value: subject });

/** Everybody sees the notes of their own, without the field `secret`. */
const usual = ({ subject }: Principal): RulesByHand => ({ read: own(subject), hidden: [['secret']] });
let rulesOf = usual;
const rightsOf = (principal: Principal): Rights =>
  rightsBy(JSON.stringify(rulesOf(principal)), { notes: rulesOf(principal) });

let api: Api;
beforeAll(async () => {
  api = await openApi(undefinedCollections(), { rightsOf: rightsOfAll(rightsOf) });
});
afterAll(() => api[Symbol.asyncDispose]());
beforeEach(async () => {
  rulesOf = usual;
  await api.as(operator).run('mutation { removeMany(collection: "notes", where: {}, all: true) { ids } }');
});

const write = (document: object) =>
  api.as(operator).run('mutation ($d: JSON!) { upsert(collection: "notes", document: $d) { document { _id } } }', {
    d: document,
  });

const notes = `subscription ($after: CausalToken) { documents(collection: "notes", after: $after) {
  initial nodes { value } inserted { node { _id } } updated { node { _id } } removed { _id reason } token } }`;

const eventOf = (data: unknown): unknown => Reflect.get(Object(data), 'documents');

describe('a live query under a rule', () => {
  it('reports lost access in the event of the transaction that removed it', async () => {
    await write({ _id: 'a', owner: 'ann' });
    await write({ _id: 'b', owner: 'ann' });
    await using subscription = await api.as(ann).subscribe(notes);
    await subscription.next();

    await api.as(operator).run(`mutation {
      upsert(collection: "notes", document: { _id: "a", owner: "bob" }) { document { _id } }
      other: upsert(collection: "notes", document: { _id: "c", owner: "ann" }) { document { _id } }
      remove(collection: "notes", id: "b") { ids }
    }`);

    expect(eventOf(await subscription.next())).toMatchObject({
      nodes: [{ value: { _id: 'c', owner: 'ann' } }],
      inserted: [{ node: { _id: 'c' } }],
      updated: [],
      removed: [
        { _id: 'a', reason: 'ACCESS_LOST' },
        { _id: 'b', reason: 'REMOVED' },
      ],
    });
  });

  it('adds a document that its reader may see now', async () => {
    await write({ _id: 'a', owner: 'bob', text: 'for Ann' });
    await using subscription = await api.as(ann).subscribe(notes);
    expect(eventOf(await subscription.next())).toMatchObject({ nodes: [] });
    await write({ _id: 'a', owner: 'ann' });
    expect(eventOf(await subscription.next())).toMatchObject({
      nodes: [{ value: { _id: 'a', owner: 'ann', text: 'for Ann' } }],
      inserted: [{ node: { _id: 'a' } }],
    });
  });

  it('sends no event for a change that concerns only hidden fields', async () => {
    await write({ _id: 'a', owner: 'ann', secret: 1 });
    await using subscription = await api.as(ann).subscribe(notes);
    expect(eventOf(await subscription.next())).toMatchObject({ nodes: [{ value: { _id: 'a', owner: 'ann' } }] });
    await write({ _id: 'a', secret: 2 });
    await write({ _id: 'a', text: 'open', secret: 3 });
    expect(eventOf(await subscription.next())).toMatchObject({
      nodes: [{ value: { _id: 'a', owner: 'ann', text: 'open' } }],
      updated: [{ node: { _id: 'a' } }],
    });
  });
});

describe('a reader that resumes', () => {
  it('receives only the changes, with their reasons', async () => {
    const names = ['lost', 'lost and removed', 'removed', 'removed and made by others'];
    for (const _id of names) await write({ _id, owner: 'ann' });
    const after = await lastToken();
    await write({ _id: 'lost', owner: 'bob' });
    await write({ _id: 'lost and removed', owner: 'bob' });
    await api
      .as(operator)
      .run(
        'mutation { removeMany(collection: "notes", where: { path: "_id", startsWith: "" , not: { path: "_id", eq: "lost" } }) { ids } }',
      );

    await write({ _id: 'removed and made by others', owner: 'bob' });

    await using subscription = await api.as(ann).subscribe(notes, { after });
    expect(eventOf(await subscription.next())).toMatchObject({
      initial: false,
      removed: [
        { _id: 'lost', reason: 'ACCESS_LOST' },
        { _id: 'lost and removed', reason: 'ACCESS_LOST' },
        { _id: 'removed', reason: 'REMOVED' },
        { _id: 'removed and made by others', reason: 'REMOVED' },
      ],
    });
  });

  it('receives the whole result again if the rules have changed', async () => {
    await write({ _id: 'a', owner: 'ann' });
    await write({ _id: 'b', owner: 'bob', isPublic: true });
    const after = await lastToken();
    rulesOf = ({ subject }) => ({
      read: { kind: 'or', filters: [own(subject), { kind: 'eq', path: ['isPublic'], value: true }] },
    });

    await using subscription = await api.as(ann).subscribe(notes, { after });
    expect(eventOf(await subscription.next())).toMatchObject({
      initial: true,
      nodes: [{ value: { _id: 'a' } }, { value: { _id: 'b' } }],
    });
  });

  async function lastToken(): Promise<string> {
    await using subscription = await api.as(ann).subscribe(notes);
    return textAt(await subscription.next(), 'documents.token');
  }
});

describe('the transactions under a rule', () => {
  const feed = `subscription ($after: CausalToken) { transactions(after: $after) { token changes { _id kind paths document { value } } } }`;

  it('are those that changed something visible to their reader', async () => {
    await write({ _id: 'a', owner: 'ann', text: 'one', secret: 1 });
    await using subscription = await api.as(ann).subscribe(feed);
    await write({ _id: 'a', secret: 2 });
    await write({ _id: 'b', owner: 'bob' });
    await write({ _id: 'a', text: 'two', secret: 3 });
    await write({ _id: 'b', owner: 'ann' });
    await write({ _id: 'a', owner: 'bob' });

    const told = [await subscription.next(), await subscription.next(), await subscription.next()];
    const changes = [
      { _id: 'a', kind: 'UPSERTED', paths: ['text'], document: { value: { _id: 'a', owner: 'ann', text: 'two' } } },
      { _id: 'b', kind: 'UPSERTED', paths: ['owner'], document: { value: { _id: 'b', owner: 'ann' } } },
      { _id: 'a', kind: 'REMOVED', paths: [], document: null },
    ];
    expect(told).toMatchObject(changes.map((change) => ({ transactions: { changes: [change] } })));

    await using resumed = await api.as(ann).subscribe(feed, { after: textAt(told[0], 'transactions.token') });
    expect(await resumed.next()).toMatchObject({ transactions: { changes: [changes[1]] } });
    expect(await resumed.next()).toMatchObject({ transactions: { changes: [changes[2]] } });
    await write({ _id: 'b', text: 'three' });
    expect(await resumed.next()).toMatchObject({ transactions: { changes: [{ _id: 'b', paths: ['text'] }] } });
  });

  it('name no former key of a map to a user who resumes, but to the admin', async () => {
    await using subscription = await api.as(operator).subscribe(feed);
    await write({ _id: 'first', owner: 'ann' });
    const after = textAt(await subscription.next(), 'transactions.token');
    await write({ _id: 'a', owner: 'ann', guests: { cy: 1, di: { plus: 1 }, ed: 1 } });
    await api.as(operator).run(`mutation { update(collection: "notes", id: "a", operations: [
      { remove: { path: "guests.cy" } }, { remove: { path: "guests.di" } }]) { __typename } }`);
    const replayedTo = async (principal: Principal) => {
      await using resumed = await api.as(principal).subscribe(feed, { after });
      return [await resumed.next(), await resumed.next()];
    };
    const events = (...lists: string[][]) => lists.map((paths) => ({ transactions: { changes: [{ paths }] } }));

    expect(await replayedTo(ann)).toMatchObject(events(['guests', 'guests.ed', 'owner'], ['guests']));
    expect((await replayedTo(operator))[1]).toMatchObject(events(['guests.cy', 'guests.di'])[0] ?? {});
  });
});

describe('changes under a rule', () => {
  it('do not name documents that their reader never saw', async () => {
    const ask = `query ($after: CausalToken) { changes(collection: "notes", after: $after) {
      initial documents { _id } removed { _id } token } }`;
    for (const _id of ['kept', 'lost']) await write({ _id, owner: 'ann' });
    await write({ _id: 'unseen', owner: 'bob' });
    const first = await api.as(ann).run(ask);
    expect(first).toMatchObject({ changes: { documents: [{ _id: 'kept' }, { _id: 'lost' }], removed: [] } });

    for (const _id of ['lost', 'unseen', 'later']) await write({ _id, owner: 'bob', text: 'new' });
    await api.as(operator).run('mutation { remove(collection: "notes", id: "later") { ids } }');
    await write({ _id: 'kept', secret: 1 });
    const after = textAt(first, 'changes.token');
    expect(await api.as(ann).run(ask, { after })).toMatchObject({
      changes: { initial: false, documents: [], removed: [{ _id: 'lost' }] },
    });
  });
});
