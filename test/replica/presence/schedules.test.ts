/** Random schedules of the exchange: lost, late and repeated messages, cuts, crashes and shutdowns. */
import { expect, it } from 'vitest';
import { logLimits } from '../../../common/limits/log.ts';
import { presenceLimits } from '../../../common/limits/presence.ts';
import type { Visitor } from '../../../replica/presence/visitor.ts';
import { scaled, seed } from '../../seed.ts';
import { admitted, linesOf, type Reader, type TestReplica, TestSite } from './site.ts';

const rooms = ['a', 'b', 'c'];
const longestDelay = 15_000;

interface Visit {
  readonly at: TestReplica;
  readonly visitor: Visitor;
  readonly subject: string;
  readonly values: Map<string, string>;
}

interface Reading {
  readonly at: TestReplica;
  readonly room: string;
  readonly reader: Reader;
}

class Schedule {
  readonly site: TestSite;
  running: TestReplica[];
  visits: Visit[] = [];
  readings: Reading[] = [];
  #count = 0;

  constructor(number: number) {
    this.site = new TestSite(number);
    this.running = Array.from({ length: 2 + this.site.random.below(3) }, () => this.site.add());
  }

  step(hasFaults: boolean): void {
    const { random, timers } = this.site;
    const at = random.pick(this.running);
    const room = random.pick(rooms);
    const choice = random.below(hasFaults ? 100 : 90);
    if (choice < 10 || this.visits.length === 0) this.#connect(at);
    else if (choice < 65) this.#set(random.pick(this.visits), room, choice < 55);
    else if (choice < 70) this.#disconnect(random.pick(this.visits));
    else if (choice < 82 || this.readings.length === 0) this.readings.push({ at, room, reader: at.read(room) });
    else if (choice < 90) this.#stop(random.pick(this.readings));
    else if (choice < 97) at.isCutOff = !at.isCutOff;
    else this.#replace(at, choice === 99);
    timers.advance(random.pick(hasFaults && random.chance(0.03) ? [12_000] : [0, 0, 10, 60, 400]));
  }

  expected(room: string, isCounted: (visit: Visit) => boolean = () => true): readonly string[] {
    const present = this.visits.filter((visit) => visit.values.has(room) && isCounted(visit));
    return linesOf(present.map(({ subject, values }) => ({ subject, json: String(values.get(room)) })));
  }

  #connect(at: TestReplica): void {
    const subject = `user ${this.#count++}`;
    this.visits.push({ at, subject, visitor: at.presence.visitor(subject, subject), values: new Map() });
  }

  #set({ visitor, values }: Visit, room: string, isPresent: boolean): void {
    const json = String(this.#count++);
    if (isPresent) {
      values.set(room, json);
      visitor.set(room, json, admitted);
    } else {
      values.delete(room);
      visitor.leave(room);
    }
  }

  #disconnect(visit: Visit): void {
    visit.visitor[Symbol.dispose]();
    this.visits = this.visits.filter((other) => other !== visit);
  }

  #stop(reading: Reading): void {
    reading.at.presence.rooms.stopReading(reading.room, reading.reader);
    this.readings = this.readings.filter((other) => other !== reading);
  }

  #replace(replica: TestReplica, isGraceful: boolean): void {
    if (!isGraceful) replica.isCutOff = true;
    void replica.presence.close();
    this.running = [...this.running.filter((other) => other !== replica), this.site.add()];
    this.visits = this.visits.filter(({ at }) => at !== replica);
    this.readings = this.readings.filter(({ at }) => at !== replica);
  }
}

function expectAllAgree(schedule: Schedule, when: string): void {
  const { readings } = schedule;
  const expected = readings.map(({ room }) => schedule.expected(room));
  const lastEvents = readings.map(({ reader }) => linesOf(reader.events.at(-1)?.members ?? []));
  expect([readings.map(({ reader }) => reader.shown), lastEvents], when).toEqual([expected, expected]);
}

it('once faults end, every reader has exactly the members of all running replicas', () => {
  let gaps = 0;
  for (let number = 0; number < scaled(150); number += 1) {
    const schedule = new Schedule(seed * 1_000_000 + number);
    const { site } = schedule;
    const { random, timers } = site;
    const loss = random.pick([0, 0.05, 0.4]);
    const delay = () => random.below(random.pick([2, 2, 2, 2, 300, longestDelay]));
    site.delays = () => Array.from({ length: random.chance(loss) ? 0 : random.pick([1, 1, 1, 2]) }, delay);
    for (let step = 0; step < 120; step += 1) schedule.step(true);

    timers.advance(presenceLimits.presencePauseMilliseconds[0]);
    for (const { at, room, reader } of schedule.readings) {
      const own = schedule.expected(room, (visit) => visit.at === at);
      expect(reader.shown, `schedule ${number}, own members`).toEqual(expect.arrayContaining([...own]));
    }

    site.delays = () => [1];
    for (const replica of schedule.running) replica.isCutOff = false;
    timers.advance(longestDelay + (logLimits.silentHeartbeats + 2) * logLimits.heartbeatMilliseconds);
    expectAllAgree(schedule, `schedule ${number}, after the faults`);

    const gapsNow = () => schedule.running.reduce((sum, { presence }) => sum + presence.figures.gaps, 0);
    const before = gapsNow();
    for (let step = 0; step < 30; step += 1) schedule.step(false);
    timers.advance(300);
    expectAllAgree(schedule, `schedule ${number}, without faults`);
    expect(gapsNow()).toBe(before);
    gaps += before;

    for (const { visitor } of schedule.visits) visitor[Symbol.dispose]();
    for (const { at, room, reader } of schedule.readings) at.presence.rooms.stopReading(room, reader);
    for (const { presence } of schedule.running) {
      expect(presence.figures).toMatchObject({ rooms: 0, ownMembers: 0, remoteMembers: 0 });
      void presence.close();
    }
    timers.advance(10);
    expect(timers.pending).toBe(0);
  }
  expect(gaps).toBeGreaterThan(0);
});
