/** The pure part of the outbox. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { finalErrors, RequestError } from '../../../clients/connection/request-error.ts';
import type { OutboxWrite } from '../../../clients/outbox/outbox-write.ts';
import { claimed, judged, verdictOnRefusal } from '../../../clients/outbox/transitions.ts';
import { WriteQueue } from '../../../clients/outbox/write-queue.ts';
import { scaled } from '../../seed.ts';

const request = { path: '', member: 'data', body: {} };
const writeAt = (key: string, first: number, last = first, id = key): OutboxWrite => ({
  ...{ key, source: 's', collection: 'c', ids: [id], user: 'ann', request },
  ...{ made: { first, last }, state: 'queued' },
});
const forbidden = new RequestError(finalErrors('FORBIDDEN', 'no'));
const never = () => false;

it('passes a deferred write, but not with a write to its document', () => {
  const queue = new WriteQueue();
  const deferred: OutboxWrite = { ...writeAt('a', 1), state: 'deferred', deferral: 'fault' };
  for (const write of [writeAt('c', 3), writeAt('b', 2, 2, 'a'), deferred]) queue.set(write.key, write);

  expect(Array.from(queue.due(never, never), ({ key }) => key)).toEqual(['a', 'b', 'c']);
  expect(
    Array.from(
      queue.due(() => true, never),
      ({ key }) => key,
    ),
  ).toEqual(['c']);
});

it('W18: keeps the first stamp, and leaves a write to the tab that sends it', () => {
  const sent = claimed(writeAt('a', 1), 'one', 100_000, { since: 'first' }) ?? expect.unreachable();

  expect(claimed(sent, 'other', 100_001, { since: 'second' })).toBeUndefined();
  // Later, and with a clock that was set back.
  for (const now of [200_000, 0])
    expect(claimed(sent, 'other', now, { since: 'second' })).toMatchObject({ since: 'first' });
});

it('judges every write in the end, however their edits overlap', async () => {
  const span = fc.tuple(fc.nat(12), fc.nat(6), fc.constantFrom('x', 'y', 'z'), fc.boolean());
  const property = fc.property(fc.array(span, { maxLength: 7 }), (spans) => {
    const queue = new WriteQueue();
    for (const [at, [first, length, id]] of spans.entries())
      queue.set(`${at}`, writeAt(`${at}`, first, first + length, id));

    for (let attempts = 0; attempts < 100; attempts += 1) {
      const [write] = queue.due(never, never);
      if (write === undefined) break;
      queue.set(write.key, claimed(write, 'tab', 0));
      const verdict = verdictOnRefusal(forbidden, queue.overtakenBy(write), false);
      const isOver = spans[Number(write.key)]?.[3] || verdict.kind === 'refused';
      queue.set(write.key, isOver ? undefined : judged(write, verdict));
    }

    expect(queue.all).toEqual([]);
  });
  await fc.assert(property, { numRuns: scaled(2_000) });
});
