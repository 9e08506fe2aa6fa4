/** What replicas send each other about presence, and when. */
import { describe, expect, it } from 'vitest';
import { logLimits } from '../../../common/limits/log.ts';
import { presenceLimits } from '../../../common/limits/presence.ts';
import { encodeMessage } from '../../../replica/presence/messages.ts';
import { admitted, type TestReplica, TestSite } from './site.ts';

/** Ann is in the room at `a`, and `b` reads it. */
function twoReplicas() {
  const site = new TestSite();
  const [a, b] = [site.add(), site.add()];
  const ann = a.join('room', 'ann');
  const reader = b.read('room');
  site.timers.advance(1_500);
  expect(reader.shown).toEqual(['ann: 0']);
  site.sent.length = 0;
  return { site, a, b, ann, reader };
}

const changesIn = ({ sent }: TestSite) => sent.flatMap((message) => (message.kind === 'changes' ? [message] : []));

describe('the exchange', () => {
  it('opens no channel and sets no timer before the first member or reader', () => {
    const site = new TestSite();
    const replica = site.add();
    replica.presence.visitor('ann', 'ann').leave('room');
    expect([replica.channel, site.timers.pending]).toEqual([undefined, 0]);
  });

  it('merges the changes of all rooms into 20 messages a second', () => {
    const { site, a, b, reader } = twoReplicas();
    const visitors = Array.from({ length: 10 }, (_, index) => a.join(`room ${index}`, 'bob'));
    const readers = visitors.map((_, index) => b.read(`room ${index}`));
    site.timers.advance(200);
    site.sent.length = 0;
    for (let value = 1; value <= 90; value += 1) {
      for (const [index, visitor] of visitors.entries()) visitor.set(`room ${index}`, String(value), admitted);
      site.timers.advance(11);
    }
    expect(changesIn(site)).toHaveLength(20);
    site.timers.advance(100);
    expect([reader, ...readers].map(({ shown }) => shown)).toEqual([['ann: 0'], ...readers.map(() => ['bob: 90'])]);
  });

  it('sends a replica only the rooms that it reads, for as long as it reads them', () => {
    const { site, a, b, ann, reader } = twoReplicas();
    a.join('other', 'bob');
    b.presence.rooms.stopReading('room', reader);
    site.timers.advance(100);
    ann.set('room', '1', admitted);
    site.timers.advance(3_000);
    expect(changesIn(site)).toMatchObject([{ reads: [], unread: ['room'], rooms: [] }]);
    expect(b.presence.figures).toMatchObject({ rooms: 0, remoteMembers: 0 });
  });

  it('asks once for the whole room after a gap, and nobody leaves meanwhile', () => {
    const { site, a, b, reader } = twoReplicas();
    site.delays = () => [];
    a.join('room', 'bob');
    site.timers.advance(60);
    site.delays = () => [1];
    a.join('room', 'cyd');
    site.timers.advance(200);
    expect(reader.shown).toEqual(['ann: 0', 'bob: 0', 'cyd: 0']);
    expect([b.presence.figures.gaps, reader.events.flatMap(({ left }) => left)]).toEqual([1, []]);
  });

  it('learns from a heartbeat that the last message was lost', () => {
    const { site, ann, reader } = twoReplicas();
    site.delays = () => [];
    ann.leave('room');
    site.timers.advance(60);
    site.delays = () => [1];
    site.timers.advance(logLimits.heartbeatMilliseconds);
    expect(reader.shown).toEqual([]);
  });

  it('drops the members of a silent replica, which goes on showing its own, and takes them back', () => {
    const { site, a, b, reader } = twoReplicas();
    b.join('room', 'bob');
    const atA = a.read('room');
    site.timers.advance(200);
    a.isCutOff = true;
    site.timers.advance((logLimits.silentHeartbeats - 1) * logLimits.heartbeatMilliseconds);
    expect(reader.shown).toEqual(['ann: 0', 'bob: 0']);
    site.timers.advance(2 * logLimits.heartbeatMilliseconds);
    expect([atA.shown, reader.shown]).toEqual([['ann: 0'], ['bob: 0']]);

    a.isCutOff = false;
    site.timers.advance(logLimits.heartbeatMilliseconds);
    expect([...atA.shown, ...reader.shown]).toEqual(['ann: 0', 'bob: 0', 'ann: 0', 'bob: 0']);
  });

  it('drops the members of a replica at once when it says goodbye', async () => {
    const { site, a, reader } = twoReplicas();
    await a.presence.close();
    site.timers.advance(5);
    expect(reader.shown).toEqual([]);
  });

  it('sends many large rooms in several messages', () => {
    const { site, a, b } = twoReplicas();
    const names = Array.from({ length: 400 }, (_, index) => `room ${index}`);
    for (const name of names) a.join(name, 'bob', JSON.stringify('x'.repeat(2_000)));
    for (const name of names) b.read(name);
    site.timers.advance(500);
    const sizes = changesIn(site).map((message) => JSON.stringify(message).length);
    expect(Math.max(...sizes)).toBeLessThan(1.05 * presenceLimits.presenceMessageCharacters);
    expect(b.presence.figures.remoteMembers).toBe(401);
  });
});

