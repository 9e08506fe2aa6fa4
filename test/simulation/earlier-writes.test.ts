/** What a write that was made earlier does to a document. */
import { describe, expect, it } from 'vitest';
import { documentLimits } from '../../common/limits/documents.ts';
import { millisecondsOf } from '../../replica/crdt/clock.ts';
import { conflictsOf, documentValue, updatedAt } from '../../replica/crdt/document.ts';
import { isRemnant } from '../../replica/crdt/unsettled.ts';
import { atOnce } from '../../replica/environment/turns.ts';
import {
  ann,
  asOfNow,
  bob,
  counting,
  earlierOf,
  merging,
  removing,
  setting,
  siteWith,
  unsetting,
  updating,
} from './earlier-site.ts';
import type { Request, SimulatedReplica } from './site.ts';

function stateAt({ replica }: SimulatedReplica) {
  using view = replica.read();
  const document = view.get('issues', 'i');
  if (document === undefined) throw new Error('the issue is gone');
  return document.state;
}

/** Ann edits without a network, then Bob edits, and then her writes arrive, each as a transaction. */
async function merged(issue: object, ofBob: readonly Request[], ofAnn: readonly Request[]) {
  const { a, write, goOffline, arrive, outcome } = await siteWith(issue);
  const offline = await goOffline();
  for (const request of ofBob) await write(a, request);
  for (const request of ofAnn) await arrive(a, offline, request);
  return await outcome();
}

describe('the value of a field', () => {
  it('W1: is the later edit, with the earlier one beside it, although one replica took both', async () => {
    const outcome = await merged({ title: 'new' }, [setting('title', 'Bob')], [setting('title', 'Ann')]);

    expect(outcome).toEqual([{ title: 'Bob' }, ['Ann']]);
  });

  it('is the offline edit if that is the later one', async () => {
    const { a, b, write, arrive, outcome } = await siteWith({ title: 'new' });
    const basedOn = a.replica.token;
    await a.waitFor(await write(b, setting('title', 'Bob')));

    await arrive(a, { basedOn, writtenAt: a.machine.clock.now() + 5 }, setting('title', 'Ann'));

    expect(await outcome()).toEqual([{ title: 'Ann' }, ['Bob']]);
  });

  it('W1: has no conflict with what the client had seen, even if its clock is far behind', async () => {
    const { a, arrive, outcome } = await siteWith({ title: 'new' });

    await arrive(a, { basedOn: a.replica.token, writtenAt: 0 }, setting('title', 'Ann'));

    expect(await outcome()).toEqual([{ title: 'Ann' }, []]);
    expect(stateAt(a).root.map?.get('title')?.registers[0]?.stamp).toMatchObject({ time: 1, isDefault: false });
  });

  it('gets no time that is later than now', async () => {
    const { a, arrive } = await siteWith({ title: 'new' });

    await arrive(a, { basedOn: a.replica.token, writtenAt: 9e12 }, setting('title', 'Ann'));

    expect(millisecondsOf(updatedAt(stateAt(a)))).toBeLessThanOrEqual(a.machine.clock.now());
  });

  it('W1: without a token replaces what was written up to its time, and nothing later', async () => {
    const { a, write, goOffline, arrive, outcome } = await siteWith({ title: 'new', text: 'new' });
    const { writtenAt } = await goOffline();
    await write(a, setting('title', 'Bob'));

    await arrive(a, { writtenAt }, merging({ title: 'Ann', text: 'Ann' }));

    expect(await outcome()).toEqual([{ title: 'Bob', text: 'Ann' }, ['Ann']]);
  });

  it('is written by UPDATE_DIFFERENT if only an unseen write made it equal', async () => {
    const { a, goOffline, write, arrive, outcome } = await siteWith({ title: 'new', text: 'same' });
    const offline = await goOffline();
    const sawBob = await write(a, setting('title', 'equal'));

    await arrive(a, offline, merging({ title: 'equal', text: 'same' }, 'UPDATE_DIFFERENT'));
    await arrive(a, { basedOn: sawBob, client: bob }, unsetting('title'), unsetting('text'));

    expect(await outcome()).toEqual([{ title: 'equal' }, []]);
  });

  it.each([
    ['a map, by text', { a: { b: 1 } }, setting('a', 'Bob'), setting('a.b', 2), [{ a: { b: 2 } }, ['Bob']]],
    ['text, by a map', { a: 'new' }, setting('a', { b: 1 }), setting('a', 'Ann'), [{ a: { b: 1 } }, ['Ann']]],
    ['a map, by nothing', { a: { b: 1, c: 1 } }, unsetting('a'), setting('a.b', 2), [{ a: { b: 2 } }, []]],
    ['a counter, by text', { stock: 1 }, setting('stock', 'Bob'), counting(2), [{ stock: 3 }, ['Bob']]],
  ])('is kept if the client saw %s', async (_, issue, ofBob, ofAnn, expected) => {
    expect(await merged(issue, [ofBob], [ofAnn])).toEqual(expected);
  });

  it('makes a counter of the number that has replaced the one the client saw', async () => {
    const toCounter = updating({ kind: 'replaceWithCounter', path: ['n'] }, { kind: 'increment', path: ['n'], by: 1 });

    expect(await merged({ n: 5 }, [setting('n', 7)], [toCounter])).toEqual([{ n: 8 }, [7]]);
  });
});

