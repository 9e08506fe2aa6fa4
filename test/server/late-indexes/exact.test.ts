/**
 * Queries and writes run side by side while indexes are deferred, merged and built again. The field `points` has no
 * index and always equals `rank`, so one operation can ask the same of an index and of a scan, at one version.
 */

import * as fc from 'fast-check';
import { expect, it, vi } from 'vitest';
import * as z from 'zod';
import { IndexStore } from '../../../replica/state/indexes/index-store.ts';
import { admin } from '../../access/closed-site.ts';
import { temporaryFolder } from '../../replica/replicas.ts';
import { scaled } from '../../seed.ts';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { openServer } from '../../servers/tideline.ts';
import { fill, settingsIn, size, watchReads } from './tracker.ts';

const rank = fc.nat(size);
const ofBoth = (field: (name: string) => string) => `indexed: ${field('rank')} scanned: ${field('points')}`;
const between = (name: string, from: number) => `where: { ${name}: { gte: ${from}, lt: ${from + 30} } }`;

const query = fc.oneof(
  rank.map((from) => ofBoth((name) => `issues(${between(name, from)}) { totalCount nodes { _id rank } }`)),
  rank.map((from) => ofBoth((name) => `issues(where: { ${name}: { gt: ${from} } }, first: 0) { totalCount }`)),
  rank.map((from) => ofBoth((name) => `issuesAggregate(${between(name, from)}) { groups { count } }`)),
  rank.map((offset) =>
    ofBoth((name) => `issues(orderBy: { ${name}: ASC }, offset: ${offset}, first: 9) { nodes { _id } }`),
  ),
);
const write = fc.oneof(
  fc.tuple(rank, rank).map(([id, to]) => `upsertIssue(issue: { _id: "i${id}", rank: ${to}, points: ${to} })`),
  fc
    .tuple(rank, rank)
    .map(([from, to]) => `updateIssues(${between('rank', from)}, set: { rank: ${to}, points: ${to} })`),
  rank.map((from) => `removeIssues(where: { rank: { eq: ${from} } })`),
);
const operation = fc.oneof(
  query.map((fields) => `{ ${fields} }`),
  write.map((field) => `mutation { ${field} { __typename } }`),
);
const answers = z.object({ indexed: z.unknown().optional(), scanned: z.unknown().optional() });

it('L21: a query that has waited for an index finds what a scan finds', async () => {
  allowLoggedError('an index in the data folder is damaged: it is built again');
  await using folder = await temporaryFolder();
  await using server = await openServer(await settingsIn(folder.path));
  await fill(server);
  using reads = watchReads();
  using deferrals = vi.spyOn(IndexStore.prototype, 'defer');
  const check = async (text: string) => {
    const { data, errors } = await server.ask(text, {}, admin);
    expect(errors).toEqual([]);
    const { indexed, scanned } = answers.parse(data);
    expect(indexed).toEqual(scanned);
  };
  await check('{ issues(first: 0) { totalCount } }');
  const { indexes } = reads;
  let waits = 0;

  const round = fc.property(fc.boolean(), fc.array(operation, { minLength: 8 }), async (isLost, operations) => {
    reads.reset();
    deferrals.mockClear();
    indexes.defer('issues');
    if (isLost) for (const [index] of deferrals.mock.calls) index.lose();
    await Promise.all(operations.map(check));
    waits += reads.waits;
    await reads.finishIndexes();
  });
  await fc.assert(round, { numRuns: scaled(8), endOnFailure: true });

  expect(waits).toBeGreaterThan(0);
}, 120_000);
