import { describe, expect, it } from 'vitest';
import { MalformedBytesError } from '../../../../common/errors.ts';
import { SeenHistories } from '../../../../replica/history/contexts.ts';
import { markAtStart } from '../../../../replica/log/entry.ts';
import { readableFormats } from '../../../../replica/log/formats.ts';
import type { CleanMark } from '../../../../replica/log/journal.ts';
import { Prefix } from '../../../../replica/state/prefix/prefix.ts';
import { PrefixDocuments } from '../../../../replica/state/prefix/prefix-documents.ts';
import {
  chooseOrigin,
  openPrefix,
  StartAborted,
  type StartOptions,
  unsentOf,
} from '../../../../replica/sync/start/start.ts';
import { TableWriter } from '../../../../replica/sync/table-writer.ts';
import { inMemory } from '../../prefixes.ts';
import { quiet } from '../../replicas.ts';
import { Inside, logId, nothingToFlush, TestJournal, TestSite, write } from '../inside.ts';

const me = 'a.aaaaaaaa';

class CleanJournal extends TestJournal {
  mark: CleanMark | undefined;
  override async takeCleanMark() {
    const { mark } = this;
    this.mark = undefined;
    return mark;
  }
}

function starting({ peersKnow = false } = {}) {
  const site = new TestSite();
  const said: string[] = [];
  const peers = { anyKnowsLog: peersKnow, notReading: () => [] };
  const closes = new AbortController();
  const journal = new CleanJournal();
  const options: StartOptions = {
    ...{ name: 'a', log: site.log, snapshots: site.snapshots, journal, ...inMemory },
    tableWriter: new TableWriter({
      ...{
        tables: inMemory.tables,
        timers: site.timers,
        turns: site.turns,
        logger: quiet,
        intervalMilliseconds: Number.POSITIVE_INFINITY,
      },
    }),
    ...{ siteMilliseconds: 5_000, timers: site.timers, turns: site.turns, logger: quiet, heartbeatMilliseconds: 1_000 },
    ...{
      retryMilliseconds: [100, 400],
      newLogKeepMilliseconds: 0,
      reads: readableFormats,
      peers,
      signal: closes.signal,
    },
    random: (bytes) => Buffer.alloc(bytes, 7),
    host: {
      waitsFor: (problem) => said.push(problem),
      missing: (generation) => said.push(`missing ${generation}`),
    },
  };
  return { site, said, peers, closes, journal, options };
}

const gone = (site: TestSite) =>
  site.redis.setBack({ ...site.redis.contents, head: undefined, stream: [], origins: new Map() });

/** Lets timers fire until a condition holds. @returns the number of steps */
async function passed(site: TestSite, isSo: () => boolean, milliseconds = 1_000): Promise<number> {
  let count = 0;
  await expect
    .poll(() => {
      if (!isSo() && site.timers.pending > 0) {
        site.timers.advance(milliseconds);
        count += 1;
      }
      return isSo();
    })
    .toBe(true);
  return count;
}

describe('a replica that starts', () => {
  it('reads the log up to its end', async () => {
    const { site, options } = starting();
    site.append(write('b.bbbbbbbb', 1), write('b.bbbbbbbb', 2));
    const { prefix, isReached, missing } = await openPrefix(options, []);
    expect([prefix.head, isReached, missing]).toEqual([site.head, true, undefined]);
  });

  it.each([
    ['three heartbeats if its journal is empty', 0, 3],
    ['ten heartbeats if its journal knows of a log', 1, 10],
  ])('creates a log after %s', async (_, journaled, heartbeats) => {
    const { site, said, options } = starting();
    gone(site);
    const opened = openPrefix(
      options,
      Array.from({ length: journaled }, () => write(me, 1)),
    );
    expect(await passed(site, () => site.redis.head() !== undefined)).toBe(heartbeats);
    expect((await opened).prefix.head).toEqual({
      log: '07'.repeat(16),
      position: 0,
      mark: markAtStart('07'.repeat(16)),
    });
    expect(said).toContain('Redis holds no log yet: listening a moment for running replicas of this site');
  });

  it('creates no log while it hears a replica that knows one', async () => {
    const { site, said, peers, options } = starting({ peersKnow: true });
    gone(site);
    const opened = openPrefix(options, []);
    for (let beat = 0; beat < 20; beat += 1) {
      await expect.poll(() => site.timers.pending).toBe(1);
      site.timers.advance(1_000);
    }
    expect(site.redis.head()).toBeUndefined();
    expect(said.at(-1)).toMatch(/a running replica knows one/);
    peers.anyKnowsLog = false;
    await passed(site, () => site.redis.head() !== undefined);
    expect((await opened).isReached).toBe(true);
  });

  it('waits for a site that cannot be reached, doubles the wait after each attempt, and says so', async () => {
    const { site, said, options } = starting();
    site.conditions = 'refused';
    const opened = openPrefix(options, []);
    for (const milliseconds of [100, 200, 400, 400]) {
      await expect.poll(() => site.timers.pending).toBe(1);
      site.timers.advance(milliseconds - 1);
      expect(site.timers.pending).toBe(1);
      site.timers.advance(1);
      expect(site.timers.pending).toBe(0);
    }
    expect(said[0]).toBe('waiting for Redis: refused');
    site.conditions = 'good';
    await passed(site, () => site.timers.pending === 0, 400);
    expect((await opened).prefix.head).toEqual(site.head);
  });

  it('stops waiting when it is closed', async () => {
    const { site, closes, options } = starting();
    site.conditions = 'refused';
    const opened = openPrefix(options, []);
    await expect.poll(() => site.timers.pending).toBe(1);
    closes.abort();
    site.timers.advance(100);
    await expect(opened).rejects.toThrow(StartAborted);
    expect(site.timers.pending).toBe(0);
  });
});

