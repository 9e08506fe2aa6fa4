/** Writes with unique keys meet a large collection whose indexes are not whole. */

import { expect, it, vi } from 'vitest';
import { indexLimits } from '../../../common/limits/indexes.ts';
import { transactionLimits } from '../../../common/limits/transactions.ts';
import { uniqueLimits } from '../../../common/limits/unique-values.ts';
import { checkDefinitions } from '../../../definitions/check.ts';
import { collection, defineCollections, sequence, string } from '../../../definitions/language.ts';
import type { Timers } from '../../../replica/environment/timers.ts';
import { IndexBuilder } from '../../../replica/sync/index-builder.ts';
import { timers } from '../../replica/replicas.ts';
import { openApi } from '../../schema/api.ts';
import { outcome, upsert } from './site.ts';

const things = collection('Thing', { code: string({ unique: true }), number: sequence() });
const others = collection('Other', { code: string({ unique: true }) });
const definitions = checkDefinitions(defineCollections({ things, others }));
const stored = indexLimits.burst.least + 1;

it('a write waits for the index of its key, up to a limit, and other writes go on', async () => {
  const clock = { now: Date.now() };
  const given: Timers = { now: () => clock.now, after: (milliseconds, call) => timers.after(milliseconds, call) };
  // The indexes that the burst defers are not merged until the test allows it.
  using held = vi.spyOn(IndexBuilder.prototype, 'build').mockResolvedValue();
  await using api = await openApi(definitions, { timers: given });
  expect(await outcome(api, upsert('others', 'code: "a"'))).toBe('ok');
  for (const first of [1, 2]) {
    const transaction = api.replica.begin();
    for (let number = first; number <= stored; number += 2)
      transaction.request((writer) =>
        writer.upsert('things', `${number}`, { code: `c${number}`, number }, 'MERGE', () => false),
      );
    await api.replica.commit(transaction);
  }
  expect(stored).toBeGreaterThan(uniqueLimits.documentsScannedForKey);
  expect(api.replica.status.unindexedCount).toBeGreaterThan(0);

  const late = outcome(api, upsert('things', 'code: "late"'));
  expect(await outcome(api, upsert('things', '_id: "1", code: "c1"'))).toBe('ok');
  expect(await outcome(api, upsert('others', 'code: "b"'))).toBe('ok');
  clock.now += transactionLimits.contentionMilliseconds + 1;
  expect(await late).toBe('STORE_UNAVAILABLE');

  const created = api.run('mutation { upsertThing(thing: { code: "late" }) { thing { number } } }');
  const taken = outcome(api, upsert('things', '_id: "2", code: "c7"'));
  held.mockRestore();

  expect(await created).toEqual({ upsertThing: { thing: { number: stored + 1 } } });
  expect(await taken).toBe('NOT_UNIQUE');
}, 60_000);
