import { describe, expect, it } from 'vitest';
import { isWithin } from '../../../../replica/crdt/version.ts';
import { markAtStart } from '../../../../replica/log/entry.ts';
import type { ClosedLog, Manifest } from '../../../../replica/log/snapshots.ts';
import { type Candidate, isFurthest } from '../../../../replica/sync/candidate.ts';
import {
  beginningsOf,
  decideRejoin,
  type Found,
  type OwnHistory,
} from '../../../../replica/sync/healing/rejoin-decision.ts';

const head = (log: string, position = 5) => ({ log, position, mark: markAtStart(`${log} ${position}`) });
const origins = (numbers: Readonly<Record<string, number>>) => new Map(Object.entries(numbers));
const ancestor = (log: string): ClosedLog => ({ log, position: 3, marks: [{ position: 3, mark: markAtStart(log) }] });
const unrelated = (log: string): ClosedLog => ({ log, position: 0, marks: [] });

const stand = (closedLogs: readonly ClosedLog[] = []): OwnHistory => ({
  head: head('own'),
  origins: origins({ 'a.x': 4, 'b.x': 1 }),
  closedLogs,
});

function found(log: string, begunWith: Readonly<Record<string, number>>, closedLogs: readonly ClosedLog[] = []): Found {
  const generation = { name: 'a'.repeat(32), begin: head(log, 0), chunks: 1, bytes: 1, origins: origins(begunWith) };
  const manifest: Manifest = { generation, before: undefined, closedLogs };
  const shared = isWithin(generation.origins, stand().origins)
    ? { head: generation.begin, origins: generation.origins }
    : undefined;
  return { head: head(log), manifest, shared };
}

const begun = (log: string): Found => ({
  head: head(log),
  manifest: undefined,
  shared: { head: head(log, 0), origins: new Map() },
});

describe('P44: if the log does not continue at the head of a replica', () => {
  it.each<[string, 'load' | 'heal' | 'stop', OwnHistory, Found | undefined]>([
    ['there is no log', 'heal', stand(), undefined],
    ['the current log is new and has no snapshot', 'heal', stand(), begun('new')],
    ['the current log is an older state of its own log', 'heal', stand(), found('own', { 'a.x': 4 })],
    [
      'the current log is an older state of its own log, with a snapshot of unknown transactions',
      'load',
      stand(),
      found('own', { 'a.x': 5 }),
    ],
    ['the current log lists its own as an ancestor', 'load', stand(), found('new', { 'a.x': 1 }, [ancestor('own')])],
    [
      'the current log lists its own as closed and unrelated',
      'load',
      stand(),
      found('new', { 'c.x': 1 }, [unrelated('own')]),
    ],
    [
      'its own log lists the current one as an ancestor, with a snapshot of unknown transactions',
      'load',
      stand([ancestor('old')]),
      found('old', { 'c.x': 1 }),
    ],
    [
      'both logs have a common ancestor',
      'load',
      stand([ancestor('old')]),
      found('other', { 'c.x': 1 }, [ancestor('old')]),
    ],
    [
      'both logs have a common ancestor, and it has everything in the current one',
      'heal',
      stand([ancestor('old')]),
      found('other', {}, [ancestor('old')]),
    ],
    ['the current log is of another site', 'stop', stand(), found('other', { 'c.x': 1 })],
    [
      'the current log is of another site, and its own was empty',
      'load',
      { ...stand(), origins: new Map() },
      found('other', { 'c.x': 1 }),
    ],
    [
      'both logs list the same unrelated log as closed',
      'stop',
      stand([unrelated('old')]),
      found('other', { 'c.x': 1 }, [unrelated('old')]),
    ],
  ])('and %s: %s', (_, decision, own, there) => {
    expect(decideRejoin(own, there)).toBe(decision);
  });
});

it('P44: the stored part of a log begins at one of its snapshots, or at position 0', () => {
  const { manifest } = found('own', { 'a.x': 2 });
  const before = { ...manifest?.generation, begin: head('own', 3), origins: origins({ 'a.x': 1 }) };
  const positions = (log: string, named: Partial<Manifest> | undefined) =>
    beginningsOf(head(log), manifest && { ...manifest, ...named }).map(({ head: { position }, origins: { size } }) => [
      position,
      size,
    ]);

  expect(beginningsOf(head('own'), undefined)).toEqual([
    { head: { log: 'own', position: 0, mark: markAtStart('own') }, origins: new Map() },
  ]);
  expect(positions('own', {})).toEqual([
    [0, 0],
    [0, 1],
  ]);
  expect(manifest && beginningsOf(head('own-grown'), manifest)).toEqual([]);
  expect(positions('own', { before: manifest && { ...manifest.generation, ...before } })).toEqual([
    [0, 0],
    [3, 1],
    [0, 1],
  ]);
});

describe('among the candidates that may heal', () => {
  const candidate = (origin: string, keptFrom: number, position: number, closedLogs = 0): Candidate => ({
    origin,
    keptFrom,
    position,
    closedLogs,
  });
  const inOrder = [
    candidate('b.x', 9, 9),
    candidate('b.x', 0, 9, 1),
    candidate('a.x', 2, 3, 1),
    candidate('a.x', 2, 4, 1),
    candidate('b.x', 2, 4, 1),
  ];

  it('the best one has more closed logs, then keeps more entries, then has a later position, then the later origin', () => {
    expect(
      inOrder.map((_, index) => isFurthest(inOrder[index] ?? candidate('', 0, 0), inOrder.slice(0, index))),
    ).toEqual(inOrder.map(() => true));
    expect(inOrder.map((one) => isFurthest(one, inOrder))).toEqual([false, false, false, false, true]);
    expect(isFurthest(candidate('a.x', 0, 1), [])).toBe(true);
  });
});
