/** Random histories in which a reader gains and loses documents through memberships, on one replica. */
import { existsSync } from 'node:fs';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { rightsByRules } from '../../access/rules.ts';
import { valueAt } from '../../replica/crdt/document.ts';
import { openEmbedded, temporaryFolder } from '../replica/replicas.ts';
import { openApi } from '../schema/api.ts';
import { scaled } from '../seed.ts';
import { TestReader } from '../server/subscriptions/test-reader.ts';
import { person } from './rights.ts';
import { FeedCopy, liveCopies, syncedCopies, visibleIn } from './sight-clients.ts';
import {
  beginning,
  commit,
  many,
  put,
  type RuleName,
  rightsIn,
  ruleNames,
  trackerWith,
  transactions,
  type Write,
} from './sight-tracker.ts';

/** In memory where that is possible, as each write waits for the disk. */
const parentFolder = existsSync('/dev/shm') ? '/dev/shm' : undefined;

type Step =
  | { readonly do: 'write'; readonly writes: readonly Write[] }
  | { readonly do: 'page'; readonly first: number }
  | { readonly do: 'disconnect or resume' | 'restart' };

const step: fc.Arbitrary<Step> = fc.oneof(
  { weight: 10, arbitrary: fc.record({ do: fc.constant('write'), writes: transactions }) },
  { weight: 5, arbitrary: fc.record({ do: fc.constant('page'), first: fc.integer({ min: 1, max: 3 }) }) },
  { weight: 3, arbitrary: fc.record({ do: fc.constant('disconnect or resume') }) },
  { weight: 1, arbitrary: fc.record({ do: fc.constant('restart') }) },
);
const ruleName = fc.constantFrom(...ruleNames);
const hasMasks = fc.constantFrom(true, true, false);
const collections = ['workspaces', 'memberships', 'issues', 'comments'];

interface World {
  /** What it has in the place of a write. */
  instead(write: Write): readonly Write[];
  /** Written with the beginning. */
  readonly others: readonly Write[];
}

/**
 * Checks each client after each step. @returns what they were told, and the ids and budgets that the reader ever saw
 */
async function play(name: RuleName, hasMasks: boolean, steps: readonly Step[], world: World) {
  const definitions = trackerWith(name, hasMasks);
  const rights = rightsIn(definitions);
  await using folder = await temporaryFolder(parentFolder);
  let opened = await openEmbedded(folder.path, 'a', definitions.indexes);
  const seen = new Set<string>();
  let count = 0;
  const write = async (writes: readonly Write[]) => {
    // Each transaction has its position in both worlds.
    await commit(opened.replica, [...writes.flatMap(world.instead), put('noises', 'n', { at: count++ })]);
    for (const collection of collections)
      for (const { id, state } of visibleIn(opened.replica, rights, { collection, filter: undefined }))
        seen.add(id).add(`${id} ${valueAt(state, ['budget'])}`);
  };
  try {
    await write([...beginning, ...world.others]);
    const [synced, lives] = [syncedCopies(rights), liveCopies(rights)];
    const feeds = [new FeedCopy(rights, collections, opened.replica)];
    let feed = feeds[0];
    let isConnected = false;
    const connect = async (connects: boolean) => {
      for (const client of [...lives, feed]) await (connects ? client?.connect(opened.replica) : client?.disconnect());
      isConnected = connects;
    };
    await connect(true);
    for (const one of steps) {
      if (one.do === 'write') await write(one.writes);
      else if (one.do === 'disconnect or resume') await connect(!isConnected);
      else if (one.do === 'page') {
        for (const copy of synced) if (!(await copy.readPage(opened.replica, one.first))) copy.check(opened.replica);
      } else {
        await connect(false);
        await opened.close();
        opened = await openEmbedded(folder.path, 'a', definitions.indexes);
        feed = new FeedCopy(rights, collections, opened.replica);
        feeds.push(feed);
      }
      if (isConnected) for (const client of [...lives, feed]) client?.check(opened.replica);
    }
    for (const copy of synced) {
      await copy.sync(opened.replica, 2);
      copy.check(opened.replica);
      expect(copy.beginnings).toBe(1);
    }
    const wholeResults = lives.map(({ told }) => told.filter(({ initial }) => initial).length);
    expect(Math.max(...wholeResults)).toBeLessThanOrEqual(feeds.length);
    await connect(false);
    expect(opened.replica.counters.liveQueries).toBe(0);
    return { seen, told: [...synced, ...lives, ...feeds].map(({ told }) => told) };
  } finally {
    await opened.close();
  }
}

