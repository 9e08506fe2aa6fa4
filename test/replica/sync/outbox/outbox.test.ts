import { describe, expect, it } from 'vitest';
import { logLimits } from '../../../../common/limits/log.ts';
import { baseFormat, firstFormat, readableFormats } from '../../../../replica/log/formats.ts';
import { Inside, TestJournal, TestSite, write } from '../inside.ts';

const me = 'a.aaaaaaaa';
const other = 'b.bbbbbbbb';

const open = (journal?: TestJournal) => {
  const site = new TestSite();
  return { site, inside: new Inside(site, { journal }).open() };
};

/** Opens a replica that is cut off from a site that refuses all requests. */
async function cutOff(journal?: TestJournal) {
  const opened = open(journal);
  opened.site.conditions = 'refused';
  opened.inside.link.dispatch({ kind: 'connectionLost' });
  await opened.inside.outbox.idle();
  return opened;
}

describe('an outbox that is attached', () => {
  it('shows and answers a write once it comes back in the log', async () => {
    const { site, inside } = open();
    const answered = inside.push(write(me, 1));
    expect([inside.n(), inside.staged(), site.contents]).toEqual([undefined, 1, []]);
    expect(await answered).toBe('shown');
    expect([inside.n(), site.contents, inside.unsent.isEmpty]).toEqual([1, [`${me} 1`], true]);
  });

  it('sends the writes of one turn in one append, and those that arrive meanwhile in the next', async () => {
    const { site, inside } = open();
    const first = [inside.push(write(me, 1)), inside.push(write(me, 2))];
    await Promise.resolve();
    const second = inside.push(write(me, 3));
    expect(await Promise.all([...first, second])).toEqual(['shown', 'shown', 'shown']);
    expect([inside.outbox.appends, site.contents]).toEqual([2, [1, 2, 3].map((number) => `${me} ${number}`)]);
    expect(inside.errors).toEqual([]);
  });

  it('reads the entries before its own if the answer to an append leaves a gap', async () => {
    const { site, inside } = open();
    site.append(write(other, 1, { id: 'bmw' }));
    expect(await inside.push(write(me, 1))).toBe('shown');
    expect([inside.n('bmw'), inside.n()]).toEqual([1, 1]);
    expect(inside.statuses).not.toContain('cutOff');
  });

  it('P41: retries a transaction that saw something which the log lacks, until the log has it', async () => {
    const { site, inside } = open(new TestJournal());
    const answered = inside.push(write(me, 1, { seen: { [other]: 1 } }));
    await inside.outbox.idle();
    expect([inside.link.kind, site.contents]).toEqual(['cutOff', []]);
    // The replica is cut off, so the write went to the journal and was answered.
    expect(await answered).toBe('shown');
    site.append(write(other, 1, { id: 'bmw' }));
    site.timers.advance(100);
    await expect.poll(() => inside.link.kind).toBe('attached');
    expect(site.contents).toEqual([`${other} 1`, `${me} 1`]);
  });

  it('P41: appends a transaction without what it saw after it has waited for too long', async () => {
    const { site, inside } = open(new TestJournal());
    const answered = inside.push(write(me, 1, { seen: { [other]: 1 } }));
    await answered;
    for (let passed = 0; passed < 5_000; passed += 400) {
      site.timers.advance(400);
      await expect.poll(() => inside.link.kind).toBe('cutOff');
      await inside.outbox.idle();
    }
    site.timers.advance(400);
    await expect.poll(() => site.contents).toEqual([`${me} 1`]);
    await expect.poll(() => inside.link.kind).toBe('attached');
  });

  it('is cut off by a refused append, and sends it again once the log accepts it', async () => {
    const { site, inside } = open(new TestJournal());
    site.conditions = 'refused';
    expect(await inside.push(write(me, 1))).toBe('shown');
    expect([inside.link.kind, inside.unsent.journaledCount, inside.outbox.problem]).toEqual(['cutOff', 1, 'refused']);
    site.conditions = 'good';
    site.timers.advance(100);
    await expect.poll(() => inside.link.kind).toBe('attached');
    expect([site.contents, inside.unsent.isEmpty, inside.outbox.problem]).toEqual([[`${me} 1`], true, undefined]);
  });

  it('sends a write again at once if the site has a new format', async () => {
    const site = new TestSite();
    const inside = new Inside(site, { reads: [firstFormat, baseFormat + 1] }).open();
    expect(await inside.push(write(me, 1))).toBe('shown');
    site.redis.format = baseFormat + 1;
    expect(await inside.push(write(me, 2))).toBe('shown');
    expect([inside.statuses, site.contents]).toEqual([['attached'], [`${me} 1`, `${me} 2`]]);
  });

  it('raises a site that has lost its format before it sends a write', async () => {
    const { site, inside } = open();
    expect(await inside.push(write(me, 1))).toBe('shown');
    site.redis.format = firstFormat;
    expect(await inside.push(write(me, 2))).toBe('shown');
    expect([inside.statuses, site.contents, site.redis.format]).toEqual([
      ['attached'],
      [`${me} 1`, `${me} 2`],
      baseFormat,
    ]);
  });

  it('sends no write in a format that its version does not read', async () => {
    const site = new TestSite();
    const inside = new Inside(site, { journal: new TestJournal() }).open();
    site.redis.format = readableFormats[1] + 1;
    expect(await inside.push(write(me, 1))).toBe('shown');
    expect([site.contents, inside.unsent.journaledCount]).toEqual([[], 1]);
    site.timers.advance(100);
    await expect.poll(() => inside.link.kind).toBe('blocked');
    expect(inside.found).toEqual([expect.stringContaining(`the site is of format ${readableFormats[1] + 1}`)]);
  });

  it('reports an unknown outcome for a write whose answer was lost if there is no journal', async () => {
    const { site, inside } = open();
    site.conditions = 'lost';
    expect(await inside.push(write(me, 1))).toBe('OUTCOME_UNKNOWN');
    expect([inside.unsent.refusedCount, site.contents]).toEqual([0, [`${me} 1`]]);
    site.conditions = 'good';
    site.timers.advance(100);
    await expect.poll(() => inside.n()).toBe(1);
    expect(inside.unsent.isEmpty).toBe(true);
  });

  it('does not append a write twice if only its answer was lost', async () => {
    const { site, inside } = open(new TestJournal());
    site.conditions = 'lost';
    expect(await inside.push(write(me, 1))).toBe('shown');
    site.conditions = 'good';
    site.timers.advance(100);
    await expect.poll(() => inside.link.kind).toBe('attached');
    expect([site.contents, inside.n(), inside.unsent.isEmpty]).toEqual([[`${me} 1`], 1, true]);
  });
});

