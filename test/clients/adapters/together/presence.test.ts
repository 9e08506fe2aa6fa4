/** `tideline/presence`, and the awareness of `tideline/yjs` over it. */
import { createCollection } from '@tanstack/db';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { joinRoom, type Room } from '../../../../clients/presence/presence.ts';
import { tidelineCollectionOptions } from '../../../../clients/tanstack-db/tanstack-db.ts';
import { presenceLimits } from '../../../../common/limits/presence.ts';
import { tokenOf } from '../../../server/identity/tokens.ts';
import type { EmbeddedServer } from '../../../servers/tideline.ts';
import type { World } from '../../../world/world.ts';
import { upsert } from '../members.ts';
import { closeWorld, openWorld, retryMilliseconds } from '../world.ts';
import { type Editor, type Person, type Tab, Team, teamSite } from './team.ts';

let world: World;
let server: EmbeddedServer;
let team: Team;
let ann: Person;
let bob: Person;
const rooms: Room<unknown>[] = [];
beforeAll(async () => {
  world = await openWorld();
  server = await world.openServer({ ...teamSite, JWT_CLOCK_TOLERANCE: '0' });
});
afterAll(closeWorld);
beforeEach(async () => {
  team = await Team.open(server);
  [ann, bob] = [await team.add('ann'), await team.add('bob')];
});
afterEach(async () => {
  for (const room of rooms.splice(0)) room.leave();
  await team[Symbol.asyncDispose]();
});

function join(tab: Tab, value?: unknown, address: { readonly id?: string; readonly part?: string } = {}) {
  const room = joinRoom(tab.connection, { ...team.room, ...address }, value);
  rooms.push(room);
  return room;
}

const valuesOf = (room: Room<unknown>) => room.members.get().map(({ value }) => value);
const codeOf = (room: Room<unknown>) => room.error.get()?.code;
const setsOf = ({ sent }: Tab) => sent.filter((message) => message.includes('setPresence'));

