/**
 * What a reader may not see is as if it were not there: two sites that differ only in that give the reader the same
 * bytes through every kind of query. `npm run soak -- access` plays more histories; a failure prints the seed
 * that replays it.
 */
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, it } from 'vitest';
import { scaled } from '../seed.ts';
import { randomReaders } from './random-readers.ts';
import { changes, fields, ids, looseIds, type Request, reads, subscriptions, writes } from './requests.ts';
import { type Earlier, type Fields, Worlds } from './worlds.ts';

/** `put`, `remove`, `share` and `count` are writes of others. */
type Step =
  | { readonly do: 'put'; readonly id: string; readonly fields: Fields; readonly others: Fields | undefined }
  | { readonly do: 'remove'; readonly id: string }
  | { readonly do: 'share'; readonly id: string; readonly isWithAnn: boolean }
  | { readonly do: 'count'; readonly id: string; readonly by: number; readonly other: number }
  | { readonly do: 'ask' | 'page changes'; readonly request: Request }
  | { readonly do: 'write earlier'; readonly request: Request; readonly earlier: Earlier }
  | { readonly do: 'subscribe'; readonly request: Request; readonly isSlow: boolean }
  | { readonly do: 'leave' | 'read events' }
  | { readonly do: 'resume'; readonly isSlow: boolean };

const amount = fc.integer({ min: 1, max: 3 });
const anyId = fc.constantFrom(...ids, ...looseIds);
const someId = fc.constantFrom(...ids);
const looseId = fc.constantFrom(...looseIds);
const perhaps = fc.option(fields, { nil: undefined });
const earlier = fc.record({ writesAgo: fc.integer({ min: 1, max: 8 }), secondsAgo: fc.nat(12) });
const isSlow = fc.boolean();
const writesOfOthers: fc.Arbitrary<Step> = fc.oneof(
  { weight: 5, arbitrary: fc.record({ do: fc.constant('put'), id: someId, fields, others: fields }) },
  { weight: 5, arbitrary: fc.record({ do: fc.constant('put'), id: looseId, fields, others: perhaps }) },
  { weight: 3, arbitrary: fc.record({ do: fc.constant('share'), id: anyId, isWithAnn: fc.boolean() }) },
  { weight: 1, arbitrary: fc.record({ do: fc.constant('remove'), id: anyId }) },
  { weight: 3, arbitrary: fc.record({ do: fc.constant('count'), id: anyId, by: amount, other: fc.nat(3) }) },
);
const firstWrites = fc.array(writesOfOthers, { minLength: 6, maxLength: 6 });
const step: fc.Arbitrary<Step> = fc.oneof(
  { weight: 12, arbitrary: writesOfOthers },
  { weight: 5, arbitrary: fc.record({ do: fc.constant('ask'), request: reads }) },
  { weight: 4, arbitrary: fc.record({ do: fc.constant('ask'), request: writes }) },
  { weight: 4, arbitrary: fc.record({ do: fc.constant('write earlier'), request: writes, earlier }) },
  { weight: 3, arbitrary: fc.record({ do: fc.constant('page changes'), request: changes }) },
  { weight: 3, arbitrary: fc.record({ do: fc.constant('subscribe'), request: subscriptions, isSlow }) },
  { weight: 2, arbitrary: fc.record({ do: fc.constant('leave') }) },
  { weight: 2, arbitrary: fc.record({ do: fc.constant('resume'), isSlow }) },
  { weight: 1, arbitrary: fc.record({ do: fc.constant('read events') }) },
);

async function play(worlds: Worlds, history: readonly Step[]): Promise<void> {
  let changesToken: unknown;
  const left: Request[] = [];
  // The order of changes tells which document was written last, in hidden fields, too.
  const isUneven = history.some((one) => one.do === 'count' && one.other === 0);
  for (const one of history) {
    switch (one.do) {
      case 'put':
        await worlds.put(one.id, one.fields, one.others);
        break;
      case 'remove':
        await worlds.remove(one.id);
        break;
      case 'share':
        await worlds.share(one.id, one.isWithAnn);
        break;
      case 'count':
        await worlds.count(one.id, one.by, one.other);
        break;
      case 'ask': {
        const { query, variables, cursor } = one.request;
        await worlds.ask(query, { ...variables, after: cursor && worlds.cursorOf(cursor.id, cursor.order) });
        break;
      }
      case 'write earlier':
        // A remnant tells that a document was written, in hidden fields, too.
        if (!isUneven) await worlds.ask(one.request.query, one.request.variables, one.earlier);
        break;
      case 'page changes': {
        if (isUneven) break;
        const answer = await worlds.ask(one.request.query, { ...one.request.variables, after: changesToken });
        changesToken = /"changes":.*"token":"([^"]+)"/.exec(JSON.stringify(answer))?.[1] ?? changesToken;
        break;
      }
      case 'subscribe':
        await worlds.subscribe(one.request, one.isSlow);
        break;
      case 'leave':
        left.push(...(await worlds.leave()));
        break;
      case 'resume':
        for (const request of left.splice(0)) await worlds.subscribe(request, one.isSlow);
        break;
      case 'read events':
        await worlds.read();
    }
  }
  await worlds.end();
}

let worlds: Worlds;
beforeAll(async () => {
  worlds = await Worlds.open();
});
afterAll(() => worlds[Symbol.asyncDispose]());

describe('a reader', () => {
  it('cannot tell apart two sites that differ in what the reader may not see', {
    timeout: scaled(300_000),
  }, async () => {
    const steps = fc.array(step, { minLength: 4, maxLength: 24, size: 'max' });
    const property = fc.property(randomReaders, firstWrites, steps, async (reader, writes, history) => {
      try {
        await worlds.begin(reader);
        await play(worlds, [...writes, ...history]);
      } catch (error) {
        worlds = await Worlds.reopened(worlds);
        throw error;
      }
    });
    await fc.assert(property, { numRuns: scaled(100) });
  });
});