describe('an outbox that is cut off', () => {
  it('journals, shows and answers a write once the checkpoint has what the write saw', async () => {
    const journal = new TestJournal();
    const { inside } = await cutOff(journal);
    expect(await inside.push(write(me, 1))).toBe('shown');
    expect([inside.n(), inside.flushes, journal.held.map(({ number }) => number)]).toEqual([1, 1, [1]]);
  });

  it('refuses and undoes a write if there is no journal', async () => {
    const { inside } = await cutOff();
    expect(() => inside.outbox.checkOpen()).toThrow(/cannot be reached|refused/);
    expect(await inside.push(write(me, 1))).toBe('STORE_UNAVAILABLE');
    expect([inside.staged(), inside.unsent.isEmpty, inside.unsent.refusedCount]).toEqual([undefined, true, 1]);
  });

  it('refuses a write that the journal does not accept, with the reason', async () => {
    const journal = new TestJournal();
    const { inside } = await cutOff(journal);
    journal.isFull = true;
    expect(await inside.push(write(me, 1))).toBe('STORE_UNAVAILABLE');
    expect(inside.outbox.problem).toMatch(/journal in DATA_DIR takes no more: no space left/);
    journal.isFull = false;
    expect(await inside.push(write(me, 2, { numberBefore: 0 }))).toBe('shown');
    expect(inside.outbox.lastNumber).toBe(2);
  });

  it('P10: tries an append only once the log can be read again', async () => {
    const { site, inside } = await cutOff(new TestJournal());
    site.conditions = 'unreadable';
    await inside.push(write(me, 1));
    for (const milliseconds of [100, 200, 400]) {
      site.timers.advance(milliseconds);
      await expect.poll(() => site.timers.pending).toBe(1);
      expect([inside.outbox.appends, site.contents]).toEqual([0, []]);
    }
    site.conditions = 'good';
    site.timers.advance(400);
    await expect.poll(() => inside.link.kind).toBe('attached');
    expect([inside.outbox.appends, site.contents]).toEqual([1, [`${me} 1`]]);
  });

  it('P10: stays cut off while the log can be read, but the connection for appends is not back', async () => {
    const { site, inside } = await cutOff();
    site.conditions = 'good';
    Object.assign(site.log, { problem: 'no connection for appends' });
    const readBefore = site.requests;
    for (const milliseconds of [100, 200]) {
      site.timers.advance(milliseconds);
      await expect.poll(() => site.timers.pending).toBe(1);
      expect([inside.link.kind, inside.statuses.includes('trying')]).toEqual(['cutOff', false]);
    }
    expect(site.requests).toBeGreaterThan(readBefore);
    Object.assign(site.log, { problem: undefined });
    inside.outbox.reconnect();
    await expect.poll(() => inside.link.kind).toBe('attached');
    expect(await inside.push(write(me, 1))).toBe('shown');
  });

  it('doubles the wait after each attempt, up to a limit, and starts over after it was attached', async () => {
    const { site, inside } = await cutOff(new TestJournal());
    const triedAfter = async (milliseconds: number) => {
      expect(site.timers.pending).toBe(1);
      site.timers.advance(milliseconds - 1);
      expect(site.timers.pending).toBe(1);
      site.timers.advance(1);
      expect(site.timers.pending).toBe(0);
      await expect.poll(() => site.timers.pending).toBe(1);
    };
    for (const milliseconds of [100, 200, 400, 400]) await triedAfter(milliseconds);
    site.conditions = 'good';
    inside.outbox.reconnect();
    await expect.poll(() => inside.link.kind).toBe('attached');
    expect(site.timers.pending).toBe(0);
    await inside.push(write(me, 1));
    site.conditions = 'refused';
    inside.link.dispatch({ kind: 'connectionLost' });
    await triedAfter(100);
  });

  it('stays attached if it is told to reconnect', () => {
    const { inside } = open();
    inside.outbox.reconnect();
    expect([inside.link.kind, inside.site.timers.pending]).toEqual(['attached', 0]);
  });
});