/** So many that `changes` searches by indexes, where it walks in the other world. */
const anotherTenant = [
  ...many('issues', 'other issue ', 140, () => ({ workspace: 'other', rank: 1 })),
  ...many('comments', 'other comment ', 140, (at) => ({ issue: `other issue ${at}`, rank: 1 })),
];

describe('a reader under a rule that follows references', () => {
  it('has right copies, never begins anew, and cannot tell apart two worlds', async () => {
    const steps = fc.array(step, { minLength: 10, maxLength: 30, size: 'max' });
    const property = fc.property(ruleName, hasMasks, steps, async (name, masks, history) => {
      const { seen, told } = await play(name, masks, history, { instead: (write) => [write], others: anotherTenant });

      // Workspaces and memberships decide what the reader sees.
      const instead = (write: Write): readonly Write[] => {
        const { id, fields } = write;
        if (!seen.has(id) && /^[ic]\d$/.test(id)) return [];
        const isUnseen = fields !== undefined && 'budget' in fields && !seen.has(`${id} ${fields.budget}`);
        return [isUnseen ? { ...write, fields: { ...fields, budget: 7 } } : write];
      };
      expect((await play(name, masks, history, { instead, others: [] })).told).toEqual(told);
    });
    await fc.assert(property, { numRuns: scaled(10) });
  });

  it('sees in selections and aggregates what a query shows, after each transaction', async () => {
    const fields = [
      'workspaces { nodes { _id issues(first: 1) { totalCount nodes { _id comments { totalCount } } } } }',
      'pins { nodes { comment { rank issue { _id } } } }',
      'issuesAggregate(groupBy: [budget]) { groups { key { budget } count note { sum } } }',
      'commentsAggregate(where: { budget: { exists: false } }) { groups { count } }',
      'workspaces { nodes { name issues(where: { not: { budget: { eq: 1 } } }, orderBy: [{ budget: ASC }], first: 1) { totalCount nodes { _id budget } } } }',
      'issues(where: { comments: { some: { budget: { gte: 1 } } } }) { nodes { _id budget } }',
      'commentsAggregate(groupBy: [rank]) { groups { count } }',
    ];
    const property = fc.property(ruleName, fc.array(transactions, { minLength: 12 }), async (name, history) => {
      const definitions = trackerWith(name, true);
      const rightsOf = rightsByRules(definitions);
      const options = { rightsOf, turnMilliseconds: Number.POSITIVE_INFINITY, ...(parentFolder && { parentFolder }) };
      await using api = await openApi(definitions, options);
      const ann = api.as(person('ann'));
      await commit(api.replica, beginning);
      const watched = fields.map((field) => ({ field, reader: new TestReader(), shown: {} }));
      for (const { field, reader } of watched) await ann.open(`subscription { ${field} }`, {}, reader);
      for (const writes of history) {
        await commit(api.replica, writes);
        for (const one of watched) {
          const truth = await ann.run(`{ ${one.field} }`);
          for (let event = one.reader.read(); event; event = one.reader.read()) one.shown = Object(event.answer.data);
          expect(one.shown).toEqual(truth);
        }
      }
    });
    await fc.assert(property, { numRuns: scaled(8) });
  });
});
