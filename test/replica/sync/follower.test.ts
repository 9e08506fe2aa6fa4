import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { logLimits } from '../../../common/limits/log.ts';
import type { Head } from '../../../replica/crdt/version.ts';
import { makeEntry } from '../../../replica/log/entry.ts';
import type { LogEntry } from '../../../replica/log/log.ts';
import { scaled } from '../../seed.ts';
import { Inside, logId, TestSite, write } from './inside.ts';

const other = 'b.bbbbbbbb';

/** Opens a replica that has nothing yet of a log with the given number of entries, each of one transaction. */
function behind(count: number) {
  const site = new TestSite();
  const inside = new Inside(site).open();
  for (let number = 1; number <= count; number += 1) site.append(write(other, number));
  const entry = (position: number): LogEntry => {
    const found = site.published[position - 1];
    if (found === undefined) throw new Error(`nothing was published at ${position}`);
    return found;
  };
  return { site, inside, entry };
}

describe('a follower that receives entries', () => {
  it('applies the entry after its head in the same turn', () => {
    const { inside, entry } = behind(2);
    inside.follower.offer(entry(1));
    expect([inside.n(), inside.state.head.position]).toEqual([1, 1]);
    inside.follower.offer(entry(2));
    expect([inside.n(), inside.state.head]).toEqual([2, inside.site.head]);
  });

  it('keeps early entries, reads the missing ones, and counts the gap once', async () => {
    const { inside, entry } = behind(3);
    inside.follower.offer(entry(3));
    expect([inside.n(), inside.follower.early, inside.follower.gapsRepaired]).toEqual([undefined, 1, 1]);
    inside.follower.offer(entry(2));
    expect([inside.follower.early, inside.follower.gapsRepaired]).toEqual([2, 1]);
    inside.follower.offer(entry(1));
    expect([inside.n(), inside.follower.early]).toEqual([3, 0]);
    await inside.follower.catchUp();
    expect(inside.applier.applied).toBe(3);
  });

  it('keeps a limited number of early entries', () => {
    const { inside, entry } = behind(2);
    const late = { ...entry(2) };
    for (let at = 0; at <= logLimits.waitingEntries; at += 1)
      inside.follower.offer({ ...late, first: late.first + at, last: late.last + at });
    expect(inside.follower.early).toBe(logLimits.waitingEntries);
  });

  it('ignores entries that it has applied', async () => {
    const { site, inside, entry } = behind(2);
    await inside.follower.catchUp();
    site.conditions = 'refused';
    inside.follower.offer(entry(1));
    inside.follower.offer(entry(2));
    expect([inside.applier.applied, inside.found]).toEqual([2, []]);
  });

  it.each([
    ['of another log', (entry: LogEntry) => ({ ...entry, log: 'f'.repeat(32) })],
    ['after another history', (entry: LogEntry) => ({ ...entry, before: 'f'.repeat(40) })],
    [
      'with another chain hash at a known position',
      (entry: LogEntry) => ({ ...entry, first: 1, last: 1, mark: 'f'.repeat(40) }),
    ],
  ])('does not apply an entry %s, and reads the log', async (_, changed) => {
    const { site, inside, entry } = behind(1);
    inside.follower.offer(entry(1));
    site.append(write(other, 2));
    inside.follower.offer(changed(entry(2)));
    expect(inside.n()).toBe(1);
    await expect.poll(() => inside.n()).toBe(2);
    expect([inside.found, inside.applier.applied]).toEqual([[], 2]);
  });

  it('drops an early entry with another chain hash once the previous one is here', () => {
    const { site, inside, entry } = behind(2);
    site.conditions = 'refused';
    inside.follower.offer({ ...entry(2), before: 'f'.repeat(40) });
    inside.follower.offer(entry(1));
    expect([inside.n(), inside.found, inside.follower.early]).toEqual([1, [], 0]);
  });

  it.each(['rejoining', 'stopped', 'closed'] as const)('applies nothing while its link is %s', async (kind) => {
    const { inside, entry } = behind(1);
    inside.link.dispatch({ kind: 'logReplaced', problem: 'it was rolled back' });
    if (kind === 'stopped') inside.link.dispatch({ kind: 'noWayFound', problem: 'there is none' });
    if (kind === 'closed') inside.link.dispatch({ kind: 'closed' });
    inside.follower.offer(entry(1));
    expect([inside.n(), inside.follower.early]).toEqual([undefined, 0]);
    await expect(inside.follower.catchUp()).rejects.toMatchObject({ code: 'LOG_UNAVAILABLE' });
  });

  it('has always applied a prefix of the log, whatever is lost, repeated and reordered', async () => {
    const count = 12;
    await fc.assert(
      fc.property(fc.array(fc.integer({ min: 1, max: count }), { maxLength: 40 }), async (positions) => {
        const { site, inside, entry } = behind(count);
        // The log cannot be read, so gossip alone must suffice.
        site.conditions = 'refused';
        for (const position of positions) {
          inside.follower.offer(entry(position));
          const { head } = inside.state;
          if (head.position > 0) expect(head.mark).toBe(entry(head.position).mark);
          expect(inside.n()).toBe(head.position === 0 ? undefined : head.position);
          expect(inside.applier.applied).toBe(head.position);
        }
        const prefix = Array.from({ length: count }, (_, index) => index + 1).findIndex(
          (at) => !positions.includes(at),
        );
        expect(inside.state.head.position).toBe(prefix === -1 ? count : prefix);
        site.conditions = 'good';
        await inside.follower.catchUp().catch(() => inside.follower.catchUp());
        expect([inside.state.head, inside.applier.applied]).toEqual([site.head, count]);
      }),
      { numRuns: scaled(30) },
    );
  });
});