describe('an outbox of an embedded log', () => {
  it('refuses writes while the disk fails, reports the problem, and tries again with each write', async () => {
    const { site, inside } = open();
    Object.assign(site.log, { storage: 'EMBEDDED' });
    site.conditions = 'refused';
    expect(await inside.push(write(me, 1))).toBe('STORE_UNAVAILABLE');
    await inside.outbox.idle();
    expect([inside.link.kind, inside.outbox.problem, inside.staged()]).toEqual(['attached', 'refused', undefined]);
    site.conditions = 'good';
    expect(await inside.push(write(me, 2, { numberBefore: 0 }))).toBe('shown');
    expect([inside.outbox.problem, inside.n()]).toEqual([undefined, 2]);
  });
});

describe('an outbox that closes', () => {
  it('answers the writes that it can, and then accepts no more', async () => {
    const { inside } = open();
    const answered = inside.push(write(me, 1));
    await inside.outbox.close();
    expect(await answered).toBe('shown');
    expect(() => inside.outbox.checkOpen()).toThrow(/stopping/);
    expect(inside.link.kind).toBe('closed');
  });

  it('leaves no timer, whatever the state of its link', async () => {
    const { site, inside } = await cutOff(new TestJournal());
    await inside.outbox.close();
    expect(site.timers.pending).toBe(0);
  });
});

describe('an outbox that settles', () => {
  it('waits until everything in staging is durable', async () => {
    const { inside } = open();
    expect(await inside.outbox.settled()).toBeUndefined();
    const answered = inside.push(write(me, 1));
    expect(await inside.outbox.settled()).toBe(inside.state.token);
    expect(await answered).toBe('shown');
  });

  it('sends appends within their limit', async () => {
    const { site, inside } = open();
    const large = 'x'.repeat(Math.ceil(logLimits.appendBytes / 3));
    const answers = [1, 2, 3, 4].map((number) => inside.push({ ...write(me, number), bytes: Buffer.from(large) }));
    expect(await Promise.all(answers)).toEqual(answers.map(() => 'shown'));
    expect([inside.outbox.appends, site.contents.length]).toEqual([2, 4]);
  });
});