describe('a room', () => {
  it('lists who has a value, marks the own member from the start, and drops who leaves', async () => {
    const one = join(team.tab(ann), { x: 1 });
    const everShown: unknown[] = [];
    one.members.subscribe(() => everShown.push(...one.members.get().map(({ isOwn }) => isOwn)));
    await world.settled();
    expect(one.members.get()).toMatchObject([{ subject: ann.name, value: { x: 1 }, isOwn: true }]);
    expect(everShown).toEqual([true]);

    const watcher = join(team.tab(bob));
    await world.settled();
    expect(watcher.members.get()).toMatchObject([{ subject: ann.name, isOwn: false }]);
    one.leave();
    await world.settled();
    expect(watcher.members.get()).toEqual([]);
  });

  it('sends few of many values, and always the last; others get only what changed', async () => {
    const [tab, watching] = [team.tab(ann), team.tab(bob)];
    const [moving, still] = [join(tab, 0), join(watching, 'standing still')];
    await world.settled();
    expect(still.members.get().length).toBe(2);
    const [before, own] = [watching.received.length, still.members.get().find(({ isOwn }) => isOwn)];

    const begun = performance.now();
    for (let x = 1; x <= 300; x += 1) {
      moving.set(x);
      await world.pass(1);
    }
    await world.until(() => valuesOf(still).includes(300));
    expect(setsOf(tab).length).toBeLessThanOrEqual(3 + (performance.now() - begun) / 45);
    expect(watching.received.slice(before).join()).not.toContain('standing still');
    expect(still.members.get().find(({ isOwn }) => isOwn)).toBe(own);
  });

  it('is joined again after a lost connection, and after its token has expired', async () => {
    ann.token = await tokenOf({ sub: ann.name, exp: Math.ceil(Date.now() / 1_000) + 2 });
    const tab = team.tab(ann);
    const [room, watcher] = [join(tab, 'first'), join(team.tab(bob))];
    const sockets = () => tab.sent.filter((message) => message.includes('connection_init')).length;
    await world.settled();
    expect(await sockets()).toBeGreaterThan(1);
    expect(valuesOf(watcher)).toEqual([]);
    ann.token = await tokenOf({ sub: ann.name });
    await world.pass(retryMilliseconds);
    expect(valuesOf(watcher)).toEqual(['first']);
    expect(room.error.get()).toBeUndefined();

    ann.device.goOffline();
    await world.settled();
    expect(room.members.get()).toEqual([]);
    room.set('second');
    ann.device.goOnline(0);
    await world.settled();
    expect(valuesOf(watcher)).toEqual(['second']);
    expect(room.members.get()).toMatchObject([{ value: 'second', isOwn: true }]);
  });

  it('shows the next user nothing of the former one, and does not send the former value', async () => {
    const [tab, watcher] = [team.tab(ann), join(team.tab(bob))];
    const room = join(tab, { name: 'Ann' });
    await world.settled();
    expect(valuesOf(room)).toEqual([{ name: 'Ann' }]);

    const cy = await team.add('cy');
    ann.token = cy.token;
    await tab.connection.user();
    expect(room.members.get()).toEqual([]);
    watcher.set('Bob');
    await world.settled();
    expect(valuesOf(room)).toEqual(['Bob']);
    room.set('Cy');
    await world.settled();
    expect(watcher.members.get()).toMatchObject([{ value: 'Bob' }, { subject: cy.name, value: 'Cy' }]);
    expect(setsOf(tab).filter((message) => message.includes('Ann'))).toHaveLength(1);
  });

  it('waits without an error for a document that was created offline', async () => {
    const [tab, id] = [team.tab(ann), `${team.id} new`];
    const options = { connection: tab.connection, collection: 'issues' };
    const issues = createCollection(tidelineCollectionOptions<{ _id: string; workspace: string }>(options));
    issues.subscribeChanges(() => undefined);
    ann.device.goOffline();
    issues.insert({ _id: id, workspace: team.id });
    const room = join(tab, 'here', { id });
    const errors: unknown[] = [];
    room.error.subscribe(() => errors.push(room.error.get()));

    ann.device.goOnline(0);
    await world.pass(retryMilliseconds);
    expect(valuesOf(room)).toEqual(['here']);
    expect(errors).toEqual([]);
    await issues.cleanup();
  });

  it('reports no refusal that the write of its document has overtaken', async () => {
    const [tab, id] = [team.tab(ann), `${team.id} new`];
    const options = { connection: tab.connection, collection: 'issues' };
    const issues = createCollection(tidelineCollectionOptions<{ _id: string; workspace: string }>(options));
    await issues.preload();
    const create = async () => {
      issues.insert({ _id: id, workspace: team.id });
      await world.until(() => tab.connection.status.get().waiting === 0);
    };
    let refusals = 0;
    tab.delay = (message) => (message.includes('DOCUMENT_NOT_FOUND') && ++refusals === 2 ? create() : undefined);

    const room = join(tab, 'here', { id });
    const errors: unknown[] = [];
    room.error.subscribe(() => errors.push(room.error.get()));

    await world.pass(retryMilliseconds);
    expect(valuesOf(room)).toEqual(['here']);
    expect(errors).toEqual([]);
    await issues.cleanup();
  });

  it('reports a document that its user may not read, and is joined once they may', async () => {
    const room = join(team.tab(ann), 'here');
    await world.pass(retryMilliseconds);
    expect(valuesOf(room)).toEqual(['here']);
    await team.remove('memberships', ann.name);
    await world.settled();
    expect(codeOf(room)).toBe('DOCUMENT_NOT_FOUND');
    expect(room.members.get()).toEqual([]);

    await team.allow(ann);
    await world.pass(retryMilliseconds);
    expect(valuesOf(room)).toEqual(['here']);
    expect(room.error.get()).toBeUndefined();
  });

  it('reports that its connection is in too many rooms, and is joined once another is left', async () => {
    const tab = team.tab(ann);
    const ids = Array.from({ length: presenceLimits.presenceRoomsPerSocket + 1 }, (_, at) => `${team.id} ${at}`);
    await Promise.all(ids.map((_id) => upsert(server, 'issues', { _id, workspace: team.id })));
    const all = ids.map((id) => join(tab, 'here', { id }));
    const outside = () => all.filter((room) => valuesOf(room).length === 0);
    await world.settled();
    expect(outside().map((room) => codeOf(room))).toEqual(['PRESENCE_FULL']);

    const [last] = outside();
    all.find((room) => room !== last)?.leave();
    await world.pass(retryMilliseconds);
    expect([last?.members.get().length, last?.error.get()]).toEqual([1, undefined]);
  });

  it('reports a value that is too large or no JSON, and keeps the former one', async () => {
    const room = join(team.tab(ann), 'small');
    await world.settled();
    expect(valuesOf(room)).toEqual(['small']);
    room.set('x'.repeat(3_000));
    await world.settled();
    expect(codeOf(room)).toBe('PAYLOAD_TOO_LARGE');
    room.set({ x: Number.NaN });
    expect([room.error.get()?.message, valuesOf(room)]).toEqual([expect.stringContaining('value.x is NaN'), ['small']]);

    room.set('good');
    await world.settled();
    expect(valuesOf(room)).toEqual(['good']);
    expect(room.error.get()).toBeUndefined();
  });
});