describe('the first event of a room', () => {
  /** @returns the virtual milliseconds that it waits, and the number of its members */
  async function firstEvent(site: TestSite, { presence }: TestReplica, room: string) {
    const begun = site.timers.now();
    let members: number | undefined;
    void presence.prepare(room).then(() => {
      members = presence.rooms.all.get(room)?.members.size;
    });
    await site.pass(0);
    while (members === undefined) await site.pass(10);
    return [site.timers.now() - begun, members];
  }

  it('has the members of other replicas, also at a replica that has not met them yet', async () => {
    const { site, a, b } = twoReplicas();
    a.join('other', 'bob');
    expect(await firstEvent(site, b, 'room')).toEqual([0, 1]);
    expect(await firstEvent(site, b, 'other')).toEqual([10, 1]);
    expect(await firstEvent(site, site.add(), 'other')).toEqual([260, 1]);
  });

  it('waits a second for a replica that does not answer, and not at all once that misses heartbeats', async () => {
    const { site, a, b } = twoReplicas();
    a.isCutOff = true;
    expect(await firstEvent(site, b, 'other')).toEqual([1_000, 0]);
    site.timers.advance(2_000);
    expect(await firstEvent(site, b, 'third')).toEqual([0, 0]);
  });
});

describe('foreign messages', () => {
  const changes = { format: 1, from: 'x', kind: 'changes', number: 1, previous: 0, reads: [], unread: [], rooms: [] };
  const withMember = (member: unknown) =>
    JSON.stringify({ ...changes, rooms: [{ name: 'room', isWhole: true, members: [member], left: [] }] });

  it('are counted and dropped if they are malformed, or of an unknown format', () => {
    const { site, b, reader } = twoReplicas();
    const texts = [
      ...['', '\u0000ÿ', 'null', '[]', '{}', '['.repeat(100_000), ' '.repeat(presenceLimits.presenceMessageBytes + 1)],
      ...Object.keys(changes).map((key) => JSON.stringify({ ...changes, [key]: -1 })),
      JSON.stringify({ ...changes, format: 2 }),
      JSON.stringify({ ...changes, reads: ['r'.repeat(1_000)] }),
      JSON.stringify({ format: 1, from: 'x', kind: 'heartbeat', sent: [null] }),
      ...[null, [], ['k', 1, '1'], ['k k', null, '1'], ['k', null, 1]].map(withMember),
      ...['{', 'null', '1e999', '{"__proto__":1}', `${'['.repeat(17)}${']'.repeat(17)}`, `"${'é'.repeat(1_500)}"`].map(
        (json) => withMember(['k', null, json]),
      ),
    ];
    for (const text of texts) b.channel?.handlers.received(Buffer.from(text));
    site.timers.advance(100);
    expect(b.presence.figures).toMatchObject({ malformedMessages: texts.length, peers: 1 });
    expect(reader.shown).toEqual(['ann: 0']);

    b.channel?.handlers.received(Buffer.from(withMember(['k', 'eve', '1'])));
    site.timers.advance(100);
    expect(reader.shown).toEqual(['ann: 0', 'eve: 1']);
  });

  it('cannot change or remove the members of another replica', () => {
    const { site, b, ann, reader } = twoReplicas();
    const bob = b.join('room', 'bob');
    const members = [[ann.key, 'eve', '1'] as const, [bob.key, 'eve', '1'] as const];
    const rooms = [{ name: 'room', isWhole: true, members, left: [ann.key, bob.key] }];
    b.channel?.handlers.received(encodeMessage('x', { ...changes, kind: 'changes', rooms }));
    site.timers.advance(100);
    expect(reader.shown).toEqual(['ann: 0', 'bob: 0']);
  });

  it('take no more memory than the limits of peers and remote members allow', () => {
    const { b } = twoReplicas();
    const members = Array.from({ length: 1_001 }, (_, index) => [`k${index}`, null, '0'] as const);
    const rooms = Array.from({ length: 51 }, (_, index) => ({ name: `${index}`, isWhole: true, members, left: [] }));
    for (const { name } of rooms) b.read(name);
    b.channel?.handlers.received(encodeMessage('x', { ...changes, kind: 'changes', rooms }));
    for (let index = 0; index < 300; index += 1)
      b.channel?.handlers.received(encodeMessage(`x${index}`, { kind: 'ask' }));

    expect(b.presence.rooms.all.get('0')?.members.size).toBe(2 * presenceLimits.presenceRoomMembers);
    expect(b.presence.figures).toMatchObject({
      remoteMembers: presenceLimits.presenceRemoteMembers,
      peers: presenceLimits.presencePeers,
    });
  });
});
