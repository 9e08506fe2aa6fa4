/** The contract suite for healing, the last part of replica/log/snapshots.ts (P47). */
import { describe, expect, it } from 'vitest';
import type { Head } from '../crdt/version.ts';
import { makeEntry, markAtStart } from '../log/entry.ts';
import type { LogEntry } from '../log/log.ts';
import type { LogBeginning } from '../log/snapshots.ts';
import type { SnapshotsUnderTest } from './snapshots.ts';
import { batch, shared, transactions } from './transactions.ts';

const long = 60_000;
/** Long enough for some round trips on a busy machine. */
const short = 250;
const generation = { name: 'a'.repeat(32), chunks: 1 };
const start: Head = { log: 'next', position: 0, mark: markAtStart('next') };

/** Positions 1 to 3 of a log that does not exist yet, in two entries. */
function nextEntries(): readonly [LogEntry, LogEntry] {
  const [one, two, three] = transactions('b.x', 1, 3);
  if (!one || !two || !three) throw new Error('three transactions');
  const first = makeEntry('next', 0, start.mark, shared, [one, two]);
  return [first, makeEntry('next', first.last, first.mark, shared, [three])];
}

const headOf = ({ log, last, mark }: LogEntry): Head => ({ log, position: last, mark });

const beginningAt = (head: Head, over: Head | undefined): LogBeginning => ({
  manifest: {
    generation: { ...generation, begin: start, bytes: 9, origins: new Map([['a.x', 7]]) },
    before: undefined,
    closedLogs: [{ log: 'log', position: 5, marks: [{ position: 5, mark: markAtStart('five') }] }],
  },
  head,
  origins: new Map([
    ['a.x', 7],
    ['b.x', head.position],
  ]),
  over,
});

/** Creates a log with one transaction and a snapshot, and takes the lease to heal with `token`. */
async function siteToHeal({ log, snapshots }: SnapshotsUnderTest, token: string) {
  const begin = await log.create('log');
  const [entry] = await log.append(batch(...transactions('a.x', 1, 1)), begin, 'secret');
  if (!entry) throw new Error('nothing was appended');
  const head = headOf(entry);
  await snapshots.takeLease('snapshot', 'writer', long);
  await snapshots.list({ name: 'b'.repeat(32), chunks: 1 }, 'writer');
  const written = { name: 'b'.repeat(32), chunks: 1, begin: head, bytes: 1, origins: new Map([['a.x', 1]]) };
  await snapshots.name({ generation: written, before: undefined, closedLogs: [] }, head, 'writer');
  await snapshots.takeLease('heal', token, long);
  return head;
}

/** @param open opens an adapter on a new, empty site */
export function describeHealing(name: string, open: () => Promise<SnapshotsUnderTest>): void {
  describe(name, () => {
    it('P47: closes a log and begins another, in one step', async () => {
      await using site = await open();
      const { log, snapshots, another } = site;
      const head = await siteToHeal(site, 'token');
      const [first, last] = nextEntries();
      await snapshots.prepareLog([first, last], long);
      const beginning = beginningAt(headOf(last), head);

      expect(await snapshots.beginLog(beginning, 'token')).toBe(true);

      expect(await log.head()).toEqual(headOf(last));
      expect(await another.manifest()).toEqual(beginning.manifest);
      expect(await log.read('next', 0, 10)).toEqual([first, last]);
      expect(await log.origins()).toEqual(beginning.origins);
      const [appended] = await log.append(batch(...transactions('b.x', 2, 5)), headOf(last), 'secret');
      expect([appended?.first, appended?.last]).toEqual([4, 5]);
    });

    it('P47: begins a log where there is none, and one without entries', async () => {
      await using site = await open();
      const { log, snapshots } = site;
      await snapshots.takeLease('heal', 'token', long);

      expect(await snapshots.beginLog(beginningAt(start, undefined), 'token')).toBe(true);

      expect(await log.head()).toEqual(start);
      expect(await log.read('next', 0, 10)).toEqual([]);
      expect((await log.create('other')).log).toBe('next');
    });

    it.each<[string, (head: Head) => Head | undefined]>([
      ['has gone on', ({ log, mark }) => ({ log, position: 0, mark })],
      ['has another chain hash', ({ log, position }) => ({ log, position, mark: markAtStart('another') })],
      ['is another one', ({ position, mark }) => ({ log: 'other', position, mark })],
      ['exists, although none was expected', () => undefined],
    ])('P47: does nothing if the present log %s', async (_, over) => {
      await using site = await open();
      const { log, snapshots } = site;
      const head = await siteToHeal(site, 'token');
      const [first, last] = nextEntries();
      const manifest = await snapshots.manifest();
      await snapshots.prepareLog([first, last], long);

      expect(await snapshots.beginLog(beginningAt(headOf(last), over(head)), 'token')).toBe(false);

      expect(await log.head()).toEqual(head);
      expect(await snapshots.manifest()).toEqual(manifest);
      expect(await log.read('log', 0, 10)).toHaveLength(1);
    });

    it('P47: does nothing if the log to close does not exist', async () => {
      await using site = await open();
      await site.snapshots.takeLease('heal', 'token', long);

      expect(await site.snapshots.beginLog(beginningAt(start, { ...start, log: 'log' }), 'token')).toBe(false);
      expect(await site.log.head()).toBeUndefined();
    });

    it('P47: does nothing for a replica without the lease, or whose lease has expired', async () => {
      await using site = await open();
      const { log, snapshots } = site;
      const head = await siteToHeal(site, 'token');

      expect(await snapshots.beginLog(beginningAt(start, head), 'other')).toBe(false);
      await snapshots.releaseLease('heal', 'token');
      expect(await snapshots.beginLog(beginningAt(start, head), 'token')).toBe(false);
      await snapshots.takeLease('heal', 'token', short);
      await site.pass(2 * short);
      expect(await snapshots.beginLog(beginningAt(start, head), 'token')).toBe(false);
      expect(await log.head()).toEqual(head);
    });

    it('does nothing if the entries were not prepared, or have expired', async () => {
      await using site = await open();
      const { snapshots } = site;
      const head = await siteToHeal(site, 'token');
      const [first, last] = nextEntries();
      const beginning = beginningAt(headOf(last), head);

      expect(await snapshots.beginLog(beginning, 'token')).toBe(false);
      await snapshots.prepareLog([first], short);
      expect(await snapshots.beginLog(beginning, 'token')).toBe(false);
      await snapshots.prepareLog([last], short);
      await site.pass(2 * short);
      expect(await snapshots.beginLog(beginning, 'token')).toBe(false);
      expect(await site.log.head()).toEqual(head);
    });

    it('replaces a prepared entry at its position, and adds more after it', async () => {
      await using site = await open();
      const { log, snapshots } = site;
      const head = await siteToHeal(site, 'token');
      const [first, last] = nextEntries();
      await snapshots.prepareLog([first], long);
      await snapshots.prepareLog([first, last], long);

      expect(await snapshots.beginLog(beginningAt(headOf(last), head), 'token')).toBe(true);

      expect(await log.read('next', 0, 10)).toEqual([first, last]);
    });

    it('P47: drops the secrets, so that nobody can claim an origin from before', async () => {
      await using site = await open();
      const { log, snapshots } = site;
      const head = await siteToHeal(site, 'token');
      await snapshots.beginLog(beginningAt(start, head), 'token');

      const claim = { origin: 'a.x', number: 7, nextSecret: 'next' };
      expect(await log.claimOrigin({ ...claim, secret: 'secret' })).toBe(false);
      expect(await log.claimOrigin({ ...claim, secret: '' })).toBe(false);
    });
  });
}