describe('the parts of a room', () => {
  it('share one subscription, see only their own values, and leave one by one', async () => {
    const [tab, other] = [team.tab(ann), team.tab(bob)];
    const [viewer, pointer] = [join(tab, 'Ann'), join(tab, [1, 2], { part: 'pointers' })];
    const [viewers, pointers] = [join(other), join(other, undefined, { part: 'pointers' })];
    await world.settled();
    expect([valuesOf(viewers), valuesOf(pointers)]).toEqual([['Ann'], [[1, 2]]]);
    expect(tab.sent.filter((message) => message.includes('subscription'))).toHaveLength(1);

    const shown = viewers.members.get();
    pointer.set([3, 4]);
    await world.settled();
    expect(valuesOf(pointers)).toEqual([[3, 4]]);
    expect(viewers.members.get()).toBe(shown);
    viewer.leave();
    await world.settled();
    expect([valuesOf(viewers), valuesOf(pointers)]).toEqual([[], [[3, 4]]]);
    pointer.leave();
    await world.settled();
    expect(valuesOf(pointers)).toEqual([]);
  });

  it('a refused value of one does not keep the others out', async () => {
    const tab = team.tab(ann);
    const [invalid, viewer] = [join(tab, { $x: 1 }, { part: 'a' }), join(tab, 'a longer value')];
    const large = join(tab, 'x'.repeat(3_000), { part: 'b' });
    await world.settled();
    expect([invalid, viewer, large].map((room) => codeOf(room))).toEqual([
      'BAD_USER_INPUT',
      undefined,
      'PAYLOAD_TOO_LARGE',
    ]);
    expect(valuesOf(viewer)).toEqual(['a longer value']);
  });

  it('of two values for one part, the later counts until it goes', async () => {
    const tab = team.tab(ann);
    const [first, second] = [join(tab, 'first'), join(tab, 'second')];
    await world.settled();
    expect(valuesOf(first)).toEqual(['second']);
    second.leave();
    await world.pass(retryMilliseconds);
    expect(valuesOf(first)).toEqual(['first']);
  });
});

describe('awareness', () => {
  const statesOf = ({ awareness }: Editor) => Object.fromEntries(awareness.getStates());

  it('shows the states of others under their client ids, beside viewers, until they go', async () => {
    const tab = team.tab(ann);
    const [one, other] = [await tab.load({ room: team.room }), await team.tab(bob).load({ room: team.room })];
    const [viewer, id] = [join(tab, 'Ann'), one.doc.clientID];
    const removed: number[] = [];
    other.awareness.on('change', (change: { removed: number[] }) => removed.push(...change.removed));
    one.awareness.setLocalStateField('cursor', { anchor: 3 });
    await world.settled();
    expect(statesOf(other)).toEqual({ [id]: { cursor: { anchor: 3 } }, [other.doc.clientID]: {} });
    expect(other.subjectOf(id)).toBe(ann.name);

    await one.destroy();
    await world.settled();
    expect(removed).toEqual([id]);
    expect(valuesOf(viewer)).toEqual(['Ann']);
    expect([...one.awareness.getStates()]).toEqual([]);
  });

  it('a member that names the client id of another gets an id of its own', async () => {
    const cy = await team.add('cy');
    const [one, other] = [await team.tab(ann).load({ room: team.room }), await team.tab(bob).load({ room: team.room })];
    const id = one.doc.clientID;
    one.awareness.setLocalState({ name: 'Ann' });
    await world.settled();
    expect(statesOf(other)).toMatchObject({ [id]: { name: 'Ann' } });

    const part = `yjs textUpdates ${team.id}`;
    const copying = join(team.tab(cy), { clientID: id, clock: 1e9, state: { name: 'not Ann' } }, { part });
    const late = team.tab(bob);
    const subjectsOf = (editor: Editor) =>
      Object.fromEntries([...editor.awareness.getStates()].map(([id, { name }]) => [name, editor.subjectOf(id)]));
    const both = { Ann: ann.name, 'not Ann': cy.name };
    await world.settled();
    for (const editor of [one, other]) expect(subjectsOf(editor)).toMatchObject(both);
    const third = await late.load({ room: team.room });
    await world.settled();
    expect(subjectsOf(third)).toMatchObject(both);
    expect([one, other, third].map((editor) => statesOf(editor)[id])).toEqual([
      { name: 'Ann' },
      { name: 'Ann' },
      undefined,
    ]);

    copying.set({ clientID: id, clock: 2e9, state: null });
    await world.settled();
    expect(other.awareness.getStates().size).toBe(3);
    expect(statesOf(other)[id]).toEqual({ name: 'Ann' });
  });
});
