import { describe, expect, it } from 'vitest';
import { atOnce, each, SharedSteps, Turns, unless } from '../../../replica/environment/turns.ts';
import { afterMicrotasks } from '../../../replica/store/machine.ts';

/** Turns of three steps. The trace has a letter for each step, and a space between turns. */
function setUp() {
  let trace = '';
  const next = (call: () => void) =>
    setImmediate(() => {
      trace += ' ';
      call();
    });
  const turns = new Turns({ elapsed: () => trace.length, next, afterMicrotasks, milliseconds: 3 });
  const steps = (letters: string) =>
    each(letters, (letter) => {
      trace += letter;
    });
  return { turns, steps, trace: () => trace.trim() };
}

describe('long work', () => {
  it('of requests and of the replica shares one budget in a turn', async () => {
    const { turns, steps, trace } = setUp();
    await Promise.all([turns.inBackground(steps('aa')), turns.inBackground(steps('bbbb'))]);
    expect(trace()).toBe('aab bbb');
  });

  it('of the replica gets every other turn, however many requests wait', async () => {
    const { turns, steps, trace } = setUp();
    const requests = ['aaa', 'bbb', 'ccc', 'ddd'].map((letters) => turns.runLater(steps(letters)));
    await Promise.all([...requests, turns.inBackground(steps('XXXXXXXXX'))]);
    expect(trace()).toBe('XXX aaa XXX bbb XXX ccc ddd');
  });

  it('of a request gets every other turn, however much the replica has to do', async () => {
    const { turns, steps, trace } = setUp();
    const own = ['WWW', 'XXX', 'YYY', 'ZZZ'].map((letters) => turns.inBackground(steps(letters)));
    await Promise.all([...own, turns.runLater(steps('aaaaaa'))]);
    expect(trace()).toBe('WWW aaa XXX aaa YYY ZZZ');
  });

  it('of requests fills its turn, however small its parts are', async () => {
    const { turns, steps, trace } = setUp();
    await Promise.all(['a', 'b', 'cccc', 'd', 'e'].map((letters) => turns.runLater(steps(letters))));
    expect(trace()).toBe('abcc decc');
  });

  it('of a request that waits again goes on in a later turn, even if time is left', async () => {
    const { turns, steps, trace } = setUp();
    const twice = async (letter: string) => {
      await turns.runLater(steps(letter));
      await turns.runLater(steps(letter));
    };
    await Promise.all([twice('a'), twice('b')]);
    expect(trace()).toBe('ab ab');
  });

  it('of the replica gets longer turns in haste, and that of requests does not', async () => {
    const { turns, steps, trace } = setUp();
    turns.haste = 2;
    await Promise.all([turns.runLater(steps('aaaaaa')), turns.inBackground(steps('XXXXXXXXXXXXXXX'))]);
    expect(trace()).toBe('XXX aaa XXXXXX aaa XXXXXX');
  });

  it('that is not a generator pauses only when the turn is over', async () => {
    const { turns, steps, trace } = setUp();
    for (const letter of 'abcde') {
      await turns.pause('background');
      steps(letter).next();
    }
    expect(trace()).toBe('abc de');
  });
});

describe('shared steps whose caller meets an objection', () => {
  const full = new Error('full');
  function share() {
    const ends: string[] = [];
    function* work() {
      try {
        yield* [undefined, undefined, undefined];
        return 'result';
      } finally {
        ends.push('released');
      }
    }
    return { shared: new SharedSteps(work()), ends };
  }

  it('end, if nobody else needs them', () => {
    const { shared, ends } = share();
    expect(() => atOnce(unless(() => full, shared.all()))).toThrow(full);
    expect(ends).toEqual(['released']);
  });

  it('go on for another caller', () => {
    const { shared, ends } = share();
    const other = unless(() => undefined, shared.all());
    other.next();
    expect(() => atOnce(unless(() => full, shared.all()))).toThrow(full);
    expect([[...ends], atOnce(other)]).toEqual([[], 'result']);
  });
});

describe('on a busy server', () => {
  it('waiting requests get their turns, however many events wait', async () => {
    const { turns, steps, trace } = setUp();
    const events = ['eee', 'fff', 'ggg', 'hhh'].map((letters) =>
      turns.later('events').then(() => atOnce(steps(letters))),
    );
    expect(turns.hasWaitingEvents).toBe(true);
    await Promise.all([...events, turns.runLater(steps('aaaaaa'))]);
    expect(turns.hasWaitingEvents).toBe(false);
    expect(trace()).toBe('eee aaa fff aaa ggg hhh');
  });

  it.each([
    ['half the time of other work', [20, 20, 20, 20], [3, 10, 10, 10]],
    ['no more than the limit', [90, 90, 90], [3, 12, 12]],
    ['no more after a single stall', [0, 90, 0, 0], [3, 3, 3, 3]],
    ['the usual time once the rush is over', [20, 20, 0, 0], [3, 10, 3, 3]],
  ])('waiting work gets %s', async (_, gaps, expected) => {
    let now = 0;
    const due: (() => void)[] = [];
    const turns = new Turns({
      elapsed: () => now,
      next: (call) => due.push(call),
      milliseconds: 3,
      mostMilliseconds: 12,
    });
    const lengths = [];
    while (!turns.isOver) now += 1;

    for (const gap of gaps) {
      const resumed = turns.later();
      now += gap;
      for (const call of due.splice(0)) call();
      await resumed;
      const begun = now;
      while (!turns.isOver) now += 1;
      lengths.push(now - begun);
    }

    expect(lengths).toEqual(expected);
  });
});
