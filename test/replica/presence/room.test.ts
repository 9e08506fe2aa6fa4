/** The events of a room, and the limits of its members. */
import { describe, expect, it } from 'vitest';
import { presenceLimits } from '../../../common/limits/presence.ts';
import { presenceJson } from '../../../replica/presence/value.ts';
import type { Admit } from '../../../replica/presence/visitor.ts';
import { admitted, TestSite } from './site.ts';

const refusal = (code: string, words: string) =>
  expect.objectContaining({ code, message: expect.stringContaining(words) });
const times = (count: number) => Array.from({ length: count }, (_, index) => index);

describe('the events of a room', () => {
  /** @param milliseconds that the readers take for an event @returns the number of events in ten seconds of moves */
  function eventsOfMoves(milliseconds: number, others = 0): number {
    const site = new TestSite();
    const replica = site.add();
    const ann = replica.join('room', 'ann');
    for (const index of times(others)) replica.join('room', `user ${index}`);
    const reader = replica.read('room');
    replica.presence.rooms.read('room', { next: () => (site.busyMilliseconds += milliseconds) });
    for (const value of times(499)) {
      ann.set('room', String(value + 1), admitted);
      site.timers.advance(20);
    }
    const count = reader.events.length - 1;
    site.timers.advance(presenceLimits.presencePauseMilliseconds[1]);
    expect(reader.shown).toContain('ann: 499');
    expect(reader.shown).toHaveLength(1 + others);
    return count;
  }

  it('come 20 times a second, and less often if their readers take more than a tenth of the time', () => {
    expect([0, 5, 20, 1_000].map((taken) => eventsOfMoves(taken))).toEqual([200, 200, 56, 5]);
  });

  it('come 10 times a second from 50 members on', () => {
    expect([eventsOfMoves(0, 48), eventsOfMoves(0, 49), eventsOfMoves(20, 49)]).toEqual([200, 100, 56]);
  });

  it('are waited for by a member of a crowded room only', () => {
    const replica = new TestSite().add();
    const ann = replica.join('room', 'ann');
    for (const index of times(48)) replica.join('room', `user ${index}`);
    expect(ann.isInCrowd).toBe(false);
    replica.join('room', 'bob');
    expect(ann.isInCrowd).toBe(true);
    replica.join('room', 'cy');
    ann.leave('room');
    expect(ann.isInCrowd).toBe(false);
  });

  it('are one object for all readers, and the first after a rest does not wait', () => {
    const site = new TestSite();
    const replica = site.add();
    const [one, other] = [replica.read('room'), replica.read('room')];
    replica.join('room', 'ann');
    site.timers.advance(1);
    expect(one.shown).toEqual(['ann: 0']);
    expect(one.events[1]).toBe(other.events[1]);
  });
});

describe('the limits', () => {
  it('refuse a value that is too large in bytes, too deep, or not JSON', () => {
    const nested = (levels: number) => JSON.parse(`${'['.repeat(levels)}${']'.repeat(levels)}`);
    expect(presenceJson('é'.repeat(1_023))).toHaveLength(1_025);
    expect(() => presenceJson(`${'é'.repeat(1_023)}e`)).toThrow(refusal('PAYLOAD_TOO_LARGE', 'value has 2049 bytes'));
    expect(presenceJson(nested(16))).toHaveLength(32);
    expect(() => presenceJson(nested(17))).toThrow(refusal('BAD_USER_INPUT', 'value: is nested more than 16 levels'));
    expect(() => presenceJson({ x: Number.NaN })).toThrow(refusal('BAD_USER_INPUT', 'value.x'));
  });

  it('refuse more than 100 values in a second, but never a leave', () => {
    const site = new TestSite();
    const replica = site.add();
    const ann = replica.join('room', 'ann');
    for (const value of times(99)) ann.set('room', String(value), admitted);
    expect(() => ann.set('room', '"more"', admitted)).toThrow(refusal('RATE_LIMITED', '100 times a second'));
    expect(replica.read('room').shown).toEqual(['ann: 98']);
    ann.leave('room');
    expect(replica.read('room').shown).toEqual([]);

    site.timers.advance(1_000);
    ann.set('room', '1', admitted);
    expect(replica.read('room').shown).toEqual(['ann: 1']);
  });

  it('refuse the 101st room of a connection, and release its admission', () => {
    const site = new TestSite();
    const ann = site.add().presence.visitor('ann', 'ann');
    let admissions = 0;
    const counted: Admit = () => {
      admissions += 1;
      return { [Symbol.dispose]: () => (admissions -= 1) };
    };
    for (const index of times(100)) ann.set(`room ${index}`, '0', counted);
    site.timers.advance(1_000);
    expect(() => ann.set('more', '0', counted)).toThrow(refusal('PRESENCE_FULL', 'may be in 100 rooms'));
    expect(admissions).toBe(100);

    ann[Symbol.dispose]();
    ann.set('after the end', '0', counted);
    expect(admissions).toBe(0);
  });

  it('refuse the 501st member of a room, counting those of other replicas, until one leaves', () => {
    const site = new TestSite();
    const [a, b] = [site.add(), site.add()];
    const [first] = times(500).map((index) => (index < 250 ? a : b).join('room', `user ${index}`));
    a.read('room');
    site.timers.advance(500);
    expect(() => a.join('room', 'ann')).toThrow(refusal('PRESENCE_FULL', 'the room has 500 members'));
    first?.set('room', '1', admitted);
    first?.leave('room');
    a.join('room', 'ann');
    expect(a.read('room').shown).toHaveLength(500);
  });

  it('give one user a quarter of a room, and a quarter of the 20,000 members of a replica', () => {
    const replica = new TestSite().add();
    for (const _ of times(125)) replica.join('room', 'user 0');
    expect(() => replica.join('room', 'user 0')).toThrow(refusal('PRESENCE_FULL', 'in this room 125 times'));
    for (const index of times(4_875)) replica.join(`own ${index}`, 'user 0');
    expect(() => replica.join('more', 'user 0')).toThrow(refusal('PRESENCE_FULL', 'you are a member 5000 times'));
    for (const index of times(15_000)) replica.join(`other ${index}`, undefined);
    expect(() => replica.join('more', 'ann')).toThrow(refusal('PRESENCE_FULL', 'this server has 20000 members'));
  });
});