describe('the writes of one client', () => {
  it('M30: replace each other, although they have one token', async () => {
    const ofAnn = ['one', 'two', 'three'].map((title) => setting('title', title));

    expect(await merged({ title: 'new' }, [setting('title', 'Bob')], ofAnn)).toEqual([{ title: 'Bob' }, ['three']]);
  });

  it('M30: are concurrent with those of another client, and of one without a name', async () => {
    const { a, goOffline, arrive, outcome } = await siteWith({ title: 'new' });
    const offline = await goOffline();

    for (const [index, client] of [ann, bob, undefined, undefined].entries())
      await arrive(a, { ...offline, client }, setting('title', index));

    expect(await outcome()).toEqual([{ title: 3 }, [2, 1, 0]]);
  });

  it('M30: do not replace later ones if the client is only a subject', async () => {
    const { a, goOffline, arrive, outcome } = await siteWith({ title: 'new', text: 'new' });
    const [phone, laptop] = [await goOffline(), await goOffline()].map((one) => ({ ...one, isDefaultClient: true }));
    if (!phone || !laptop) throw new Error('there are two devices');

    await arrive(a, phone, setting('text', 'phone'));
    await arrive(a, laptop, merging({ title: 'laptop', text: 'laptop' }), asOfNow(setting('updated', 1)));
    await arrive(a, phone, removing);

    expect(await outcome()).toEqual([{ title: 'laptop', text: 'laptop', updated: 1 }, []]);
  });

  it.each([false, true])('M30: remove all of a document that they created (default client: %s)', async (isDefault) => {
    const { a, write, goOffline, arrive, outcome } = await siteWith({});
    await write(a, removing);
    const offline = { ...(await goOffline()), isDefaultClient: isDefault };
    const creating: Request = (writer) => writer.upsert('issues', 'i', { a: 1 }, 'MERGE', () => false, { b: 2 });

    await arrive(a, offline, creating, asOfNow(setting('createdAt', 1)), counting(2));
    await arrive(a, offline, removing);

    expect(await outcome()).toEqual([undefined, []]);
  });

  it('are refused beside too many concurrent ones, until the token is newer', async () => {
    const { a, world, outcome } = await siteWith({ title: 'new' });
    const stale = earlierOf({ basedOn: a.replica.token });
    const send = (title: number) => a.sendEarlier(stale, setting('title', title));
    await world.until(send(0));
    await world.until(Promise.all(Array.from({ length: documentLimits.siblings - 1 }, (_, index) => send(index + 1))));

    await expect(world.until(send(-1))).rejects.toMatchObject({
      code: 'TRANSACTION_CONFLICT',
      details: { retry: 'never' },
    });
    await world.until(a.sendEarlier(earlierOf({ basedOn: a.replica.token }), setting('title', 'settled')));

    expect(await outcome()).toEqual([{ title: 'settled' }, []]);
  });
});

