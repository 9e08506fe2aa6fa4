/** Presence at one server, for members under a rule that follows references. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { eventReader } from '../../servers/event-reader.ts';
import { settled, shareWorld } from '../../world/present.ts';
import type { WorldServer } from '../../world/server.ts';
import { bearer, tokenOf } from '../identity/tokens.ts';
import { admin, user } from '../sinks/site.ts';
import { addIssue, definitions, onlyChanges, Page, presence, setPresence, wholeRoom, write } from './page.ts';
import { openInWorld } from './site.ts';

let server: WorldServer;
shareWorld();
beforeAll(async () => {
  server = await openInWorld(definitions);
});
afterAll(() => server[Symbol.asyncDispose]());

const pageOf = async (name: string) => new Page(server, await user(name));
const notFound = [{ extensions: { code: 'DOCUMENT_NOT_FOUND' } }];

describe('a room', () => {
  it('shows all its members in each event, until they leave or their connection ends', async () => {
    await addIssue(server, 'whole', 'ann', 'bob');
    await using ann = await pageOf('ann');
    await using bob = await pageOf('bob');
    const key = await ann.set('whole', { x: 1 });
    const reading = bob.read('whole');
    await settled();
    expect(reading.events).toEqual([{ members: [{ key, subject: 'ann', value: { x: 1 } }] }]);

    await bob.set('whole', false);
    await settled();
    expect(reading.shown()).toEqual(['ann: {"x":1}', 'bob: false']);
    await bob.set('whole', null);
    await settled();
    expect(reading.shown()).toEqual(['ann: {"x":1}']);
    ann.socket?.terminate();
    await settled();
    expect(reading.shown()).toEqual([]);
  });

  it('gives only the changes to a reader that selects them', async () => {
    await addIssue(server, 'changes', 'ann', 'bob');
    await using ann = await pageOf('ann');
    await using bob = await pageOf('bob');
    const anns = await ann.set('changes', 1);
    const { events } = bob.read('changes', onlyChanges);
    await settled();
    expect(events.length).toBe(1);
    const bobs = await bob.set('changes', 2);
    await settled();
    expect(events.length).toBe(2);
    await bob.set('changes', 2);
    await ann.set('changes', undefined);

    await settled();
    expect(events).toEqual([
      { initial: true, changed: [{ key: anns, subject: 'ann', value: 1 }], left: [] },
      { initial: false, changed: [{ key: bobs, subject: 'bob', value: 2 }], left: [] },
      { initial: false, changed: [], left: [anns] },
    ]);
  });

  it('gives each connection one key, and shows the subject of its token whatever its value says', async () => {
    await addIssue(server, 'keys', 'ann');
    await addIssue(server, 'keys too', 'ann');
    await using one = await pageOf('ann');
    await using other = await pageOf('ann');
    const key = await one.set('keys', 1);
    const otherKey = await other.set('keys', { key, subject: 'bob' });

    expect(key).toMatch(/^[\w-]{16}$/);
    expect(otherKey).not.toBe(key);
    expect(await one.set('keys too', 1)).toBe(key);
    const reading = one.read('keys');
    await settled();
    expect(reading.shown()).toEqual(['ann: 1', `ann: {"key":"${key}","subject":"bob"}`]);
  });

  it('applies the values of a connection in the order in which they were sent', async () => {
    await addIssue(server, 'order', 'ann');
    await using ann = await pageOf('ann');
    await Promise.all([1, null, 2, 3, null, 4, 5].map((value) => ann.set('order', value)));
    const reading = ann.read('order');
    await settled();
    expect(reading.events.length).toBe(1);
    expect(reading.shown()).toEqual(['ann: 5']);
  });

  it('answers each move and each refusal when it is crowded, also if no event follows', async () => {
    await addIssue(server, 'crowd', 'ann', 'bob');
    const anns = await user('ann');
    const others = Array.from({ length: 49 }, () => new Page(server, anns));
    await using _ = {
      [Symbol.asyncDispose]: async () => void (await Promise.all(others.map((page) => page[Symbol.asyncDispose]()))),
    };
    await Promise.all(others.map((page) => page.set('crowd', 0)));
    await using bob = await pageOf('bob');
    const reading = bob.read('crowd');
    const key = await bob.set('crowd', 1);
    expect(await Promise.all([2, 3, 4].map((value) => bob.set('crowd', value)))).toEqual([key, key, key]);
    await settled();
    expect(reading.shown()).toContain('bob: 4');
    expect(await bob.set('crowd', 4)).toBe(key);
    expect(await bob.refusal('crowd', 'x'.repeat(3_000))).toMatchObject({ extensions: { code: 'PAYLOAD_TOO_LARGE' } });
  });

  it('is the same by the _id and by the global id of its document', async () => {
    await addIssue(server, 'global', 'ann');
    const { data } = await server.ask('{ issue(id: "global") { id } }', {}, admin);
    await using ann = await pageOf('ann');
    await ann.set('global', 1);
    await ann.set(Object(data).issue.id, 2);
    const readings = [ann.read('global'), ann.read(Object(data).issue.id)];
    await settled();
    expect(readings.map(({ shown }) => shown())).toEqual([['ann: 2'], ['ann: 2']]);
  });

  it('can be read by server-sent events', async () => {
    await addIssue(server, 'stream', 'ann');
    await using ann = await pageOf('ann');
    const key = await ann.set('stream', 1);
    const response = await fetch(`${server.url}/graphql`, {
      method: 'POST',
      headers: { ...(await user('ann')), 'content-type': 'application/json', accept: 'text/event-stream' },
      body: JSON.stringify({ query: presence(wholeRoom), variables: { collection: 'issues', id: 'stream' } }),
    });
    await using events = eventReader(response.body);
    expect(await events.next()).toContain(
      `data: {"data":{"presence":{"members":[{"key":"${key}","subject":"ann","value":1}]}}}`,
    );
  });
});

describe('the read rule of the document', () => {
  it('refuses a hidden document exactly as a missing one', async () => {
    await using eve = await pageOf('eve');
    const refusals = async () => {
      const { errors } = eve.read('secret');
      await settled();
      expect(errors).toMatchObject(notFound);
      return [errors[0], await eve.refusal('secret', 1), await eve.refusal('secret', null)];
    };
    const whileMissing = await refusals();
    await addIssue(server, 'secret', 'ann');

    expect(whileMissing).toMatchObject([...notFound, ...notFound, undefined]);
    expect(await refusals()).toEqual(whileMissing);
  });

  it.each([
    ['its membership is removed', (id: string) => `remove(collection: "memberships", id: "${id} bob")`],
    ['its membership goes to another', (id: string) => `updateMembership(id: "${id} bob", set: { user: "eve" })`],
    ['the issue moves to another workspace', (id: string) => `updateIssue(id: "${id}", set: { workspace: "anns" })`],
  ])('ends the subscription of a member, and takes it out, when %s', async (id, mutation) => {
    await addIssue(server, 'anns', 'ann');
    await addIssue(server, id, 'ann', 'bob');
    await using ann = await pageOf('ann');
    await using bob = await pageOf('bob');
    await bob.set(id, 1);
    const [anns, bobs] = [ann.read(id), bob.read(id)];
    await settled();
    expect([anns.shown(), bobs.shown()]).toEqual([['bob: 1'], ['bob: 1']]);

    await write(server, `${mutation(id)} { __typename }`);
    await ann.set(id, 'afterwards');

    await settled();
    expect(anns.shown()).toEqual(['ann: "afterwards"']);
    expect(await bob.refusal(id, 2)).toMatchObject(notFound[0] ?? {});
    expect(bobs).toMatchObject({ errors: notFound, events: { length: 1 } });
  });

  it('keeps a member while the document is edited, and empties the room when it is removed', async () => {
    await addIssue(server, 'removed', 'ann');
    await using ann = await pageOf('ann');
    await ann.set('removed', 1);
    await write(server, 'updateIssue(id: "removed", set: { title: "new" }) { __typename }');
    const before = ann.read('removed');
    await settled();
    expect(before.shown()).toEqual(['ann: 1']);

    await write(server, 'removeIssue(id: "removed") { __typename }');
    await settled();
    expect(before.errors).toMatchObject(notFound);
    await addIssue(server, 'removed', 'ann');
    const reading = ann.read('removed');
    await settled();
    expect(reading.shown()).toEqual([]);
  });

  it('takes a member out when its sessions are ended, even if its client does not answer', async () => {
    await addIssue(server, 'ended', 'ann', 'cyd');
    await using ann = await pageOf('ann');
    await using cyd = await pageOf('cyd');
    await cyd.set('ended', 1);
    const reading = ann.read('ended');
    await settled();
    expect(reading.shown()).toEqual(['cyd: 1']);

    cyd.socket?.pause();
    await write(server, 'endSessions(subject: "cyd")');
    await settled();
    expect(reading.shown()).toEqual([]);
    cyd.socket?.resume();
    await settled();
    expect(cyd.closedWith).toBe(4401);
  });

  it('takes a member out when its token expires', async () => {
    await addIssue(server, 'expired', 'ann', 'bob');
    await using ann = await pageOf('ann');
    await using bob = new Page(server, bearer(await tokenOf({ sub: 'bob', exp: Date.now() / 1_000 + 300 })));
    await bob.set('expired', 1);
    const reading = ann.read('expired');
    await settled();
    expect(reading.shown()).toEqual(['bob: 1']);

    server.clock.jump(900_000);
    await settled();
    expect([reading.shown(), bob.closedWith]).toEqual([[], 4403]);
    server.clock.jump(-900_000);
  });

  it('opens the rooms of a collection with api: false only to the admin', async () => {
    await write(server, 'upsert(collection: "invitations", document: { _id: "i" }) { __typename }');
    await using ann = new Page(server, await user('ann'), 'invitations');
    await using operator = new Page(server, admin, 'invitations');
    const { errors } = ann.read('i');
    await operator.set('i', 1);

    expect(await ann.refusal('i', 1)).toMatchObject({ extensions: { code: 'FORBIDDEN' } });
    await settled();
    expect(errors).toMatchObject([{ extensions: { code: 'FORBIDDEN' } }]);
    const reading = operator.read('i');
    await settled();
    expect(reading.shown()).toEqual(['null: 1']);
  });
});

describe('setPresence', () => {
  it('is refused over HTTP, with the remedy', async () => {
    await addIssue(server, 'http', 'ann');
    const { errors } = await server.ask(setPresence, { collection: 'issues', id: 'http', value: 1 }, await user('ann'));
    expect(errors).toMatchObject([
      { message: expect.stringContaining('over a WebSocket'), extensions: { code: 'BAD_REQUEST' } },
    ]);
  });

  it('is refused beside a write, also in a fragment, and neither takes effect', async () => {
    await addIssue(server, 'mixed', 'ann');
    await using ann = await pageOf('ann');
    const { errors } = await ann.ask({
      query: `mutation { updateIssue(id: "mixed", set: { title: "new" }) { __typename } ...move }
        fragment move on Mutation { ... { setPresence(collection: "issues", id: "mixed", value: 1) } }`,
    });

    expect(errors).toMatchObject([
      { message: expect.stringContaining('without other mutations'), extensions: { code: 'BAD_REQUEST' } },
    ]);
    expect((await ann.ask({ query: '{ issue(id: "mixed") { title } }' })).data).toEqual({ issue: { title: null } });
    const reading = ann.read('mixed');
    await settled();
    expect(reading.shown()).toEqual([]);
  });

  it('sets several rooms in one operation', async () => {
    await addIssue(server, 'one', 'ann');
    await addIssue(server, 'two', 'ann');
    await using ann = await pageOf('ann');
    await ann.ask({
      query: `mutation { __typename one: setPresence(collection: "issues", id: "one", value: { x: 1 })
        two: setPresence(collection: "issues", id: "two", value: [2]) }`,
    });
    const readings = [ann.read('one'), ann.read('two')];
    await settled();
    expect(readings.map(({ shown }) => shown())).toEqual([['ann: {"x":1}'], ['ann: [2]']]);
  });
});