describe('a follower that reads', () => {
  it('reads to the end, with several reads if necessary', async () => {
    const { inside } = behind(3);
    await inside.follower.catchUp();
    expect(inside.state.head).toEqual(inside.site.head);
  });

  it('reads again for a caller that asked during the read', async () => {
    const { site, inside } = behind(1);
    await inside.follower.catchUp();
    let open = () => {};
    site.gate = new Promise((resolve) => {
      open = resolve;
    });
    const { requests } = site;
    const first = inside.follower.catchUp();
    await expect.poll(() => site.requests).toBe(requests + 1);
    site.append(write(other, 2));
    const second = inside.follower.catchUp();
    open();
    await Promise.all([first, second]);
    expect(inside.n()).toBe(2);
  });

  it.each<[string, (head: Head) => Head | undefined]>([
    ['is gone', () => undefined],
    ['is another one', (head) => ({ ...head, log: 'f'.repeat(32) })],
    ['was rolled back', (head) => ({ ...head, position: head.position - 1 })],
    ['has another chain hash there', (head) => ({ ...head, mark: 'f'.repeat(40) })],
  ])('reports that the log %s if a read finds nothing after its head', async (_, change) => {
    const { site, inside } = behind(2);
    await inside.follower.catchUp();
    const end = change(site.head);
    Object.assign(site.log, { read: async () => [], head: async () => end });
    await expect(inside.follower.catchUp()).rejects.toMatchObject({ code: 'LOG_UNAVAILABLE' });
    expect(inside.found).toEqual([expect.stringMatching(/^replaced: /)]);
  });

  it('reports that the log cannot be reached, and continues later', async () => {
    const { site, inside } = behind(1);
    site.conditions = 'refused';
    await expect(inside.follower.catchUp()).rejects.toMatchObject({ code: 'LOG_UNAVAILABLE' });
    site.conditions = 'good';
    await inside.follower.catchUp();
    expect([inside.n(), inside.found]).toEqual([1, []]);
  });

  it.each([
    ['is gone', (site: TestSite) => site.redis.setBack({ ...site.redis.contents, head: undefined, stream: [] })],
    [
      'is another one now',
      (site: TestSite) => {
        site.redis.setBack({ ...site.redis.contents, head: undefined, stream: [] });
        site.redis.create('f'.repeat(32), 0);
      },
    ],
    [
      'was rolled back',
      (site: TestSite) => {
        const { contents } = site.redis;
        const [first] = site.published;
        if (first === undefined) throw new Error('one was published');
        site.redis.setBack({
          ...contents,
          head: { log: logId, position: first.last, mark: first.mark },
          stream: contents.stream.slice(0, 1),
        });
      },
    ],
  ])('reports once that the log %s, and stops following it', async (_, change) => {
    const { site, inside } = behind(2);
    await inside.follower.catchUp();
    change(site);
    await expect(inside.follower.catchUp()).rejects.toMatchObject({ code: 'LOG_UNAVAILABLE' });
    expect(inside.found).toEqual([expect.stringMatching(/^replaced: /)]);
    expect([inside.link.kind, inside.n()]).toEqual(['rejoining', 2]);
  });

  it('reports that another history replaced this one', async () => {
    const { site, inside, entry } = behind(2);
    await inside.follower.catchUp();
    const { contents } = site.redis;
    const twin = makeEntry(logId, 1, entry(1).mark, Buffer.alloc(0), [
      { origin: 'c.cccccccc', number: 1, numberBefore: 0, frame: Buffer.of(0), seen: new Map(), isOverdue: false },
    ]);
    site.redis.setBack({ ...contents, head: { log: logId, position: twin.last, mark: twin.mark } });
    await expect(inside.follower.catchUp()).rejects.toMatchObject({ code: 'LOG_UNAVAILABLE' });
    expect(inside.found).toEqual([expect.stringMatching(/has another chain hash now/)]);
  });

  it('is blocked by an entry that does not decode, and continues once it does', async () => {
    const { site, inside } = behind(2);
    const whole = site.redis.contents;
    site.redis.damageEntry(2);
    await expect(inside.follower.catchUp()).rejects.toMatchObject({ code: 'LOG_UNAVAILABLE' });
    expect([inside.n(), inside.found]).toEqual([1, [expect.stringMatching(/^blocked: .* past position 1: /)]]);
    await expect(inside.follower.catchUp()).rejects.toMatchObject({ code: 'LOG_UNAVAILABLE' });
    expect(inside.found).toHaveLength(1);
    site.redis.setBack(whole);
    await inside.follower.catchUp();
    expect([inside.n(), inside.found.slice(1)]).toEqual([2, ['unblocked']]);
  });

  it('applies no early entry of another history in place of one that does not decode', async () => {
    const { site, inside, entry } = behind(2);
    site.redis.damageEntry(2);
    inside.follower.offer({ ...entry(2), before: 'f'.repeat(40) });
    await expect(inside.follower.catchUp()).rejects.toMatchObject({ code: 'LOG_UNAVAILABLE' });
    expect([inside.n(), inside.applier.applied, inside.link.kind]).toEqual([1, 1, 'blocked']);
  });

  it('is blocked by gossip that does not decode, and applies nothing of it', () => {
    const { inside, entry } = behind(1);
    inside.follower.offer({ ...entry(1), body: Buffer.of(255, 255) });
    expect([inside.n(), inside.applier.applied, inside.link.kind]).toEqual([undefined, 0, 'blocked']);
    inside.follower.offer(entry(1));
    expect([inside.n(), inside.found.at(-1)]).toEqual([1, 'unblocked']);
  });
});

describe('a hint about the head of the log', () => {
  it.each([
    [
      'further along makes the follower read the log',
      (head: { log: string; position: number; mark: string }) => ({ ...head, position: head.position + 1 }),
      true,
    ],
    [
      'in another log makes it read the log',
      (head: { log: string; position: number; mark: string }) => ({ ...head, log: 'f'.repeat(32) }),
      true,
    ],
    [
      'with another chain hash makes it read the log',
      (head: { log: string; position: number; mark: string }) => ({ ...head, mark: 'f'.repeat(40) }),
      true,
    ],
    ['at the same place does not', (head: { log: string; position: number; mark: string }) => head, false],
  ])('%s', async (_, change, isRead) => {
    const { site, inside } = behind(1);
    await inside.follower.catchUp();
    site.append(write(other, 2));
    inside.follower.hint(change(inside.state.head));
    // These later reads end after any read that was under way.
    await site.log.head();
    await site.log.head();
    await site.log.head();
    expect(inside.n()).toBe(isRead ? 2 : 1);
  });
});