describe('transactions in the journal at the start', () => {
  const prefixOf = (origins: Readonly<Record<string, number>>, skipped: Prefix['skipped'] = []) =>
    new Prefix(
      { log: logId, position: 0, mark: markAtStart(logId) },
      [],
      new PrefixDocuments(inMemory.tables.begin(), inMemory),
      new Map(Object.entries(origins)),
      skipped,
    );

  it('are unsent if the log lacks them; the others leave the journal', async () => {
    const journal = new TestJournal();
    journal.held = [write(me, 1), write(me, 2), write(me, 3), write('b.bbbbbbbb', 1)];
    const unsent = await unsentOf(journal, prefixOf({ [me]: 2 }), new SeenHistories(), nothingToFlush);
    expect(unsent.map(({ origin, number }) => `${origin} ${number}`)).toEqual([`${me} 3`, 'b.bbbbbbbb 1']);
    expect(journal.held.map(({ number }) => number)).toEqual([3, 1]);
  });

  it('P41: are set aside if the log has skipped them', async () => {
    const journal = new TestJournal();
    journal.held = [write(me, 1), write(me, 2), write(me, 3)];
    const skipped = [{ origin: me, after: 1, upTo: 2 }];
    const unsent = await unsentOf(journal, prefixOf({ [me]: 2 }, skipped), new SeenHistories(), nothingToFlush);
    expect(unsent.map(({ number }) => number)).toEqual([3]);
    expect(journal.aside.map(({ number }) => number)).toEqual([2]);
    expect(journal.held.map(({ number }) => number)).toEqual([3]);
  });

  it('are refused if their bytes are those of another transaction', async () => {
    const journal = new TestJournal();
    journal.held = [{ ...write(me, 1), bytes: write(me, 2).bytes }];
    await expect(unsentOf(journal, prefixOf({}), new SeenHistories(), nothingToFlush)).rejects.toThrow(
      MalformedBytesError,
    );
  });
});

describe('the origin of a process', () => {
  const secret = '07'.repeat(16);
  const closedCleanly = async () => {
    const started = starting();
    const inside = new Inside(started.site, { origin: me }).open();
    await inside.push(write(me, 1));
    await new Inside(started.site, { origin: 'z.aaaaaaaa' }).open().push(write('z.aaaaaaaa', 1));
    started.journal.mark = { origin: me, number: 1, secret: 'secret' };
    return started;
  };

  it('is that of the previous process if that closed cleanly and the log agrees', async () => {
    const { site, options } = await closedCleanly();
    expect(await chooseOrigin(options, 'a.freshone', true)).toEqual({ origin: me, secret });
    // The claim replaced the secret, so nobody else can claim with the old one.
    expect(site.redis.claim({ origin: me, number: 1, secret: 'secret', nextSecret: 'other' })).toBe(false);
    expect(site.redis.claim({ origin: me, number: 1, secret, nextSecret: 'other' })).toBe(true);
  });

  it.each<[string, (mark: CleanMark) => CleanMark | undefined]>([
    ['there is no clean mark', () => undefined],
    ['the log has another number', (mark) => ({ ...mark, number: 2 })],
    ['the log has another secret', (mark) => ({ ...mark, secret: 'guessed' })],
    ['the replica has another name now', (mark) => ({ ...mark, origin: 'z.aaaaaaaa' })],
  ])('is a new one if %s', async (_, change) => {
    const { journal, options } = await closedCleanly();
    if (journal.mark === undefined) throw new Error('it closed cleanly');
    journal.mark = change(journal.mark);
    expect(await chooseOrigin(options, 'a.freshone', true)).toEqual({ origin: 'a.freshone', secret });
    expect(journal.mark).toBeUndefined();
  });

  it('is a new one if the site does not answer; the clean mark stays', async () => {
    const { journal, options } = await closedCleanly();
    expect(await chooseOrigin(options, 'a.freshone', false)).toEqual({ origin: 'a.freshone', secret });
    expect(journal.mark).toBeDefined();
  });
});