describe('a crowd that was offline', () => {
  const voters = Array.from({ length: documentLimits.siblings + 10 }, (_, index) =>
    index.toString(16).padStart(16, '0'),
  );

  async function afterVotes(vote: (voter: string) => Request) {
    const site = await siteWith({ title: 'poll', stock: 0 });
    const basedOn = site.a.replica.token;
    const send = (client: string) => site.a.sendEarlier(earlierOf({ basedOn, client }), vote(client));
    await site.world.until(Promise.all(voters.map(send)));
    return { ...site, basedOn };
  }

  it('counts on one counter, and a removal by the last of them leaves the increments', async () => {
    const { a, basedOn, arrive, outcome } = await afterVotes(() => counting(1));
    expect(stateAt(a).root.map?.get('stock')?.counter?.presence).toHaveLength(documentLimits.siblings);

    await arrive(a, { basedOn, client: voters.at(-1) }, removing);

    expect(await outcome()).toEqual([{ stock: voters.length }, []]);
  });

  it('fills one map that none of them had seen', async () => {
    const { outcome } = await afterVotes((voter) => setting(`votes.${voter}`, true));

    const votes = Object.fromEntries(voters.map((voter) => [voter, true]));
    expect(await outcome()).toEqual([{ title: 'poll', stock: 0, votes }, []]);
  });
});

describe('a removal', () => {
  const issue = { title: 'new', tags: { bug: true, ux: true } };

  it.each([
    ['of the document', setting('title', 'Bob'), removing, { title: 'Bob' }],
    ['of a field', setting('title', 'Bob'), unsetting('title'), { ...issue, title: 'Bob' }],
    ['of a map', setting('tags.api', true), unsetting('tags'), { title: 'new', tags: { api: true } }],
    ['of a member that was added again', setting('tags.bug', true), unsetting('tags.bug'), issue],
    ['by a new map', setting('tags.api', true), setting('tags', { a: 1 }), { ...issue, tags: { api: true, a: 1 } }],
  ])('%s takes only what its client had seen', async (_, ofBob, ofAnn, expected) => {
    expect(await merged(issue, [ofBob], [ofAnn])).toEqual([expected, []]);
  });

  it('leaves a document that was created anew, or on request a remnant of it', async () => {
    const { a, write, goOffline, arrive } = await siteWith(issue);
    const offline = await goOffline();
    await write(a, removing);
    await write(a, merging({ title: 'again' }));

    await arrive(a, offline, removing);
    expect([a.read('issues', 'i'), isRemnant(stateAt(a))]).toEqual([{ title: 'again' }, false]);

    await arrive(a, offline, (writer) => (writer.remove('issues', 'i', { endsCreation: true }) ? ['i'] : []));
    expect([a.read('issues', 'i'), isRemnant(stateAt(a))]).toEqual([{ title: 'again' }, true]);
  });

  it('leaves the increments that its client had not seen', async () => {
    const { a, write, goOffline, arrive, outcome } = await siteWith({ stock: 100 });
    await write(a, counting(5));
    const offline = await goOffline();
    await write(a, counting(3));

    await arrive(a, offline, removing);

    expect(await outcome()).toEqual([{ stock: 3 }, []]);
  });

  it('leaves all increments of such a counter if the replica has forgotten its former totals', async () => {
    const { a, world, write, goOffline, arrive, outcome } = await siteWith({ stock: 100 });
    await write(a, counting(5), counting(1, 'untouched'));
    const offline = await goOffline();
    await write(a, counting(3));
    await world.until(world.stop(a.machine));
    a.start();
    await world.run(() => a.machine.serving?.replica.status.connected === true, 10_000);

    await arrive(a, offline, removing);

    expect(await outcome()).toEqual([{ stock: 8 }, []]);
  });
});

