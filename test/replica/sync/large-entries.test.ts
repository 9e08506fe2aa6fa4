/** Entries that are too large for one turn, or too many. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { documentValue } from '../../../replica/crdt/document.ts';
import type { LogEntry } from '../../../replica/log/log.ts';
import { readTail } from '../../../replica/sync/snapshots/load.ts';
import { scaled } from '../../seed.ts';
import { prefixAt } from '../prefixes.ts';
import { Inside, TestSite, write } from './inside.ts';

const me = 'a.aaaaaaaa';
const other = 'b.bbbbbbbb';
const ids = ['audi', 'bmw', 'vw'] as const;

function follows() {
  const site = new TestSite(1);
  return { site, inside: new Inside(site, { appliedDocuments: 0 }).open() };
}

/** One entry that writes a number to each document. */
function appendAll(site: TestSite, first = 1): LogEntry {
  const [entry] = site.append(...ids.map((id, at) => write(other, first + at, { id })));
  if (entry === undefined) throw new Error('the log takes it');
  return entry;
}

const numbers = (inside: Inside) => ids.map((id) => inside.n(id));

/** Lets one turn pass. */
async function pass(site: TestSite): Promise<void> {
  site.timers.advance(0);
  await nextTurn();
}

/** Lets turns pass until something has settled. */
async function settled<Result>(site: TestSite, result: Promise<Result>): Promise<Result> {
  let isSettled = false;
  const settle = () => {
    isSettled = true;
  };
  result.then(settle, settle);
  while (!isSettled) await pass(site);
  return result;
}

describe('an entry that is too large for one turn', () => {
  it('is shown as a whole, in a later turn', async () => {
    const { site, inside } = follows();
    const seen = new Set<string>();
    inside.state.watch({ changed: () => seen.add(JSON.stringify(numbers(inside))) });
    inside.follower.offer(appendAll(site));
    expect(numbers(inside)).toEqual([undefined, undefined, undefined]);
    await settled(site, inside.follower.catchUp());
    expect([numbers(inside), inside.state.head, inside.applier.applied]).toEqual([[1, 2, 3], site.head, 3]);
    // Each of its transactions is shown as it is, all in one turn.
    expect([...seen]).toEqual(['[1,null,null]', '[1,2,null]', '[1,2,3]']);
  });

  it('leaves a write that comes meanwhile where it belongs: after it', async () => {
    const { site, inside } = follows();
    inside.follower.offer(appendAll(site));
    const pushed = inside.push(write(me, 1, { id: 'bmw' }));
    expect([inside.staged('bmw'), inside.n('bmw')]).toEqual([1, undefined]);
    expect(await settled(site, pushed)).toBe('shown');
    expect([site.contents.at(-1), inside.state.head, inside.unsent.isEmpty]).toEqual([`${me} 1`, site.head, true]);
    expect([inside.staged('bmw'), inside.n('audi')]).toEqual([inside.n('bmw'), 1]);
  });

  it('is encoded for the log in a later turn, if its commit has used up this one', async () => {
    const { site, inside } = follows();
    void site.turns.later();
    const pushed = inside.push(write(me, 1));
    await nextTurn();
    expect([site.contents, inside.staged()]).toEqual([[], 1]);
    expect(await settled(site, pushed)).toBe('shown');
    expect(site.contents).toEqual([`${me} 1`]);
  });

  it('is not applied once the replica closes', async () => {
    const { site, inside } = follows();
    inside.follower.offer(appendAll(site));
    inside.link.dispatch({ kind: 'closed' });
    for (let turns = 0; turns < 5; turns += 1) await pass(site);
    expect([numbers(inside), site.timers.pending]).toEqual([[undefined, undefined, undefined], 0]);
  });

  it('is not applied to the state of another history, and the log is read from there', async () => {
    const { site, inside } = follows();
    inside.follower.offer(appendAll(site));
    const { state } = inside;
    const loaded = prefixAt(site.head, { origins: new Map([[other, 3]]) });
    state.swap({ prefix: loaded, journaled: [], pending: [] }, []);
    appendAll(site, 4);
    await settled(site, inside.follower.catchUp());
    expect([numbers(inside), inside.applier.applied, inside.found]).toEqual([[4, 5, 6], 3, []]);
  });

  it('blocks the follower if it does not decode', async () => {
    const { site, inside } = follows();
    inside.follower.offer({ ...appendAll(site), body: Buffer.of(255, 255) });
    expect([inside.link.kind, inside.applier.applied]).toEqual(['blocked', 0]);
    await settled(site, inside.follower.catchUp());
    expect([inside.found.at(-1), numbers(inside)]).toEqual(['unblocked', [1, 2, 3]]);
  });

  it('changes what it changes in one turn, whatever is lost, repeated and reordered, and whoever writes meanwhile', async () => {
    const id = fc.constantFrom(...ids);
    const step = fc.oneof(
      fc.record({ kind: fc.constant('append' as const), written: fc.array(id, { minLength: 1, maxLength: 4 }) }),
      fc.record({ kind: fc.constant('offer' as const), at: fc.nat(9) }),
      fc.record({ kind: fc.constant('push' as const), id }),
      fc.constant({ kind: 'pass' as const }),
    );
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 40 }), async (steps) => {
        const { site, inside } = follows();
        const pushed: Promise<string>[] = [];
        let last = 0;
        for (const one of steps) {
          if (one.kind === 'pass') await pass(site);
          else if (one.kind === 'append') site.append(...one.written.map((id) => write(other, ++last, { id })));
          else if (one.kind === 'push') pushed.push(inside.push(write(me, pushed.length + 1, { id: one.id })));
          else for (const entry of site.published.slice(one.at, one.at + 1)) inside.follower.offer(entry);
          const { head } = inside.state;
          expect(inside.applier.applied).toBe(head.position);
        }
        expect(new Set(await settled(site, Promise.all(pushed)))).toEqual(new Set(pushed.map(() => 'shown')));
        await settled(site, inside.follower.catchUp());
        const expected = new Inside(site).open();
        await settled(site, expected.follower.catchUp());
        expect([inside.state.head, inside.found]).toEqual([site.head, []]);
        expect(contentsOf(inside)).toEqual(contentsOf(expected));
      }),
      { numRuns: scaled(100) },
    );
  });
});

describe('P6: an append that takes several turns to encode', () => {
  /** The replica has begun to encode two writes at position 1. */
  async function encoding() {
    const site = new TestSite(1);
    const inside = new Inside(site, { appliedDocuments: 1 }).open();
    for (const entry of site.append(write(other, 1))) inside.follower.offer(entry);
    void site.turns.later();
    const pushed = Promise.all([1, 2].map((number) => inside.push(write(me, number))));
    await nextTurn();
    return { site, inside, answers: () => settled(site, pushed) };
  }

  it('is taken although the log was trimmed meanwhile past where it began', async () => {
    const { site, inside, answers } = await encoding();
    for (const entry of site.append(write(other, 2))) inside.follower.offer(entry);
    site.redis.setBack({ ...site.redis.contents, stream: [], trimmedUpTo: 2 });

    expect([await answers(), inside.link.kind, site.head.position]).toEqual([['shown', 'shown'], 'attached', 4]);
  });

  it('is refused by a log of another history, although the replica has loaded that meanwhile', async () => {
    const { site, inside, answers } = await encoding();
    const rolledBack = new TestSite();
    rolledBack.append(write('c.cccccccc', 1));
    site.redis.setBack(rolledBack.redis.contents);
    inside.state.swap({ prefix: prefixAt(site.head), journaled: [], pending: [] }, []);

    expect([await answers(), site.contents]).toEqual([['STORE_UNAVAILABLE', 'STORE_UNAVAILABLE'], ['c.cccccccc 1']]);
  });
});

/** What readers find in the documents, the index on `_id`, the number of documents, and staging. */
function contentsOf({ state }: Inside) {
  const { durable, staging } = state;
  const index = durable.index('cars', ['_id']);
  const valuesOf = (reader: typeof durable) =>
    ids.map((id) => {
      const document = reader.get('cars', id);
      return document && documentValue(document.state);
    });
  return {
    values: valuesOf(durable),
    staged: valuesOf(staging.reader),
    ids: [...(index?.ids(0, index.length) ?? [])],
    of: state.counts,
  };
}

describe('many entries that a replica has missed', () => {
  const appendMany = (site: TestSite, count: number) =>
    Array.from({ length: count }, (_, at) => site.append(write(other, at + 1))).flat();

  /** Lets turns pass until the last position is reached. @returns the most entries that were applied in one of them */
  async function mostInOneTurn(site: TestSite, position: () => number): Promise<number> {
    let most = 0;
    for (let before = 0; before < site.head.position; before = position()) {
      await pass(site);
      most = Math.max(most, position() - before);
    }
    return most;
  }

  it('are read from the log and applied in several turns', async () => {
    const site = new TestSite(5);
    const inside = new Inside(site).open();
    appendMany(site, 30);

    inside.follower.readInBackground();

    // The entry that waited, and five more.
    expect(await mostInOneTurn(site, () => inside.state.head.position)).toBe(6);
  });

  it('are applied in several turns if they have waited for an earlier one', async () => {
    const site = new TestSite(5);
    const inside = new Inside(site).open();
    const entries = appendMany(site, 30);

    for (const entry of entries.toReversed()) inside.follower.offer(entry);

    expect(inside.state.head.position).toBe(6);
    await settled(site, inside.follower.catchUp());
    expect([inside.state.head, inside.applier.applied]).toEqual([site.head, 30]);
  });

  it('are loaded in several turns', async () => {
    const site = new TestSite(300);
    const prefix = prefixAt(site.head);
    const [entries, documentsEach] = [12, 100];
    for (let entry = 0; entry < entries; entry += 1)
      site.append(...Array.from({ length: documentsEach }, (_, at) => write(other, entry * documentsEach + at + 1)));

    const loading = readTail(site, prefix);

    expect(await mostInOneTurn(site, () => prefix.head.position)).toBe(3 * documentsEach);
    await settled(site, loading);
  });
});