describe('a counter that was raised meanwhile', () => {
  it.each([
    ['adds an increment', counting(2), [{ stock: 15 }, []]],
    ['ignores the number that the client read and wrote back', merging({ stock: 10 }), [{ stock: 13 }, []]],
    ['keeps another number beside it', merging({ stock: 7 }), [{ stock: 13 }, [7]]],
    ['keeps a number that was set beside it', setting('stock', 7), [{ stock: 13 }, [7]]],
  ])('%s', async (_, ofAnn, expected) => {
    expect(await merged({ stock: 10 }, [counting(3)], [ofAnn])).toEqual(expected);
  });
});

describe('a transaction that was made earlier', () => {
  it('M29: spares one entry of a dot, and covers another as of now', async () => {
    const { a, write, goOffline, arrive, outcome } = await siteWith({ title: 'new' });
    const offline = await goOffline();
    await write(a, merging({ title: 'Bob', updatedBy: 'Bob' }));

    await arrive(a, offline, setting('title', 'Ann'), asOfNow(setting('updatedBy', 'Ann')));

    expect(await outcome()).toEqual([{ title: 'Bob', updatedBy: 'Ann' }, ['Ann']]);
  });

  it('W4: shows rules the document as if it had won, without the writes that it took back', async () => {
    const { a, write, goOffline, arrive, outcome } = await siteWith({ title: 'new' });
    const offline = await goOffline();
    await write(a, merging({ title: 'Bob', text: 'Bob' }));
    const won: unknown[] = [];
    const failing: Request = (writer) => {
      setting('text', 'Ann')(writer);
      writer.asIfWon('issues', 'i');
      throw new RangeError();
    };

    await arrive(a, offline, (writer) => {
      expect(() => writer.atomically(() => failing(writer))).toThrow(RangeError);
      const written = setting('title', 'Ann')(writer);
      const { state } = writer.asIfWon('issues', 'i') ?? {};
      won.push(state && { ...documentValue(state) });
      return written;
    });

    expect(won.at(-1)).toEqual({ title: 'Ann', text: 'Bob' });
    expect(await outcome()).toEqual([{ title: 'Bob', text: 'Bob' }, ['Ann']]);
  });

  it('W1: spares a write that came between its two runs', async () => {
    const { a, world, write, goOffline, outcome } = await siteWith({ title: 'new' });
    const transaction = a.replica.begin(earlierOf(await goOffline()));
    transaction.request(setting('title', 'Ann'));
    await write(a, setting('title', 'Bob'));

    const { again } = await world.until(a.replica.commit(transaction));
    again?.close();

    expect(await outcome()).toEqual([{ title: 'Bob' }, ['Ann']]);
  });

  it('C1: may have conditions, which judge the document as of now', async () => {
    const { a, b, write, goOffline, arrive, outcome } = await siteWith({ title: 'new' });
    const offline = await goOffline();
    a.machine.link.conditions.lostMessages = 1;
    await write(b, setting('title', 'Bob'));

    await arrive(a, offline, (writer) => {
      writer.require('issues', 'i');
      return setting('title', 'Ann')(writer);
    });

    expect(await outcome()).toEqual([{ title: 'Bob' }, ['Ann']]);
  });

  it('M30: that loses is a change for live queries and copies, and the last touch has the time of its arrival', async () => {
    const { a, b, write, goOffline, arrive, settle } = await siteWith({ title: 'new' });
    const offline = await goOffline();
    const after = await write(a, setting('title', 'Bob'));
    await settle();
    const before = stateAt(b);
    let events = 0;
    using _ = b.replica.live({ collection: 'issues', filter: undefined, order: [], first: undefined }, () => events++);

    await b.waitFor(await arrive(a, offline, setting('title', 'Ann')));

    const { documents } = atOnce(b.replica.changes({ collection: 'issues', filter: undefined, after, first: 10 }));
    const [retained] = documents.flatMap(({ state }) => conflictsOf(state)).flatMap((conflict) => conflict.retained);
    expect([events, retained?.value, millisecondsOf(retained?.time ?? 0)]).toEqual([1, 'Ann', offline.writtenAt]);
    expect(stateAt(b).lastStamp.time).toBeGreaterThan(before.lastStamp.time);
    expect(updatedAt(stateAt(b))).toBe(updatedAt(before));
  });
});
